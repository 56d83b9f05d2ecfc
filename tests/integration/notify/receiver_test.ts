/** Several servers notify one receiver: they take turns, retry after a failure, and limit their volume. */
import assert from "node:assert/strict";
import { elapsed } from "../../../core/base/deadline.ts";
import type { ReceiverConfig } from "../../../core/config/receiver.ts";
import type { Notification } from "../../../core/features/notify/alert.ts";
import { Receiver } from "../../../core/features/notify/receiver.ts";
import { sleep, until } from "../../kit/wait.ts";
import { alert, brief, receiverConfig } from "../../unit/notify/alerts.ts";
import { timerTest } from "../../unit/fake_clock.ts";

const times = { pollMs: 5, apartMs: 10, askMs: 200, firstRetryMs: 10, longestRetryMs: 40 };

/** Servers that can reach each other, with some latency. */
class Servers implements AsyncDisposable {
  readonly all = new Map<string, Receiver>();
  readonly attempts: Notification[] = [];
  readonly arrived: Notification[] = [];
  readonly troubles: string[] = [];
  /** Further properties of the senders. */
  sender = {};
  readonly #stops = new Map<string, AbortController>();
  readonly #running: Promise<void>[] = [];

  /** Adds a server. `works` decides whether a delivery attempt succeeds. */
  add(server: string, works: () => boolean | Promise<boolean> = () => true, more: Partial<ReceiverConfig> = {}) {
    const send = async (notification: Notification) => {
      this.attempts.push(notification);
      await sleep(10);
      if (!await works()) throw new Error("refused");
      this.arrived.push(notification);
    };
    const receiver = new Receiver(receiverConfig(more), { prepare: () => Promise.resolve(), send, ...this.sender }, {
      cluster: "shop",
      server,
      askOthers: async (own, signal) => {
        await elapsed(5 * Math.random(), signal);
        if (own) this.all.forEach((one, name) => name !== server && one.mergeLedgers(new Map([[server, own]])));
        const states = [...this.all].filter(([name]) => name !== server).map(([name, one]) =>
          [name, one.state] as const
        );
        await elapsed(5 * Math.random(), signal);
        return new Map(states);
      },
      onTrouble: (thrown) => void (thrown !== null && this.troubles.push(`${server}: ${(thrown as Error).message}`)),
      times,
    });
    this.all.set(server, receiver);
    this.#stops.set(server, new AbortController());
    this.#running.push(receiver.run(this.#stops.get(server)!.signal));
    return receiver;
  }

  remove(server: string): void {
    this.all.delete(server);
    this.#stops.get(server)!.abort();
  }

  delivered(): string[] {
    return this.arrived.flatMap(({ alerts }) => brief(alerts));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stops.forEach((stop) => stop.abort());
    await Promise.all(this.#running);
  }
}

timerTest("receiver: five servers see twenty problems at the same moments, and each problem is sent once", async () => {
  await using servers = new Servers();
  for (const name of "abcde") servers.add(name);
  const expected: string[] = [];
  for (let step = 0; step < 20; step++) {
    await sleep(2);
    servers.all.forEach((one) => one.observe([alert(`g${step}`)]));
    expected.push(`firing g${step}`, ...(step === 0 ? [] : [`resolved g${step - 1}`]));
    await until("it is reported", () => servers.delivered().length >= expected.length);
  }
  await sleep(100);
  assert.deepEqual(servers.delivered(), expected);
});

timerTest("receiver: another server sends what one can't, whether that one fails or hangs", async () => {
  await using servers = new Servers();
  const fails = servers.add("a", () => false);
  const hangs = servers.add("b", () => new Promise(() => {}), { timeoutMs: 50 });
  for (const one of [fails, hangs]) one.observe([alert("g")]);
  await until("both have tried", () => servers.troubles.length === 2);
  servers.add("c").observe([alert("g")]);
  await until("it is reported", () => servers.delivered().length > 0);
  assert.deepEqual(servers.troubles.toSorted(), ["a: refused", "b: no response within 50 ms"]);
  assert.equal(servers.arrived[0]!.server, "c");
});

timerTest(
  "receiver: attempts keep their id, and a receiver that is back gets the present state and the events",
  async () => {
    await using servers = new Servers();
    let works = false;
    const one = servers.add("a", () => works);
    one.observe([alert("g")]);
    one.add(alert("e", { status: "event", severity: "warning" }));
    await until("it tries again", () => servers.attempts.length >= 3);
    assert.equal(new Set(servers.attempts.map(({ id }) => id)).size, 1);
    one.observe([alert("h")]);
    await until("it has other news", () => servers.attempts.at(-1)!.id !== servers.attempts[0]!.id);
    works = true;
    await until("it is reported", () => servers.delivered().length > 0);
    assert.deepEqual([servers.delivered(), servers.troubles], [["firing h", "event e"], ["a: refused"]]);
  },
);

timerTest(
  "receiver: a problem of one server stays open while that server is present, and ends when it is gone",
  async () => {
    await using servers = new Servers();
    const [one] = [servers.add("a"), servers.add("b")];
    one.observe([alert("g")]);
    await until("the other one knows", () => servers.all.get("b")!.state.entries.length === 1);
    await sleep(4 * times.askMs);
    assert.deepEqual(servers.delivered(), ["firing g"]);
    servers.remove("a");
    await until("its end is reported", () => servers.delivered().length === 2);
    assert.deepEqual([servers.delivered()[1], servers.arrived[1]!.server], ["resolved g", "b"]);
  },
);

timerTest("receiver: 120 problems at once are three notifications", async () => {
  await using servers = new Servers();
  servers.add("a").observe(Array.from({ length: 120 }, (_, number) => alert(`g${number}`)));
  await until("all are notified", () => servers.delivered().length === 120);
  assert.deepEqual(servers.arrived.map(({ alerts }) => alerts.length), [50, 50, 20]);
});

timerTest(
  "receiver: one that expires alerts gets a problem repeatedly until it ends, and each attempt has its own timestamp",
  async () => {
    await using servers = new Servers();
    servers.sender = { repeatMs: 300 };
    let refusals = 2;
    const receiver = servers.add("a", () => refusals-- <= 0);
    receiver.observe([alert("g")]);
    await until("it is repeated", () => servers.delivered().length >= 3);
    assert.equal(new Set(servers.attempts.map(({ time }) => time)).size, servers.attempts.length);
    receiver.observe([]);
    await until("it ends", () => servers.delivered().includes("resolved g"));
    await sleep(1_000);
    assert.equal(servers.delivered().at(-1), "resolved g");
  },
);
