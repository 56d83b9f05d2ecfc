/** docs/guide.md: every numbered step has its row, and what a row names exists. */
import assert from "node:assert/strict";
import { COMMANDS } from "../../../core/app/commands.ts";
import { jsonSchema } from "../../../core/config/json_schema.ts";
import { meaningOf } from "../../../core/explain/codes.ts";
import { GUIDE_ROWS } from "../../../core/explain/entry.ts";
import type { PluginKind } from "../../../core/plugin/contract.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { sourcesBelow } from "./scan_codes.ts";

const text = await Deno.readTextFile(new URL("../../../docs/guide.md", import.meta.url));

/** Returns the rows of a table, with the header first. */
function rowsOf(table: string): string[][] {
  return table.split("\n").toSpliced(1, 1).map((line) => line.split("|").slice(1, -1).map((cell) => cell.trim()));
}

/** Returns the numbers that a cell such as "1, 2, 6. VPC" or "1–3. Name" starts with. */
function numbersIn(cell: string): number[] {
  return cell.split(".")[0]!.split(", ").flatMap((range) => {
    const [first, last = first] = range.split("–").map(Number) as [number, number?];
    return Array.from({ length: last - first + 1 }, (_, index) => first + index);
  });
}

/** A comment names the guide's lists that the next table covers, or the next paragraph if they have no numbers. */
const steps = [...text.matchAll(/<!-- steps: (.*) -->\n\n((?:.+\n)+)/g)].flatMap((match) => {
  const [lists, block] = [match[1]!.split(" "), match[2]!.trim()];
  if (!block.startsWith("|")) return [{ ids: lists, answer: block.replaceAll("\n", " ") }];
  return rowsOf(block).slice(1).map(([step, answer]) => ({
    ids: lists.flatMap((list) => numbersIn(step!).map((number) => `${list}.${number}`)),
    answer: answer!,
  }));
});

/** The rows of chapter 7. A header other than "Symptom" is the first half of each symptom below it. */
const symptoms = [...text.matchAll(/<!-- symptoms -->\n\n((?:.+\n)+)/g)].flatMap((match) => {
  const [header, ...rows] = rowsOf(match[1]!.trim());
  return rows.map(([symptom, codes, answer]) => ({
    symptom: (header![0] === "Symptom" ? symptom! : `${header![0]}: ${symptom}`).replace(/^./, (c) => c.toLowerCase()),
    codes: codes!,
    answer: answer!,
  }));
});
const answers = [...steps, ...symptoms].map(({ answer }) => answer);

/** Numbered steps of the guide: how many each of its lists has; 0: one step without a number. */
const LISTS: Readonly<Record<string, number>> = {
  "4-1": 8,
  "4-1-eni": 3,
  "4-2": 6,
  "4-3-1": 8,
  "4-3-2-group": 5,
  "4-3-2-md": 10,
  "4-3-2-vip": 8,
  "4-3-3-az": 9,
  "4-3-3-vipw": 0,
  "4-3-3-ip": 8,
  "4-3-4": 0,
  "5-1": 7,
  "5-1-eni": 3,
  "5-2": 6,
  "5-3-1": 8,
  "5-3-2-group": 5,
  "5-3-2-md": 10,
  "5-3-2-eip": 8,
  "5-3-3-az": 9,
  "5-3-3-eipw": 0,
  "5-3-3-genw": 0,
  "5-3-4": 0,
  "6-1": 0,
  "6-2-role": 6,
  "6-2-user": 5,
};

Deno.test("guide.md: every numbered step of chapters 4 to 6 has one row", () => {
  const wanted = Object.entries(LISTS).flatMap(([list, count]) =>
    count === 0 ? [list] : Array.from({ length: count }, (_, index) => `${list}.${index + 1}`)
  );
  assert.deepEqual(steps.flatMap(({ ids }) => ids).sort(), wanted.sort());
});

