/**
 * One word for one thing: those of the glossary. What was called otherwise once is not called so again, in code, pages,
 * scenarios or names of files.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/**
 * Another word -> the glossary's. As a word of its own, or a part of a name in camel or snake case; singular or plural.
 * Only invented words belong here, never a standard term of the field.
 */
const RETIRED: Readonly<Record<string, string>> = {
  beat: "heartbeat",
  rival: "dual-active",
  awakening: "resume check",
  groggy: "resume check",
  outbid: "epoch",
  ailment: "fault",
  "acknowledgement device": "tie-breaker",
  strays: "leftover process",
  welcome: "group start-up",
  director: "runner",
};
/** The guide's own word is named once where its words are explained; this test names them all. */
const SPARED = new Map([["docs/guide.md", ["acknowledgement device"]]]);

/** The files that translate, test or list the names of earlier releases. */
const OF_EARLIER_RELEASES = /\/compat\/|\/preview_\w+_test\.ts$|^tests\/releases\/|^docs\/upgrading\.md$/;

const capital = (word: string) => word[0]!.toUpperCase() + word.slice(1);

/**
 * Finds a word as one of its own, as the start of a name (`permitMs`) and inside of one (`requirePermit`,
 * `MIN_PERMIT_MS`).
 */
function pattern(word: string): RegExp {
  const name = word.replace(/[- ]./g, (two) => two[1]!.toUpperCase());
  const alone = `(?<![a-zA-Z])(?:${word}|${capital(word)}|${name}|${
    word.replace(/[- ]/g, "_").toUpperCase()
  })(?:s|S)?(?![a-z])`;
  return new RegExp(`${alone}|(?<=[a-z])${capital(name)}s?(?![a-z])`);
}

async function tracked(): Promise<string[]> {
  const found: string[] = [];
  const directories = ["."];
  for (let directory = directories.pop(); directory !== undefined; directory = directories.pop()) {
    for await (const { name, isDirectory, isFile } of Deno.readDir(join(ROOT, directory))) {
      if (/^(?:\.git|node_modules|dist|my|coverage)$/.test(name)) continue;
      const path = directory === "." ? name : `${directory}/${name}`;
      if (isDirectory) directories.push(path);
      else if (isFile && /\.(?:ts|md|txt|ya?ml|json)$/.test(name)) found.push(path);
    }
  }
  return found.sort();
}

Deno.test("words: what the glossary has another word for is called by that everywhere", async () => {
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

Deno.test("words: the word that is used instead is in the glossary, once", async () => {
  const page = await Deno.readTextFile(join(ROOT, "docs/glossary.md"));
  const terms = [...page.matchAll(/^- \*\*([^*]+)\*\*/gm)].flatMap((entry) =>
    entry[1]!.replaceAll("`", "").split(", ").map((term) => term.replace(/ \(.*/, ""))
  );
  assert.ok(terms.length > 80, `${terms.length} terms`);
  assert.deepEqual([...new Set(Object.values(RETIRED))].filter((word) => !terms.includes(word)), [], "not explained");
  assert.deepEqual(terms.filter((term, at) => terms.indexOf(term) !== at), [], "explained twice");
});

Deno.test("words: one of them is found alone, in a sentence and in a name, and not inside of another", () => {
  const found = pattern("permit");
  for (const text of ["a permit", "Permits", "permitMs", "requirePermit(", "MIN_PERMIT_MS", "permit_test.ts"]) {
    assert.ok(found.test(text), text);
  }
  for (const text of ["EPERM: Operation not permitted", "OperationNotPermitted", "permission"]) {
    assert.ok(!found.test(text), text);
  }
  assert.ok(!pattern("beat").test("heartbeat"));
});
