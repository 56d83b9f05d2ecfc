/** Process tracking: which cgroup a resource's processes start in, and how they are ended with their resource. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { markOf } from "../../../core/agent/groups/leftover_processes.ts";
import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import { cgroupOf, logins, removeEmptyCgroups } from "../../../core/os/linux/cgroups.ts";
import { readLogins } from "../../../core/os/linux/logins.ts";
import { exec } from "../../../core/os/exec.ts";
import { CGROUPS, killMarked, marked, resourceMark } from "../../../core/os/marked_processes.ts";
import script from "../../../plugins/script/resource.ts";
import { lacks } from "../../kit/needs.ts";
import { down, up, withOrders } from "../../unit/agent/group_orders_bench.ts";
import { FakeOs, resource } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";

const signal = new AbortController().signal;
const ignore = lacks("the members of resources", "root and cgroups of version 2", cgroupOf(":a:") !== undefined);

/** A machine with real programs and fake switches. */
const machine = () => Object.assign(new FakeOs(), { exec, marked, killMarked, cgroups: CGROUPS });

/** Starts `body` as `su -` does: without variables, session and parent. `$0` is its directory. */
const daemon = (body = "") =>
  `rm -f "$1/up"; env -i PATH="$PATH" setsid -f sh -c '${body} echo $$ >"$0/up"; while :; do sleep 0.05; done' "$1" ` +
  '>/dev/null 2>&1; until [ -s "$1/up" ]; do sleep 0.02; done';

function withScripts(scripts, work) {
  return inDirectory(async (dir) => {
    const [mark, reported, os] = [markOf(dir, "server1", "g"), [] as JournalEvent[], machine()];
    const resources = scripts.map(({ name, start, stop = "true", ...more }) => {
      const options = { start: ["sh", "-c", start, name, dir], stop: ["sh", "-c", stop, name, dir] };
      const times = { activateTimeoutMs: 120_000, deactivateTimeoutMs: 120_000 };
      return resource(name, script as never, {
        type: "script",
        options: new Map([["server1", options]]),
        ...times,
        ...more,
      });
    });
    const packet = { from: "127.0.0.1", host: "127.0.0.1", port: 1, bytes: "" };
    const releases = { seal: () => [packet], fingerprint: () => "" };
    const left = (name = "") => marked(resourceMark(mark, name), signal);
    const extras = { mark, releases, report: (journalEvent) => reported.push(journalEvent) };
    try {
      await withOrders(resources, (bench) => work({ ...bench, dir, mark, told: reported, left }), os, extras);
    } finally {
      await killMarked(mark, signal);
      await removeEmptyCgroups(mark);
    }
  });
}

const test = (name, scripts, work) =>
  Deno.test({ name: `members: ${name}`, ignore, fn: () => withScripts(scripts, work) });
const processEvents = (reported) => reported.filter(({ kind }) => kind.startsWith("members-"));

test("a resource is down only when its daemon has ended, and the others are left alone", [
  { name: "base", start: daemon('trap "exit" USR1;') + '; mv "$1/up" "$1/base"', stop: 'kill -USR1 $(cat "$1/base")' },
  { name: "db", start: daemon('(until [ -e "$0/go" ]; do sleep 0.05; done; kill $$) &') },
], async ({ order, answers, dir, mark, told: reported, left }) => {
  await order(up("base"));
  await order(up("db"));
  const stopping = order(down("db"));
  await until("the wait is reported", () => processEvents(reported).length > 0);
  assert.deepEqual([answers.length, processEvents(reported)[0].kind, processEvents(reported)[0].resource], [
    2,
    "members-awaited",
    "db",
  ]);
  await Deno.writeTextFile(join(dir, "go"), "");
  await stopping;
  assert.deepEqual([answers[2].failure, await left("db")], [undefined, []]);
  assert.notDeepEqual(await left("base"), []);
  await order(down("base"));
  assert.deepEqual(await left(), []);
  await until("the cgroups are removed", () => !existsSync(cgroupOf(mark)!));
});

test("a daemon that ignores SIGTERM is killed", [
  { name: "db", start: daemon('trap "" TERM;'), deactivateTimeoutMs: 4_000 },
], async ({ order, told: reported, left }) => {
  await order(up("db"));
  await order(down("db"));
  await until("it is gone", async () => (await left()).length === 0 || void await order(down("db")) || false);
  assert.deepEqual(processEvents(reported).slice(-3).map(({ signal }) => signal), [undefined, "SIGTERM", "SIGKILL"]);
});

