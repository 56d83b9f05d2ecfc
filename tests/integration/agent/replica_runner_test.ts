/**
 * The agent's reports to the engine about a mirror's local replica, their order, and how it resumes held writes.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { ReplicaRunner } from "../../../core/features/mirror/replica_runner.ts";
import { ResumeRequests } from "../../../core/features/mirror/resume_requests.ts";
import type { Replica } from "../../../core/cluster/replicas/replica.ts";
import type { ResourceConfig } from "../../../core/config/config.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import type { CopyLook, MirroredData } from "../../../core/plugin/mirrored.ts";
import { dataRecord } from "../../../core/agent/schemas.ts";
import { sleep, until } from "../../kit/wait.ts";

/** A fake mirror, and all reports that the engine has received about it. */
class FakeMirror implements AsyncDisposable {
  seen: CopyLook = { volume: "vol1", state: "up-to-date", together: ["server2"], frozen: false };
  /** Runs during each poll, after the state was read. */
  during: () => Promise<void> = () => Promise.resolve();
  /** Runs while the mirror is resuming writes. */
  whileResuming: () => Promise<void> = () => Promise.resolve();
  /** The effect of a command to mark the replica as outdated. */
  outdated: Partial<CopyLook> = {};
  readonly calls: string[] = [];
  readonly reported: Replica[] = [];
  readonly runner: ReplicaRunner;
  readonly #stop = new AbortController();
  readonly signal = this.#stop.signal;
  #running: Promise<void> | undefined;

  private constructor(readonly directory: string) {
    const mirrored: MirroredData<PluginContext> = {
      copies: 2,
      bringUp: () => Promise.resolve(void this.calls.push("bringUp")),
      look: async () => {
        const { seen } = this;
        await this.during();
        return seen;
      },
      outdate: () => {
        this.calls.push("outdate");
        this.seen = { ...this.seen, ...this.outdated };
        return Promise.resolve();
      },
      resumeWrites: async () => {
        this.calls.push("resumeWrites");
        await this.whileResuming();
        this.seen = { ...this.seen, frozen: false };
      },
      describeTimes: () => [],
      listensAt: () => ({ path: 0, port: 7788 }),
    };
    this.runner = new ReplicaRunner({
      resource: { name: "md", group: "failover1", plugin: { mirrored } } as unknown as ResourceConfig,
      resumeRequests: new ResumeRequests(directory),
      context: () => ({}) as PluginContext,
      cleared: Promise.resolve(),
      handle: (event) => event.type === "copy" && this.reported.push(event.copy),
      reportFailure: ({ message }) => assert.match(message, /too busy/),
    });
  }

  static async start(during?: FakeMirror["during"]): Promise<FakeMirror> {
    const fake = new FakeMirror(await Deno.makeTempDir({ prefix: "baton-copy-" }));
    if (during) fake.during = during;
    fake.#running = fake.runner.run(fake.signal);
    await fake.until(() => fake.reported.length > 0);
    return fake;
  }

  /** Changes the mirror's state and triggers a poll, as the mirror's DRBD handler does. */
  async see(changed: Partial<CopyLook>): Promise<void> {
    this.seen = { ...this.seen, ...changed };
    await Deno.writeTextFile(join(this.directory, "news"), "");
  }

  async ask(id: string): Promise<void> {
    await Deno.writeTextFile(join(this.directory, `asked.${id}`), "");
  }

  async until(condition: () => boolean): Promise<void> {
    const describeFailure = () => `heard: ${JSON.stringify(this.reported)}`;
    await until(`${condition}`, condition, { withinMs: 120_000, describeFailure });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
    await Deno.remove(this.directory, { recursive: true });
  }
}

Deno.test("replica: the initial state and each change are reported once", async () => {
  await using mirror = await FakeMirror.start();
  assert.deepEqual(mirror.reported, [{ volume: "vol1", state: "up-to-date", together: ["server2"] }]);
  await mirror.see({ state: "outdated", together: [] });
  await mirror.until(() => mirror.reported.length === 2);
  assert.deepEqual(mirror.reported[1], { volume: "vol1", state: "outdated", together: [] });
  assert.deepEqual(mirror.calls, ["bringUp"]);
});

Deno.test("replica: a resynchronization is reported", async () => {
  await using mirror = await FakeMirror.start();
  await mirror.see({ resynced: true });
  await mirror.until(() => mirror.reported.length === 2);
  assert.equal(mirror.reported[1]!.resynced, true);
});

Deno.test("replica: the failure of an idle disk is reported as such", async () => {
  await using mirror = await FakeMirror.start();
  await mirror.see({ state: "diskless", together: [], failedIdle: true });
  await mirror.until(() => mirror.reported.length >= 2);
  assert.deepEqual(mirror.reported[1], { volume: "vol1", state: "diskless", together: ["server2"], failedIdle: true });
});

for (const frozen of [false, true]) {
  Deno.test(`replica: a disk failure names the replicas that were in sync, once${frozen ? ", with held writes" : ""}`, async () => {
    await using mirror = await FakeMirror.start();
    await mirror.see({ state: "diskless", together: [], frozen });
    await mirror.until(() => mirror.reported.length >= 2);
    await mirror.see({});
    await mirror.until(() => mirror.reported.length === 3);
    assert.deepEqual(
      mirror.reported.slice(1).map(({ state, together }) => [state, together]),
      [["diskless", ["server2"]], ["diskless", []]],
    );
  });
}

