/**
 * Keeps retired words from returning. Some are rejected in every file. Others are ordinary English, and are rejected
 * only in the identifiers and file names of the product.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { bareCode } from "./source_scanner.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** The words that no file may use, each with its replacement. A standard term of the field never belongs here. */
const RETIRED: Readonly<Record<string, string>> = {
  beat: "heartbeat",
  rival: "split brain",
  awakening: "resume check",
  groggy: "resume check",
  outbid: "epoch",
  ailment: "fault",
  "acknowledgement device": "tie-breaker",
  strays: "leftover process",
  welcome: "startup cleanup",
  director: "runner",
};
/** The replacements that only contributors need, and that the glossary therefore omits. */
const CONTRIBUTOR_TERMS = ["resume check", "fault", "runner"];

/** The files that use a retired word in another sense: as a term of the guide, or as an ordinary verb. */
const SPARED = new Map([["docs/guide.md", ["acknowledgement device"]]]);

/** The words that no identifier or file name in `core` and `plugins` may contain, each with its replacement. */
const RETIRED_IN_NAMES: Readonly<Record<string, string>> = {
  happening: "journal event",
  sight: "process tracking",
  blindness: "tracking gap",
  edition: "revision",
  carrier: "active server",
  folder: "directory",
  sentence: "message",
  look: "check, probe or poll",
  "take up": "apply or load",
  room: "package",
  house: "project",
  "emergency stop": "self-fencing",
  "sound vote": "strong vote",
  story: "outage report",
  stranger: "unauthenticated sender",
  unwell: "unhealthy",
  bequeath: "hand over",
  mend: "repair",
};

/** The identifiers that contain such a word and stay. */
const KEPT_NAMES = new Set([
  // Stored, sent or printed as JSON.
  ...["blindness", "carrier", "carriers", "edition", "editions", "emergencyStop", "inSight", "stateFolder"],
  ...["story", "unwell"],
  // Offered to plugins.
  ...["CopyLook", "folder", "look"],
  // Standard English.
  ...["lookAlike", "LOOK_ALIKES", "lookUp"],
  // A field of the simulator's `Conditions`.
  "sight",
]);

/** The files that translate, test or list the names of earlier releases. */
const OF_EARLIER_RELEASES = /\/compat\/|\/preview_\w+_test\.ts$|^tests\/e2e\/releases\/|^docs\/upgrading\.md$/;

const capital = (word: string) => word[0]!.toUpperCase() + word.slice(1);

/**
 * Returns a pattern that finds a word, singular or plural: alone, at the start of a name (`permitMs`) and inside one
 * (`requirePermit`, `MIN_PERMIT_MS`), but not as a part of another word.
 */
function pattern(word: string): RegExp {
  const camel = word.replace(/[- ]./g, (two) => two[1]!.toUpperCase());
  const snake = word.replace(/[- ]/g, "_");
  return new RegExp([
    `(?<![a-zA-Z])(?:${word}|${capital(word)}|${camel}|${snake})s?(?![a-z])`,
    `(?<![A-Z])${capital(camel)}s?(?![a-z])`,
    `(?<![a-zA-Z])${snake.toUpperCase()}S?(?![a-zA-Z])`,
  ].join("|"));
}

const NAME_PATTERNS = Object.entries(RETIRED_IN_NAMES).map(([word, instead]) => ({ instead, found: pattern(word) }));

/** Returns one line for each retired word in a file's path or identifiers. Comments and strings are ignored. */
function retiredNames(path: string, source: string): string[] {
  const identifiers = new Set(/\.tsx?$/.test(path) ? bareCode(source).match(/[A-Za-z_]\w*/g) : []);
  return [path, ...identifiers.difference(KEPT_NAMES)].flatMap((name) =>
    NAME_PATTERNS.filter(({ found }) => found.test(name)).map(({ instead }) => `${path}: ${name}: use "${instead}"`)
  );
}