test("a hung daemon is killed, and its stop command runs to its end", [{
  name: "db",
  start: daemon(),
  stop: 'while grep -qs "^State:.[^Z]" /proc/$(cat "$1/up")/status; do sleep 0.1; done; echo once >>"$1/clean"',
  killAfterMs: 400,
}], async ({ order, answers, dir, told: reported, left }) => {
  for (const one of [up("db"), { ...down("db"), isHung: true }]) await order(one);
  const [pid, clean] = ["up", "clean"].map((name) => Deno.readTextFileSync(join(dir, name)).trim());
  const { idleMs, processes } = reported.find(({ kind }) => kind === "stop-killed");
  assert.deepEqual([answers[1].failure, await left(), clean, idleMs], [undefined, [], "once", 400]);
  assert.ok(processes.includes(pid), processes);
});

test("a daemon whose stop fails is killed only if something waits for it", [
  { name: "db", start: daemon(), stop: '! grep -qs "^VmSize:" /proc/$(cat "$1/up")/status' },
], async ({ order, answers, left }) => {
  for (const one of [up("db"), down("db")]) await order(one);
  assert.deepEqual([answers[1].failure.isSpared, (await left()).length > 0], [true, true]);
  await order({ ...down("db"), cause: "recover" });
  assert.deepEqual([answers[2].failure, await left()], [undefined, []]);
});

test("a daemon that got SIGSTOP still reacts to its stop command", [
  { name: "db", start: daemon('trap "exit" USR1;') + '; kill -STOP $(cat "$1/up")', stop: 'kill -USR1 $(cat "$1/up")' },
], async ({ order, told: reported, left }) => {
  for (const one of [up("db"), down("db")]) await order(one);
  assert.deepEqual([await left(), reported.filter(({ kind }) => kind === "members-ended")], [[], []]);
});

test("with `leftovers: keep`, daemons survive a stop and the startup cleanup", [
  { name: "base", start: "true" },
  { name: "cache", start: daemon(), keepsLeftovers: true },
], async ({ order, orders, answers, told: reported, left }) => {
  for (const one of [up("base"), up("cache"), down("cache"), down("base")]) await order(one);
  assert.equal(await orders.startupCleanup(signal), undefined);
  assert.deepEqual([answers.filter(({ failure }) => failure), processEvents(reported)], [[], []]);
  assert.notDeepEqual(await left("cache"), []);
});

test("a switch may release a group whose processes are in its cgroup, which is reported once", [
  { name: "db", start: daemon(), stop: 'kill $(cat "$1/up")' },
], async ({ order, orders, os, told: reported }) => {
  for (const one of [up("db"), down("db"), up("db")]) await order(one);
  orders.updateSwitch();
  assert.equal(os.calls.at(-1), "settled");
  assert.deepEqual(reported.filter(({ kind }) => kind.startsWith("switch-")), [{ kind: "switch-sees", group: "g" }]);
});

test("a kill without a scan ends one resource, or the group", [
  { name: "base", start: daemon() },
  { name: "db", start: daemon() },
], async ({ order, mark, left }) => {
  assert.deepEqual([CGROUPS.kill(mark), CGROUPS.kill("")], [true, false]);
  for (const one of [up("base"), up("db")]) await order(one);
  assert.ok(CGROUPS.kill(resourceMark(mark, "db")));
  await until("db is gone", async () => (await left("db")).length === 0);
  assert.notDeepEqual(await left("base"), []);
  assert.ok(CGROUPS.kill(mark));
  await until("all are gone", async () => (await left()).length === 0);
});

Deno.test("process tracking: a login session without a tag belongs to a resource only by its label", () =>
  inDirectory(async (dir) => {
    for (const [id, label] of [["c1", "DESKTOP=baton:m:db\n"], ["c2", ""], ["3", "DESKTOP=gnome\n"]]) {
      await Deno.writeTextFile(join(dir, id), `UID=105\nSCOPE=session-${id}.scope\n${label}`);
    }
    await exec(["mkfifo", join(dir, "c1.ref")], { signal });
    const owners = readLogins(() => [], dir).map(({ scope, owner }) => `${scope.split("/").at(-1)} ${owner}`);
    assert.deepEqual(owners.sort(), [
      "session-3.scope undefined",
      "session-c1.scope :m:db",
      "session-c2.scope undefined",
    ]);
    assert.deepEqual(readLogins(() => [], join(dir, "missing")), []);
  }));

