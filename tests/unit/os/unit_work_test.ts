import assert from "node:assert/strict";
import { parseUnits, type Unit } from "../../../core/os/linux/unit_family.ts";
import { quoteLog } from "../../../core/os/linux/unit_journal.ts";
import { isStarting, jobOf, packageWorkOf, runOf, startedAtUptimeMs } from "../../../core/os/linux/unit_work.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** A unit that only groups its part `a`, which has these properties. */
function family(part: string): Unit[] {
  const top = "Id=pg ActiveState=active Type=oneshot RemainAfterExit=yes ConsistsOf=a Wants=a";
  return parseUnits(`${top}  Id=a ${part}`.replaceAll(" ", "\n"));
}

Deno.test("unit work: a requested job on a part is work, an automatic restart is not", async (t) => {
  const working = [
    "ActiveState=deactivating Job=7 NRestarts=1",
    "ActiveState=activating Job=7 NRestarts=0",
    "ActiveState=inactive Job=7",
  ];
  await wording(t, working.map((part) => `${part}: ${jobOf(family(part)) ?? assert.fail(part)}`));
  assert.deepEqual(working.map((part) => isStarting(family(part))), [false, true, false]);
  const idle = [
    "ActiveState=deactivating",
    "ActiveState=activating Job=7 NRestarts=1",
    "ActiveState=activating Job=7 SubState=auto-restart",
    "ActiveState=activating Job=7 Type=oneshot",
  ];
  for (const part of idle) assert.equal(jobOf(family(part)), undefined, part);
  assert.equal(startedAtUptimeMs(family("ActiveEnterTimestampMonotonic=7000000")), 7_000);
  assert.notEqual(runOf(family("InvocationID=1")), runOf(family("InvocationID=2")));
});

Deno.test("unit work: a package run explains a stop, but no crash", async () => {
  const explains = async (part: string, { runs = true, job = false } = {}): Promise<boolean> =>
    await packageWorkOf(family(part), {
      packageManager: () => Promise.resolve(runs ? { pid: 7, program: "dpkg" } : undefined),
      hadStopJob: () => Promise.resolve(job),
    }) !== undefined;
  assert.ok(await explains("ActiveState=inactive ExecMainCode=2 ExecMainStatus=15"));
  assert.ok(await explains("ActiveState=failed ExecMainCode=1 ExecMainStatus=143", { job: true }));
  assert.ok(!await explains("ActiveState=inactive", { runs: false }));
  assert.ok(!await explains("ActiveState=failed Result=signal"));
  assert.ok(!await explains("ActiveState=deactivating Result=success"));
  assert.ok(!await explains("ActiveState=inactive Result=success ExecMainCode=2 ExecMainStatus=9"));
});

Deno.test("unit log: a quote is short and printable, and keeps the newest lines", () => {
  assert.equal(quoteLog(["gave\x1bup", "bind failed", "bind failed"]), "bind failed | gave up");
  assert.equal(quoteLog(["last", "b".repeat(9_000), "a".repeat(9_000)]), `${"b".repeat(200)} | last`);
});

Deno.test("unit log: credentials are masked, also where the line is cut", () => {
  for (
    const [line, expected] of [
      ["no route to postgres://app:p@ss/1@db/shop", "no route to postgres://(secret)@db/shop"],
      [`https://${"t".repeat(300)}@git/x`, "https://(secret)@git/x"],
      [
        "PGPASSWORD='a b' api_token=c SECRET_KEY = d port=1",
        "PGPASSWORD=(secret) api_token=(secret) SECRET_KEY = (secret) port=1",
      ],
      ['{"password": "a b", "port": 1}', '{"password": (secret), "port": 1}'],
      ["password authentication failed at http://db:80/x", "password authentication failed at http://db:80/x"],
    ] as const
  ) assert.equal(quoteLog([line]), expected);
});
