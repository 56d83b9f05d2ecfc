/** docs/status.md names every kind of problem and every field of `baton status --json`. */
import assert from "node:assert/strict";
import { reportOf } from "../../../core/status/report.ts";
import { problem, PROBLEM_KINDS } from "../../../core/problems/problem.ts";
import { statusOf } from "./healthy_status.ts";

const page = await Deno.readTextFile(new URL("../../../docs/status.md", import.meta.url));

Deno.test("docs/status.md has each kind of problem with its severity, in the order of the list", () => {
  const rows = [...page.matchAll(/^\| `([a-z-]+)` +\| (\w+) +\|/gm)].map(([, kind, severity]) => [kind, severity]);
  const subject = { kind: "cluster", name: "c" } as const;
  assert.deepEqual(rows, PROBLEM_KINDS.map((kind) => [kind, problem(kind, subject, {} as never).severity]));
});

Deno.test("docs/status.md has each field of the JSON, and no other", () => {
  const status = statusOf({ keys: { accepted: 2, waiting: [] } });
  const fields = new Set<string>();
  const collect = (value: unknown): void => {
    if (typeof value !== "object" || value === null) return;
    if (Array.isArray(value)) return value.forEach(collect);
    for (const [key, each] of Object.entries(value)) {
      fields.add(key);
      if (key !== "facts") collect(each);
    }
  };
  collect(reportOf(status, 0));
  const [, section = ""] = page.split("\n## JSON\n");
  const named = new Set([...section.matchAll(/`(\w+)`/g)].map(([, name]) => name!));
  assert.deepEqual([...fields].filter((field) => !named.has(field)), []);
  const values = [
    "ok",
    "warning",
    "critical",
    "online",
    "starting",
    "stopping",
    "failed",
    "unknown",
    "stopped",
    "down",
  ];
  assert.deepEqual([...named].filter((name) => !fields.has(name) && !values.includes(name)), ["Ms", "null"]);
});
