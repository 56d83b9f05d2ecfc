/** Tests notifications across a restart of the agent: the next notifier continues from the stored state. */
import assert from "node:assert/strict";
import { withLogQuote } from "../../../core/base/log_quote.ts";
import { notificationWaitMs } from "../../../core/agent/exit.ts";
import type { JournalLine } from "../../../core/agent/journal.ts";
import type { Notification } from "../../../core/features/notify/alert.ts";
import { SavedStateStore } from "../../../core/features/notify/saved_state.ts";
import { Notifier } from "../../../core/features/notify/notifier.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";
import { healthy } from "../problems/healthy.ts";
import { receiverConfig } from "./alerts.ts";

/** One server with its disk and its receiver. No other server answers. */
class Server implements AsyncDisposable {
  readonly seen = healthy();
  readonly delivered: string[] = [];
  readonly texts: string[] = [];
  works = true;
  disk: string | null = null;
  notifier!: Notifier;
  #stop = new AbortController();
  readonly #work: Promise<unknown>[] = [];

  async start(): Promise<void> {
    await this[Symbol.asyncDispose]();
    this.#stop = new AbortController();
    const kept = new SavedStateStore({
      read: () => Promise.resolve(this.disk),
      replace: (text) => Promise.resolve(void (this.disk = text)),
    });
    const send = ({ alerts }: Notification) => {
      if (!this.works) return Promise.reject(new Error("refused"));
      this.texts.push(JSON.stringify(alerts));
      return Promise.resolve(void this.delivered.push(...alerts.map(({ status, kind }) => `${status} ${kind}`)));
    };
    this.notifier = new Notifier(
      {
        server: "server1",
        config: () => ({ cluster: "shop", notify: [receiverConfig({ afterMs: 5_000 })] }),
        view: () => this.seen,
        ask: () => Promise.reject(new Error("no answer")),
        askedToLeave: () => false,
        savedState: await kept.load(),
        save: (memory) => kept.save(memory),
        openSender: () => ({ prepare: () => Promise.resolve(), send }),
        onTrouble() {},
      },
      this.#stop.signal,
      (work) => this.#work.push(work),
    );
    this.#work.push(this.notifier.run());
  }

  line(facts: object): void {
    const line = {
      server: "server1",
      group: "failover1",
      epoch: 2,
      text: "",
      time: new Date().toISOString(),
      ...facts,
    };
    this.notifier.readLine(line as JournalLine);
  }

  monitor(facts: object): void {
    Object.assign(this.seen.view.monitors[0]!, facts);
  }

  /** Ends as if it were killed. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#work);
  }
}

const WON = { kind: "won", cause: "failover", why: { kind: "chosen", before: null } };

timerTest("notifier: the next agent delivers an event, and no later one does again", async () => {
  await using server = new Server();
  await server.start();
  server.works = false;
  server.line(WON);
  server.line({ kind: "online" });
  await sleep(5_000);
  server.works = true;
  for (let restartCount = 0; restartCount < 2; restartCount++) {
    await server.start();
    await sleep(5_000);
    assert.deepEqual(server.delivered, ["event failover"]);
  }
});

timerTest("notifier: a failover is notified even if the next agent completes it", async () => {
  await using server = new Server();
  await server.start();
  server.line(WON);
  await server.start();
  server.line({ ...WON, cause: "start" });
  server.line({ kind: "online" });
  await sleep(5_000);
  assert.deepEqual(server.delivered, ["event failover"]);
});

timerTest(
  "notifier: a problem is not resolved before the next agent has checked, and its end is notified",
  async () => {
    await using server = new Server();
    server.monitor({ status: "error", failures: 1 });
    await server.start();
    await sleep(10_000);
    server.monitor({ status: "offline", failures: 0 });
    await server.start();
    await sleep(120_000);
    assert.deepEqual(server.delivered, ["firing monitor-error"]);
    const { seen } = server.notifier.handleRpc({ name: "ops", ledger: null }, "server2")!;
    assert.deepEqual(seen, ["monitor-error/monitor/tcp1/failover1"], "so no other server tells its end");
    server.monitor({ status: "normal" });
    await sleep(5_000);
    assert.deepEqual(server.delivered, ["firing monitor-error", "resolved monitor-error"]);
  },
);

timerTest("notifier: a final action is notified at once, and by the last server with its new problems", async () => {
  for (const last of [false, true]) {
    await using server = new Server();
    await server.start();
    server.monitor({ status: "error", failures: 1 });
    server.line({ kind: "final-action", action: "stop-group" });
    server.line({ kind: "final-action", action: "shutdown" });
    await sleep(1);
    assert.deepEqual(server.delivered, ["event final-action"]);
    if (last) Object.assign(server.seen.view.servers[1]!, { status: "offline", left: true });
    await server.notifier.flushBeforeExit();
    assert.deepEqual(server.delivered.slice(1), last ? ["firing monitor-error"] : []);
  }
});

timerTest("notifier: a final action that could not be notified is notified after the reboot", async () => {
  await using server = new Server();
  await server.start();
  server.works = false;
  server.line({ kind: "final-action", action: "reboot" });
  await server.notifier.flushBeforeExit();
  server.works = true;
  await server.start();
  await sleep(2_000);
  assert.deepEqual(server.delivered, ["event final-action"]);
});

Deno.test("notifier: stored state of another format or shape is refused with the reason", async () => {
  const recall = (text: string) =>
    new SavedStateStore({ read: () => Promise.resolve(text), replace: () => Promise.resolve() }).load();
  await assert.rejects(recall('{"format":2}'), /version 2\b.*version 1\b/);
  await assert.rejects(recall('{"format":1,"arrivals":[],"receivers":7}'), /the field receivers is invalid/);
});

Deno.test("last notification: it never delays a shutdown that another server may rely on", () => {
  const waitMs = (leftMs: number, ...groups: object[]) =>
    notificationWaitMs(
      groups.map((one) => ({ name: "g", phase: "offline", lost: false, frozen: false, ...one })),
      () => leftMs,
    );
  assert.equal(waitMs(-Infinity, {}, { phase: "online", frozen: true }), 5_000);
  assert.equal(waitMs(4_000, {}, { phase: "stuck" }), 1_000);
  assert.equal(waitMs(-1, {}, { phase: "stuck" }), 0);
  for (const group of [{ phase: "stuck", lost: true }, { phase: "emergency-stop" }, { phase: "sweeping" }]) {
    assert.equal(waitMs(4_000, {}, group), 0);
  }
});

timerTest("notifier: neither an event nor a problem quotes a service's log", async () => {
  await using server = new Server();
  await server.start();
  server.line({ ...WON, text: `(${withLogQuote("db has failed", "“a” private line")})` });
  server.line({ kind: "online" });
  server.monitor({ status: "error", message: withLogQuote("web has failed", "private line").slice(0, -3) });
  await sleep(30_000);
  assert.match(server.texts.join(), /\(db has failed\).*web has failed/);
  assert.doesNotMatch(server.texts.join(), /private/);
});
