import assert from "node:assert/strict";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { COMMANDS } from "../../../core/app/commands.ts";
import { AREAS_OF_TYPES } from "../../../core/explain/areas.ts";
import { causesOf, CODES, meaningOf } from "../../../core/explain/codes.ts";
import { GUIDE_ROWS } from "../../../core/explain/entry.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { literalCodes, namedCodes, reach, sourcesBelow, unnumbered } from "./scan_codes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const sources = await sourcesBelow("core", "plugins", "examples");
/** The sources that real agents run, which excludes the simulator and the explanations themselves. */
const given = [...sources].filter(([path]) => !/^core\/(?:simulation|features\/whatif\/model|explain)\//.test(path));
const numberOf = (name: string) => (FAULT_CODES as Record<string, number>)[name] ?? Number(name);

Deno.test("catalogue: every code of a fault or verdict has an entry", () => {
  const uses = given.flatMap(([path, source]) => [...namedCodes(path, source), ...literalCodes(path, source)]);
  assert.ok(uses.length > 60 && uses.some(({ path }) => path === "examples/plugins/port443.ts"));
  const missing = uses.filter(({ name }) => meaningOf(numberOf(name)) === undefined);
  assert.deepEqual(missing, []);
});

Deno.test("catalogue: no built-in type and no part of the agent uses a numeric literal as a code", () => {
  // A drop-in imports nothing, so it has to use literals.
  const dropIn = /^(?:examples\/plugins\/|core\/features\/plugin_kit\/templates\.ts$)/;
  const bare = given.filter(([path]) => !dropIn.test(path)).flatMap((each) => literalCodes(...each));
  assert.deepEqual(bare, [], "use FAULT_CODES");
});

Deno.test("catalogue: no entry is unused or duplicated", () => {
  const names = given.filter(([path]) => path !== "core/base/fault.ts").flatMap((each) => namedCodes(...each));
  const used = new Set(names.map(({ name }) => numberOf(name)));
  assert.deepEqual(CODES.map(({ code }) => code).filter((code) => !used.has(code)), []);
  assert.equal(new Set(CODES.map(({ code }) => code)).size, CODES.length);
  assert.deepEqual(
    CODES.map(({ code }) => code).sort((a, b) => a - b),
    Object.values(FAULT_CODES).sort((a, b) => a - b),
  );
});

Deno.test("catalogue: every verdict that is not normal has a code", () => {
  const bare = given.filter(([path]) => /^(?:plugins|examples|core\/(?:agent|plugin))\//.test(path))
    .flatMap((each) => unnumbered(...each));
  assert.deepEqual(bare, []);
});

Deno.test("catalogue: the source scanners find what they should", () => {
  assert.equal(namedCodes("a.ts", `x(FAULT_CODES.timeout)`)[0]?.name, "timeout");
  assert.equal(literalCodes("a.ts", `throw new EtcdFault(\n  17, "x")`)[0]?.name, "17");
  assert.equal(literalCodes("a.ts", `return { status: "error", code: 6, message }`)[0]?.name, "6");
  assert.deepEqual(unnumbered("a.ts", `return { status: "error", message: "x" };`), ["a.ts:1"]);
  assert.deepEqual(unnumbered("a.ts", `return { status: "error", message: "x", code };`), []);
});

/** A type and its module, as in `plugins/mod.ts`. */
const TYPES = [
  ...Object.entries(builtIns).flatMap(([kind, table]) =>
    Object.entries(table).map(([type, load]) => ({
      id: `${kind} ${type}`,
      path: `plugins/${/"\.\/(.*?)"/.exec(String(load))[1]}`,
    }))
  ),
  { id: "resource ocf", path: "plugins/ocf/resource.ts" },
  { id: "monitor ocf", path: "plugins/ocf/monitor.ts" },
];

Deno.test("catalogue: an entry lists exactly the types that can produce its code", () => {
  const wrong: string[] = [];
  const codesIn = new Map(
    [...sources].map(([file, text]) => [file, namedCodes(file, text).map(({ name }) => numberOf(name))]),
  );
  for (const { id, path } of TYPES) {
    assert.ok(sources.has(path), path);
    const own = [...reach(path, sources)].filter((file) => file.startsWith("plugins/"));
    const all = [...own, ...contextFiles(own)];
    for (const { code, from } of CODES) {
      const produces = (files: string[]) => files.some((file) => codesIn.get(file)!.includes(code));
      const listed = from.includes("every") || from.includes(id);
      // A shared file may produce a code that never applies to this type, so only the type's own file is proof.
      if (produces([path]) && !listed) wrong.push(`${code} is given by ${id}, which is not named`);
      if (from.includes(id) && !produces(all) && !/^monitor (?:script|exec)$/.test(id)) {
        wrong.push(`${id} can't give ${code}`);
      }
    }
  }
  assert.deepEqual(wrong, []);
  const known = new Set(["every", "agent", "command line", ...TYPES.map(({ id }) => id)]);
  assert.deepEqual(CODES.flatMap(({ from }) => from).filter((id) => !known.has(id)), []);
});

/** Returns the files whose functions a type gets through its context instead of importing them. */
function contextFiles(files: readonly string[]): string[] {
  const text = files.map((file) => sources.get(file)).join("\n");
  const packages: [RegExp, RegExp][] = [
    [/\b(?:ec2|imds|storeSettings)\b/, /^core\/aws\//],
    [/\b(?:os|exec)\b/, /^core\/os\//],
    [/\btcp\b/, /^core\/plugin\/tcp\.ts$/],
    [/\b(?:http|httpFault)\b/, /^core\/plugin\/http_fault\.ts$/],
  ];
  const used = packages.filter(([word]) => word.test(text));
  return [...sources.keys()].filter((path) => used.some(([, directoryPattern]) => directoryPattern.test(path)));
}

Deno.test("catalogue: every entry has all its fields filled in", () => {
  const commands = new Set(COMMANDS.map(({ name }) => name));
  for (const { code, title, meaning, from, causes, commands: related } of CODES) {
    assert.ok(title !== "" && meaning.endsWith(".") && from.length > 0 && causes.length > 0, String(code));
    for (const { what, check, remedy } of causes) assert.ok(what.endsWith(".") && check !== "" && remedy !== "", what);
    for (const command of related) assert.ok(commands.has(command.split(" ")[1]!), command);
    const explanation = causes.flatMap((cause) => [cause.check, cause.remedy]).join("\n");
    for (const [, name] of explanation.matchAll(/\bbaton ([a-z-]+)/g)) assert.ok(commands.has(name!), `baton ${name}`);
  }
});

Deno.test("catalogue: the entries and the rows of the EXPRESSCLUSTER guide refer to each other", () => {
  const named = CODES.flatMap(({ guide }) => guide);
  assert.deepEqual([...named].sort(), GUIDE_ROWS.map(({ id }) => id).sort());
  for (const { id, code } of GUIDE_ROWS) {
    if (code === null) continue;
    const { entry } = meaningOf(code)!;
    assert.ok(entry.guide.includes(id), `${id} is ${code}`);
  }
});

Deno.test("a warning is explained by the code of its error", () => {
  assert.deepEqual([meaningOf(105)?.entry.code, meaningOf(105)?.warning], [5, true]);
  assert.deepEqual([meaningOf(99)?.entry.code, meaningOf(99)?.warning], [99, false]);
  assert.equal(meaningOf(205), undefined);
});

Deno.test("the cause that AWS's message indicates comes before those that are likelier in general", async (t) => {
  const { entry } = meaningOf(5)!;
  const message = "ReplaceRoute of rtb-1 was denied: not authorized (UnauthorizedOperation)";
  const { shown, others } = causesOf(entry, { message });
  await wording(t, shown[0]!.what);
  assert.equal(shown.length + others.length, entry.causes.length);
  assert.equal(causesOf(entry).shown.length, 0);
});

Deno.test("a built-in type gets only the causes that apply to it, and a drop-in gets all", async (t) => {
  const { entry } = meaningOf(5)!;
  const explanation = (type: string) =>
    causesOf(entry, { symptom: "connection-refused", message: "10.0.0.9:80 refuses connections", type });
  const tcp = explanation("tcp");
  await wording(t, tcp.shown.map(({ what }) => what));
  assert.ok(tcp.others.length > 0 && tcp.others.every(({ area }) => area === "network"));
  assert.ok(explanation("aws-vip").others.every(({ area }) => area === "aws" || area === "machine"));
  assert.ok(
    explanation("service").others.every(({ area }) => area === "machine") && explanation("service").others.length > 0,
  );
  assert.equal(explanation("queue").others.length, entry.causes.length - 1);
  // Every type has at least one cause.
  for (const { code, from } of CODES) {
    for (const id of from) {
      const type = id.split(" ")[1];
      if (type !== undefined) {
        assert.ok(causesOf(meaningOf(code)!.entry, { type }).others.length > 0, `${code} ${id}`);
      }
    }
  }
});

Deno.test("every built-in type lists the areas of its causes", () => {
  const types = new Set(Object.values(builtIns).flatMap((table) => Object.keys(table)));
  assert.deepEqual(Object.keys(AREAS_OF_TYPES), [...types].sort());
});
