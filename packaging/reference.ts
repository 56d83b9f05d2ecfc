/**
 * The pages of `docs/reference`, made from the tables that the product itself uses.
 *
 * @module
 */
import { TASKS } from "../core/app/commands.ts";
import { CLUSTER_SHAPE } from "../core/config/cluster.ts";
import { isValueShape, type Shape, type ShapeKeys } from "../core/config/shape/shape.ts";
import { CODES } from "../core/explain/codes.ts";

const NOTE = "<!-- Made by deno task generate. -->";

/** The part of an OpenAPI document that the reference page uses. */
interface Api {
  paths: Record<string, Record<string, { summary: string; description?: string }>>;
}

/** Returns the pages by their file names, before they are formatted. */
export async function referencePages(api: Api): Promise<Record<string, string>> {
  const page = (title: string, ...parts: string[]) => `${[`# ${title}`, NOTE, ...parts].join("\n\n")}\n`;
  const commands = await Promise.all(TASKS.map(async ({ title, commands }) => [
    `## ${title}`,
    ...await Promise.all(
      commands.map(async ({ name, load }) => `### baton ${name}\n\n\`\`\`text\n${(await load()).help}\n\`\`\``),
    ),
  ]));
  const requests = Object.entries(api.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { summary, description = "" }]) =>
      `- **\`${method.toUpperCase()} ${path}\`**: ${summary}. ${description.replaceAll(/\s+/g, " ")}`.trimEnd()
    )
  );
  const codes = CODES.map(({ code, title, meaning }) => `- **${code}**: ${title}. ${meaning}`);
  const recovery = keysOf(CLUSTER_SHAPE.keys.monitors)!.recovery!;
  const listed = new Map<ShapeKeys, string>([[keysOf(recovery)!, "[Recovery](#recovery)"]]);
  return {
    "file.md": page(
      "The keys of cluster.yaml",
      "This page lists every key; [Configuration](../configuration.md) explains how to use them. The options of a " +
        "[type](../types.md) go at the same level as the `type` key.",
      keyLines(CLUSTER_SHAPE, "", listed).join("\n"),
      "## Recovery",
      "These keys go under `recovery`, in an entry of `monitors` and in a resource's `monitor` or `check`.",
      keyLines(recovery, "", listed).join("\n"),
    ),
    "commands.md": page("Commands", ...commands.flat()),
    "api.md": page(
      "Requests",
      "This page lists the requests of the HTTP API. [The OpenAPI document](../openapi.json) describes their fields.",
      requests.join("\n"),
    ),
    "codes.md": page(
      "Codes",
      "This page lists the numeric codes in Baton's messages. `baton explain CODE` shows a code's causes and remedies.",
      codes.join("\n"),
    ),
  };
}

/** Returns the keys below a shape, or undefined if it has no fixed ones. */
function keysOf(shape: Shape): ShapeKeys | undefined {
  if (isValueShape(shape) || shape.form === "individually") return undefined;
  return (shape.form === "section" ? shape : shape.form === "table" ? shape.of : shape.section).keys;
}

/** Returns a nested list of the keys. `listed` has the place of each section's keys, so that they appear only once. */
function keyLines(shape: Shape, indent: string, listed: Map<ShapeKeys, string>): string[] {
  return Object.entries(keysOf(shape) ?? {}).flatMap(([key, child]) => {
    const value = isValueShape(child) ? child : "word" in child ? child.word : undefined;
    const facts = [
      child.required && "required",
      value?.oneOf && `one of ${value.oneOf.map((one) => `\`${one}\``).join(", ")}`,
      value?.default !== undefined && `default \`${value.default}\``,
    ].filter(Boolean).join("; ");
    const line = `${indent}- **\`${key}\`**${facts && ` (${facts})`}: ${child.description}`;
    const keys = keysOf(child);
    if (keys === undefined) return [line];
    if (listed.has(keys)) return [`${line}. For its keys, see ${listed.get(keys)}`];
    listed.set(keys, `\`${key}\``);
    return [line, ...keyLines(child, `${indent}  `, listed)];
  });
}