const TOP = join(cgroupOf(":a:") ?? "", "..", "..", "cgroup.procs");
for (const [kind, start] of [["no-member", "true"], ["escaped", `sleep 600 >/dev/null 2>&1 & echo $! >${TOP}`]]) {
  test(
    `a switch releases nothing after a start with ${kind}`,
    [{ name: "db", start }],
    async ({ order, orders, os, told: reported }) => {
      await order(up("db"));
      orders.updateSwitch();
      assert.deepEqual([os.calls, reported.map(({ blindness: trackingGap }) => trackingGap.kind)], [["arm"], [kind]]);
    },
  );
}

test("startup cleanup kills what a failed stop has left, and what an earlier release has started", [
  {
    name: "db",
    start: daemon(),
    stop: '! kill -0 $(cat "$1/up") || ! grep -q "^State:.[RS]" /proc/$(cat "$1/up")/status',
    deactivateTimeoutMs: 4_000,
  },
], async ({ order, orders, mark, left }) => {
  await order(up("db"));
  await exec(["sh", "-c", "sleep 600 >/dev/null 2>&1 &"], { env: { BATON_MARK: mark }, signal });
  await until("it is swept", async () => await orders.startupCleanup(signal) === undefined);
  assert.deepEqual(await left(), []);
});

Deno.test({
  name: "process tracking: a program starts in its cgroup with all its variables",
  ignore,
  async fn() {
    const env = { BATON_MARK: `:${crypto.randomUUID()}:`, BATON_RESOURCE: "db", "OCF_RESKEY_a-b": "c" };
    const { stdout } = await exec(["cat", "/proc/self/cgroup", "/proc/self/environ"], { env, signal });
    await removeEmptyCgroups(env.BATON_MARK);
    assert.match(stdout, /^0::.*\/baton-groups\/[\w-]+\/db\.resource$/m);
    assert.match(stdout, /OCF_RESKEY_a-b=c/);
    assert.ok(stdout.includes(`XDG_SESSION_DESKTOP=baton${env.BATON_MARK}db\0`));
    assert.ok(!existsSync(cgroupOf(env.BATON_MARK)!));
  },
});

Deno.test("process tracking: only login sessions with running processes count", () =>
  inDirectory(async (dir) => {
    for (const [name, populated] of [["session-c1.scope", 1], ["session-c2.scope", 0], ["user@105.service", 1]]) {
      const directory = join(dir, "user.slice", "user-105.slice", name as string);
      await Deno.mkdir(directory, { recursive: true });
      await Deno.writeTextFile(join(directory, "cgroup.events"), `populated ${populated}\nfrozen 0\n`);
    }
    assert.deepEqual(logins(dir), ["session-c1.scope"]);
  }));

/** Cgroups whose scan is slow, and outlasts all processes of a mark. */
const killingScan = (mark) => ({
  ...CGROUPS,
  async members(own) {
    await sleep(300);
    await killMarked(mark, signal);
    return await CGROUPS.members(own);
  },
});

for (
  const [what, start, isSeen] of [
    ["a daemon", daemon(), true],
    ["a background command", "sleep 600 >/dev/null 2>&1 &", false],
    ["a background command that waits for a new session", "setsid -fw sleep 600 >/dev/null 2>&1 &", false],
    [
      "a container engine's client",
      'cp "$(command -v sleep)" "$1/docker"; setsid "$1/docker" 600 >/dev/null 2>&1 & ' +
      "until grep -q docker /proc/$!/comm; do sleep 0.02; done",
      false,
    ],
    ["nothing", "true", false],
  ]
) {
  test(`a start that leaves ${what} until a slow scan ends ${isSeen ? "has" : "has not"} died`, [
    { name: "db", start },
  ], async ({ order, orders, os, mark }) => {
    os.cgroups = killingScan(mark);
    await order(up("db"));
    assert.equal(orders.tracks("db"), isSeen);
    await order(down("db"));
  });
}

test("a daemon that died during a slow scan says nothing about the next start", [
  { name: "db", start: `[ -e "$1/up" ] || { ${daemon()}; }` },
], async ({ order, orders, os, mark }) => {
  os.cgroups = killingScan(mark);
  for (const isSeen of [true, false]) {
    await order(up("db"));
    assert.equal(orders.tracks("db"), isSeen);
    await order(down("db"));
  }
});