async function tracked(): Promise<string[]> {
  const found: string[] = [];
  const directories = ["."];
  for (let directory = directories.pop(); directory !== undefined; directory = directories.pop()) {
    for await (const { name, isDirectory, isFile } of Deno.readDir(join(ROOT, directory))) {
      if (/^(?:\.git|node_modules|dist|my|coverage)$/.test(name)) continue;
      const path = directory === "." ? name : `${directory}/${name}`;
      if (isDirectory) directories.push(path);
      else if (isFile && /\.(?:tsx?|sh|md|txt|ya?ml|json)$/.test(name)) found.push(path);
    }
  }
  return found.sort();
}

Deno.test("words: no file uses a retired word", async () => {
  const words = Object.entries(RETIRED).map(([word, instead]) => ({ word, instead, found: pattern(word) }));
  const wrong: string[] = [];
  const paths = await tracked();
  assert.ok(paths.length > 500, `${paths.length} files`);
  for (const path of paths) {
    if (path === "tests/unit/words_test.ts" || OF_EARLIER_RELEASES.test(path)) continue;
    const text = `${path}\n${Deno.readTextFileSync(join(ROOT, path))}`;
    for (const { word, instead, found } of words) {
      if (SPARED.get(path)?.includes(word) || !found.test(text)) continue;
      const lines = text.split("\n");
      const at = lines.findIndex((line) => found.test(line));
      if (at >= 0) wrong.push(`${path}:${at}: "${word}" is "${instead}" here: ${lines[at]!.trim().slice(0, 100)}`);
    }
  }
  assert.deepEqual(wrong, [], wrong.join("\n"));
});

Deno.test("words: no identifier or file name of the product contains a retired word", async () => {
  const paths = (await tracked()).filter((path) => /^(?:core|plugins)\//.test(path) && !OF_EARLIER_RELEASES.test(path));
  assert.ok(paths.length > 500, `${paths.length} files`);
  const sources = paths.map((path) => [path, Deno.readTextFileSync(join(ROOT, path))] as const);
  const wrong = sources.flatMap(([path, source]) => retiredNames(path, source));
  assert.deepEqual(wrong, [], wrong.join("\n"));
  const used = new Set(
    sources.flatMap(([path, source]) => path.endsWith(".ts") && bareCode(source).match(/\w+/g) || []),
  );
  assert.deepEqual([...KEPT_NAMES.difference(used)], [], "no longer used: remove these from KEPT_NAMES");
});

Deno.test("words: a retired word is found in a path or an identifier, but not in a comment, a string or a kept name", () => {
  const count = (source: string, path = "core/a.ts") => retiredNames(path, source).length;
  assert.equal(count("const LOOK_MS = carrierOf(takeUp);"), 3);
  assert.equal(count("", "core/sentences/take_up.ts"), 2);
  assert.equal(count("", "core/folder/a.sh"), 1);
  assert.equal(count(`const { carrier } = lookup(history, "a look"); // no room`), 0);
});

Deno.test("words: the glossary defines each replacement, and no term twice", async () => {
  const page = await Deno.readTextFile(join(ROOT, "docs/glossary.md"));
  const terms = [...page.matchAll(/^- \*\*([^*]+)\*\*/gm)].flatMap((entry) =>
    entry[1]!.replaceAll("`", "").split(", ").map((term) => term.replace(/ \(.*/, ""))
  );
  assert.ok(terms.length > 60, `${terms.length} terms`);
  const known = [...terms, ...CONTRIBUTOR_TERMS];
  assert.deepEqual(Object.values(RETIRED).filter((word) => !known.includes(word)), [], "not explained");
  assert.deepEqual(terms.filter((term, at) => terms.indexOf(term) !== at), [], "explained twice");
});

Deno.test("words: a word is found alone and in a name, but not inside another word", () => {
  const found = pattern("permit");
  for (const text of ["a permit", "Permits", "permitMs", "requirePermit(", "MIN_PERMIT_MS", "permit_test.ts"]) {
    assert.ok(found.test(text), text);
  }
  for (const text of ["EPERM: Operation not permitted", "OperationNotPermitted", "permission", "NOT_PERMITTED"]) {
    assert.ok(!found.test(text), text);
  }
  assert.ok(!pattern("beat").test("heartbeat"));
  assert.ok(!pattern("director").test("DIRECTORIES"));
});