Deno.test("guide.md: chapter 7 has the symptoms and numbers of the catalogue", () => {
  assert.deepEqual(
    symptoms.map(({ symptom, codes }) => `${symptom} (${codes})`).sort(),
    GUIDE_ROWS.map(({ symptom, guideCode, code }) => `${symptom} (${guideCode ?? "-"}, ${code ?? "-"})`).sort(),
  );
});

/** The paragraphs that add to the tables, from the first table of steps on. */
const notes = text.slice(text.indexOf("<!-- steps"), text.indexOf("## Chapter 7")).concat(
  text.slice(text.indexOf("<!-- symptoms")),
).split("\n\n").filter((block) => !block.startsWith("|")).map((block) => block.replaceAll("\n", " "));
/** Code in the answers and the notes. */
const NAMED = [...new Set([...answers, ...notes])].flatMap((row) =>
  [...row.matchAll(/`([^`]+)`/g)].map((match) => ({ row, code: match[1]! }))
);

Deno.test("guide.md: every command, key, type and action that a row names exists", async () => {
  assert.ok(NAMED.length > 80);
  const aws = [...(await sourcesBelow("core/aws")).values()].join("\n");
  const schema = await jsonSchema(builtIns);
  const wrong: string[] = [];
  for (const { code, row } of NAMED) {
    if (!await exists(code, schema, aws)) wrong.push(`${code} in ${row.slice(0, 60)}`);
  }
  assert.deepEqual(wrong, []);
});

Deno.test("guide.md: what does not exist is found", async () => {
  const schema = await jsonSchema(builtIns);
  for (
    const code of ["baton fly", "baton explain 4711", "aws-vip.color", "type: nothing", "groups.*.colour", "ec2:Paint"]
  ) {
    assert.equal(await exists(code, schema, ""), false, code);
  }
  for (const code of ["groups.*.resources.*.activation.retries", "servers.*.interconnect", "aws.region", "quorum"]) {
    assert.equal(await exists(code, schema, ""), true, code);
  }
});

Deno.test("guide.md: every row says what does it, or why nothing has to", () => {
  for (const answer of answers) {
    assert.match(answer, /`|not needed|not yet|made in AWS|by hand|can't happen/i, answer);
  }
});

/** Programs and files that are named as such. */
const OTHERS = new Set(["cluster.yaml", "ip", "ping", "systemctl", "individually", "port443"]);
const KINDS = Object.keys(builtIns) as PluginKind[];

async function exists(code: string, schema: Record<string, unknown>, aws: string): Promise<boolean> {
  const command = /^baton ([a-z-]+)(?: (\d+))?$/.exec(code);
  if (command) {
    const known = COMMANDS.some(({ name }) => name === command[1]);
    return known && (command[2] === undefined || meaningOf(Number(command[2])) !== undefined);
  }
  const action = /^ec2:(\w+)$/.exec(code);
  if (action) return new RegExp(`\\b${action[1]}(?:Command)?\\b`).test(aws);
  const type = code.replace(/^type: /, "");
  const [name = "", option] = type.split(".");
  const kinds = KINDS.filter((kind) => Object.hasOwn(builtIns[kind], name));
  if (kinds.length > 0 && option === undefined) return true;
  for (const kind of kinds) {
    if (Object.hasOwn((await builtIns[kind][name]!()).default.options, option!)) return true;
  }
  return OTHERS.has(code) || hasKey(schema, code.split("."));
}

/** Whether the schema of `cluster.yaml` has the key; `*` is any name in a table. */
function hasKey(schema: unknown, [key, ...rest]: string[]): boolean {
  if (key === undefined) return true;
  const { properties = {}, additionalProperties, anyOf = [] } = (schema ?? {}) as {
    properties?: Record<string, unknown>;
    additionalProperties?: unknown;
    anyOf?: unknown[];
  };
  if (anyOf.some((each) => hasKey(each, [key, ...rest]))) return true;
  if (key === "*") return typeof additionalProperties === "object" && hasKey(additionalProperties, rest);
  return Object.hasOwn(properties, key) && hasKey(properties[key], rest);
}
