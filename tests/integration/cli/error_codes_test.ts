/** Every error that ends a command has a numeric code at its end, and `baton explain` knows that code. */
import { error, type Reason } from "../../../core/cluster/reasons.ts";
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { IdentityError } from "../../../core/agent/identity.ts";
import { InterconnectError } from "../../../core/agent/interconnect/interconnect.ts";
import { KeyError } from "../../../core/agent/keys/key.ts";
import { StateError } from "../../../core/agent/state/state_directory.ts";
import { WatchdogError } from "../../../core/agent/power/watchdog.ts";
import { UsageError, WorkError } from "../../../core/cli/command.ts";
import { journalText } from "../../../core/cli/logging.ts";
import { COMMANDS } from "../../../core/app/commands.ts";
import { main } from "../../../core/app/main.ts";
import { describeFailure } from "../../../core/cli/failure.ts";
import { ConfigError } from "../../../core/config/problem.ts";
import { meaningOf } from "../../../core/explain/codes.ts";
import { REASONS } from "../../../core/explain/reasons.ts";
import { explained, Fault } from "../../../core/base/fault.ts";
import { StatusError } from "../../../core/http/refusal.ts";
import { PluginError } from "../../../core/plugin/loader.ts";
import { ErrorReply } from "../../../plugins/redis/connection.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sourcesBelow } from "../../unit/explain/scan_codes.ts";

/** An instance of each error class that ends a command, with its expected code and exit status. */
const FATAL_ERRORS: Readonly<Record<string, [error: Error, code: number, status: number]>> = {
  ConfigError: [
    new ConfigError([{ file: "c.yaml", line: 2, column: 3, keyPath: "a", message: "is wrong", code: 301 }]),
    301,
    2,
  ],
  Fault: [new Fault(6, "no answer", { remedy: "start the NAT" }), 6, 1],
  ErrorReply: [new ErrorReply(5, "Redis: LOADING"), 5, 1],
  UsageError: [new UsageError("what?"), 311, 2],
  WorkError: [new WorkError("no"), 313, 1],
  PluginError: [new PluginError("port44", "there is no monitor type port44"), 304, 2],
  IdentityError: [new IdentityError("who?"), 307, 2],
  KeyError: [new KeyError("the key is short"), 306, 2],
  StateError: [new StateError("the folder is taken"), 308, 1],
  InterconnectError: [new InterconnectError("taken"), 309, 1],
  StatusError: [new StatusError("taken"), 309, 1],
  WatchdogError: [new WatchdogError("gone"), 310, 1],
};

/** The error classes that are caught before they can end a command, and where. */
const CAUGHT: Readonly<Record<string, string>> = {
  DryRunExit: "baton mirror, which prints what its dry run would do",
  PermanentError: "who has asked another agent, and tells it with the name of that server",
  BindError: "the interconnect, which makes an InterconnectError of it",
  PrepareConflict: "the coordinator, which answers with its sentence",
  CallbackError: "the agent, which tells it with its place and leaves in order",
  ApplyRefused: "the status endpoint, which answers with its sentence",
  Declined: "who has asked another agent, and tells its sentence",
  DeadlineExceeded: "the EC2 client, which makes a Fault of it",
  ImdsStatusError: "the metadata client, which makes a Fault of it",
  EtcdFault: "nobody; it is a Fault",
  LoginDelayed: "the database monitors, which make a verdict of it",
  PasswordNeeded: "the postgresql monitor, which makes a verdict of it",
  Refused: "the status endpoint, which answers with it",
  ResponseTooLarge: "the client of the channel, which makes an PermanentError of it",
};

Deno.test("errors: each class either ends a command with a code, or is known to be caught earlier", async () => {
  const sources = [...await sourcesBelow("core", "plugins")].filter(([path]) => !path.startsWith("core/simulation/"));
  const found = sources.flatMap(([path, source]) =>
    [...source.matchAll(/\bclass (\w+) extends (?:Error|\w+Error|Fault)\b/g)].map((match) => ({
      path,
      name: match[1]!,
    }))
  );
  assert.ok(found.length >= Object.keys(FATAL_ERRORS).length, "the reader of the sources sees nothing");
  const known = new Set([...Object.keys(FATAL_ERRORS), ...Object.keys(CAUGHT)]);
  assert.deepEqual(found.filter(({ name }) => !known.has(name)), [], "give it a number in core/cli/failure.ts");
});

for (const [name, [error, code, status]] of Object.entries(FATAL_ERRORS)) {
  Deno.test(`errors: ${name} ends with ${code}, which explain knows`, () => {
    const described = describeFailure(error);
    assert.match(described.text, new RegExp(`\\(explain ${code}\\)$`));
    assert.equal(described.status, status);
    assert.ok(meaningOf(code));
    assert.equal(described.text.includes("    at "), false, "a sentence, not a stack");
  });
}