for (
  const [what, between, together] of [
    ["a failed poll", undefined, ["server2"]],
    ["a disconnect", { together: [] }, []],
    ["a restart of the mirror", { state: "unknown", together: [] }, []],
  ] as const
) {
  Deno.test(`replica: a missing disk after ${what} names ${together[0] ?? "no replica"}`, async () => {
    await using mirror = await FakeMirror.start();
    if (!between) mirror.during = () => Promise.reject(new Error("too busy"));
    await mirror.see(between ?? {});
    await mirror.until(() => mirror.reported.length === 2);
    const failure = mirror.see({ state: "diskless", together: [] });
    mirror.during = () => Promise.resolve();
    await failure;
    await mirror.until(() => mirror.reported.length >= 3);
    assert.deepEqual(mirror.reported[2], { volume: "vol1", state: "diskless", together });
  });
}

Deno.test("replica: the mirror is brought up as soon as self-fencing has stopped its group", async () => {
  await using mirror = await FakeMirror.start();
  await mirror.until(() => mirror.calls.length === 1);
  await sleep(0);
  mirror.runner.selfFenced();
  await sleep(0);
  assert.deepEqual(mirror.calls, ["bringUp", "bringUp"]);
});

Deno.test("replica: a poll that began before the mirror held back writes is discarded", async () => {
  await using mirror = await FakeMirror.start();
  await mirror.see({ together: [] });
  await mirror.until(() => mirror.reported.length === 2);
  // The next poll sees both replicas, but the other one is lost before that poll finishes.
  mirror.during = async () => {
    mirror.during = () => Promise.resolve();
    mirror.seen = { ...mirror.seen, together: [], frozen: true };
    await mirror.ask("one");
  };
  await mirror.see({ together: ["server2"] });
  await mirror.until(() => mirror.reported.length === 3);
  const { lostAt: since, ...seen } = mirror.reported[2]!;
  assert.ok(since && dataRecord.safeParse({ epoch: 1, generation: 1, current: {}, since }).success, since);
  assert.deepEqual(seen, { volume: "vol1", state: "up-to-date", together: [], held: 1 });
});

Deno.test("replica: a command resumes writes only for the replica loss that it names", async () => {
  await using mirror = await FakeMirror.start();
  await mirror.see({ together: [], frozen: true });
  await mirror.until(() => mirror.reported.at(-1)?.held === 1);
  await mirror.ask("later");
  await mirror.until(() => mirror.reported.at(-1)?.held === 2);
  await mirror.runner.resumeWrites(1, mirror.signal);
  assert.ok(!mirror.calls.includes("resumeWrites"));
  // The handler exits without having seen the answer, so the agent resumes the mirror directly.
  const resumed = mirror.runner.resumeWrites(2, mirror.signal);
  await Deno.remove(join(mirror.directory, "asked.later"));
  await resumed;
  assert.deepEqual(mirror.calls, ["bringUp", "resumeWrites"]);
  assert.equal(mirror.reported.at(-1)?.held, undefined);
});

Deno.test("replica: a replica that could not be marked as outdated is reported to the engine again", async () => {
  await using mirror = await FakeMirror.start();
  const alone = { volume: "vol1", state: "up-to-date", together: [] } as const;
  await mirror.see({ together: [] });
  await mirror.until(() => mirror.reported.length === 2);
  await mirror.runner.outdate(mirror.signal);
  await mirror.see({});
  await mirror.until(() => mirror.reported.length === 3);
  assert.deepEqual(mirror.reported[2], alone);
  mirror.outdated = { state: "outdated" };
  await mirror.runner.outdate(mirror.signal);
  assert.deepEqual(mirror.reported.slice(3), [{ ...alone, state: "outdated" }]);
});

Deno.test("replica: no poll runs while writes are resumed, so a loss at that moment counts as a new one", async () => {
  await using mirror = await FakeMirror.start();
  await mirror.see({ together: [], frozen: true });
  await mirror.until(() => mirror.reported.at(-1)?.held === 1);
  let polls = 0;
  mirror.whileResuming = async () => {
    mirror.during = () => Promise.resolve(void polls++);
    await mirror.see({});
    // Long enough for a poll that wrongly does not wait.
    await sleep(200);
    assert.equal(polls, 0);
  };
  await mirror.runner.resumeWrites(1, mirror.signal);
  assert.ok(polls > 0);
  assert.equal(mirror.reported.at(-1)?.held, undefined);
});

Deno.test("replica: the poll after a command finishes before another one begins", async () => {
  await using mirror = await FakeMirror.start();
  await mirror.see({ together: [], frozen: true });
  await mirror.until(() => mirror.reported.at(-1)?.held === 1);
  let activePolls = 0;
  mirror.whileResuming = () => mirror.see({});
  mirror.during = async () => {
    assert.equal(++activePolls, 1);
    await sleep(100);
    activePolls--;
  };
  await mirror.runner.resumeWrites(1, mirror.signal);
});

Deno.test("replica: a failed first poll reports no unnamed replica, which other servers could not parse", async () => {
  let polls = 0;
  await using mirror = await FakeMirror.start(() =>
    polls++ === 0 ? Promise.reject(new Error("too busy")) : Promise.resolve()
  );
  assert.equal(mirror.reported[0].volume, "vol1");
});
