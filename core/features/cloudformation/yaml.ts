/**
 * Serializes a CloudFormation template, either as YAML with quotes wherever a parser could misread a string, or as data
 * for JSON.
 *
 * @module
 */

/** A value of a template. */
export type Value = string | number | boolean | Value[] | { [key: string]: Value };

/** A part of a map, with a comment above it. */
export interface Section {
  comment: string;
  entries: Record<string, Value>;
}

/** The parts of a template, in their order. */
const PARTS = ["Parameters", "Conditions", "Resources", "Outputs"] as const;

/** A template. */
export type Template = Readonly<Record<typeof PARTS[number], readonly Section[]>> & { description: string };

/** Returns a template as YAML. */
export function templateText(template: Template): string {
  const head = `AWSTemplateFormatVersion: "2010-09-09"\nDescription: ${JSON.stringify(template.description)}\n`;
  return [head, ...PARTS.map((part) => sectionsText(part, template[part]))].join("\n");
}

/** Returns a template as data. */
export function templateData(template: Template): Record<string, Value> {
  const parts = PARTS.map((part) =>
    [part, Object.assign({}, ...template[part].map(({ entries }) => entries))] as const
  );
  return {
    AWSTemplateFormatVersion: "2010-09-09",
    Description: template.description,
    ...Object.fromEntries(parts.filter(([, entries]) => Object.keys(entries).length > 0)),
  };
}

/** Formats one top-level map of the template, with a comment above each section. */
function sectionsText(key: string, sections: readonly Section[]): string {
  const parts = sections.filter(({ entries }) => Object.keys(entries).length > 0).map(({ comment, entries }) => {
    const lines = comment.split("\n").map((line) => `  # ${line}\n`).join("");
    const things = Object.entries(entries).map(([name, value]) => `  ${name}:${block(value, 4)}`).join("\n");
    return `${lines}${things}`;
  });
  return parts.length === 0 ? "" : `${key}:\n${parts.join("\n\n")}\n`;
}

/** Returns a value after its key: on the same line, or indented below it. */
function block(value: Value, indent: number): string {
  if (typeof value === "string") return ` ${scalar(value)}`;
  if (typeof value !== "object") return ` ${value}`;
  const pad = " ".repeat(indent);
  if (Array.isArray(value)) {
    if (value.length === 0) return " []";
    // An element that is a map begins on the line of its dash.
    return `\n${value.map((one) => `${pad}-${block(one, indent + 2).replace(/^\n\s*/, " ")}`).join("\n")}`;
  }
  const entries = Object.entries(value);
  if (entries.length === 0) return " {}";
  return `\n${entries.map(([key, inner]) => `${pad}${key}:${block(inner, indent + 2)}`).join("\n")}`;
}

function scalar(text: string): string {
  const plain = /^[A-Za-z][A-Za-z0-9_./()+ -]*$/.test(text) && !/^(?:true|false|null|yes|no|on|off|y|n)$/i.test(text) &&
    !text.endsWith(" ");
  return plain ? text : JSON.stringify(text);
}

// The intrinsic functions of CloudFormation that a template needs.

/** Refers to a resource or parameter of the template. */
export const ref = (name: string): Value => ({ Ref: name });
/** Refers to an attribute of a resource of the template. */
export const attribute = (name: string, of: string): Value => ({ "Fn::GetAtt": [name, of] });
/** Escapes every `${` in a text, except for the region and the account, so that `Fn::Sub` leaves it alone. */
export const literal = (text: string): string => text.replace(/\$\{(?!AWS::(?:Region|AccountId)\})/g, () => "${!");
/** Wraps a text in `Fn::Sub` if it contains `${…}`. */
export const sub = (text: string): Value => text.includes("${") ? { "Fn::Sub": text } : text;