Deno.test("errors: the status endpoint has a single refusal path, which adds the code", async () => {
  const sources = [...await sourcesBelow("core/http")].filter(([path]) => path !== "core/http/refusal.ts");
  assert.ok(sources.some(([, source]) => /\bnew Refused\(409,/.test(source)));
  assert.deepEqual(
    sources.filter(([, source]) => /\b(?:Response\.json|reply\(\d+,|body:)[\s(]*\{\s*error\b/.test(source)).map((
      [path],
    ) => path),
    [],
  );
});

Deno.test("errors: an unexpected error has the code of an internal fault, and names its origin", () => {
  const { text, status } = describeFailure(new TypeError("x is undefined"));
  assert.match(text, /^TypeError: x is undefined\n +at [^]* \(explain 99\)$/);
  assert.equal(status, 1);
  assert.match(describeFailure("only text").text, /^only text \(explain 99\)$/);
});

Deno.test("errors: a message that was passed on keeps its own code", () => {
  assert.equal(explained("server2: a key is wrong (explain 301)", 313), "server2: a key is wrong (explain 301)");
  assert.equal(explained("the lease is over", "lease-lost"), "the lease is over (explain lease-lost)");
  assert.ok(REASONS["lease-lost"]);
});

Deno.test("errors: a warning or error in the log ends with its journal code, unless it has a numeric one", () => {
  const line = (reason: Reason, text: string) => ({ time: "", server: "a", ...reason, text });
  const lost = line(
    error({ kind: "lease-lost", group: "g", epoch: 1, why: { kind: "stood-still", forMs: 9 }, switchAgoMs: null }),
    "The lease for g is over.",
  );
  assert.equal(journalText(lost), "The lease for g is over. (explain lease-lost)");
  assert.equal(journalText({ ...lost, level: "info" }), lost.text);
  const failed = { kind: "activation-failed", group: "g", resource: "a", tries: 1 } as const;
  const numbered = line(error({ ...failed, failure: { code: 5, message: "no such VPC" } }), "Failed.");
  assert.equal(journalText(numbered), "Failed.");
});

/** Runs a failing command line in this process. Resolves with its exit status and output. */
async function failureOf(...args: string[]): Promise<{ status: number; err: string }> {
  // `baton run` replaces the output of the whole process with a queue, so it gets its own process.
  if (args[0] === "run") {
    const main = fileURLToPath(new URL("../../../main.ts", import.meta.url));
    const { code, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "-q", "--no-check", main, ...args, "--no-power"],
      env: { NO_COLOR: "1" },
    }).output();
    return { status: code, err: new TextDecoder().decode(stderr).trimEnd() };
  }
  const { log, error } = console;
  const err: string[] = [];
  // An agent would replace these console methods. Keep the test's in place.
  const hold = (name: "log" | "error", print: (text: string) => void) =>
    Object.defineProperty(console, name, { configurable: true, get: () => print, set: () => {} });
  // `health` prints its failure on standard output, because that is its result for monitoring systems.
  hold("log", (text) => void err.push(text));
  hold("error", (text) => void err.push(text));
  try {
    return { status: await main(args), err: err.join("\n") };
  } finally {
    for (const [name, value] of Object.entries({ log, error })) {
      Object.defineProperty(console, name, { configurable: true, writable: true, value });
    }
  }
}

Deno.test("errors: every invalid command ends with a code that explain knows", () =>
  inDirectory(async (dir) => {
    const gone = join(dir, "gone", "cluster.yaml");
    const broken = join(dir, "broken.yaml");
    await Deno.writeTextFile(broken, "cluster: [");
    const right = join(dir, "right.yaml");
    await Deno.writeTextFile(
      right,
      "cluster: c\nservers: { server1: { interconnect: 192.0.2.7 } }\nstatus: 127.0.0.1:1\nstate: state\n" +
        'groups: { g: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }\n',
    );
    const invalidCalls: readonly (readonly [code: number, ...args: string[]])[] = [
      ...COMMANDS.map(({ name }) => [311, name, "--no-such-option"] as const),
      [311, "chekc"],
      [300, "check", gone],
      [300, "check", broken],
      [300, "diff", right, gone],
      [300, "apply", gone, "-c", right],
      [307, "run", "-c", right],
      [307, "run", "-c", right, "--server", "server9"],
      [306, "run", "-c", right, "--server", "server1"],
      [312, "status", "-c", right],
      [312, "move", "g", "server1", "-c", right],
      [312, "check", "--all", "-c", right],
      [311, "explain", "nobody", "-c", right],
      [311, "explain", "137"],
      [314, "cloudformation", "-c", right],
      [314, "init", "--out", right, "--yes"],
      [304, "plugin", "test", join(dir, "gone.ts")],
    ];
    for (const [code, ...args] of invalidCalls) {
      const { status, err } = await failureOf(...args);
      assert.ok(status > 0, args.join(" "));
      assert.match(err, new RegExp(`\\(explain ${code}\\)$`), `baton ${args.join(" ")}\n${err}`);
    }
  }));
