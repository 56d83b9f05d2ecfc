import assert from "node:assert/strict";
import { GRACE_MS } from "../../../core/base/deadline.ts";
import * as fc from "fast-check";
import { readRecord, recordText } from "../../../core/agent/votes/witness_record.ts";
import { WitnessRunner } from "../../../core/agent/votes/witness_runner.ts";
import type { Event, WitnessOutcome, WitnessRecord } from "../../../core/cluster/events.ts";
import type { WitnessConfig } from "../../../core/config/config.ts";
import type { WitnessPlugin } from "../../../core/plugin/contract.ts";
import { Fault } from "../../../core/base/fault.ts";
import { contextsOn, FakeOs } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { MAX_COUNT, MAX_PROMISE_MS } from "../../../core/cluster/numbers.ts";
import { timerTest } from "../../unit/fake_clock.ts";
import "../../kit/property_seed.ts";

const RECORD: WitnessRecord = {
  epoch: 3,
  holder: "server1",
  won: true,
  released: false,
  detectionMs: 2_998,
  writer: "w-1",
  write: 7,
};
const TEXT = '{"epoch":3,"holder":"server1","won":true,"released":false,"detectionMs":2998,"writer":"w-1","write":7}';
/** The timeout of one call. */
const TIMEOUT_MS = 100;

interface Bench {
  runner: WitnessRunner;
  answers: Extract<Event, { type: "witness" }>[];
  read(group?: string): void;
  write(expected: string | null, group?: string): void;
  /** The outcome of the next answer. */
  next(): Promise<WitnessOutcome>;
}

async function on(
  plugin: Partial<WitnessPlugin>,
  work: (bench: Bench) => Promise<void>,
  isOverloaded = false,
): Promise<void> {
  const contexts = contextsOn(new FakeOs());
  const config: WitnessConfig = {
    name: "votes",
    type: "fake",
    plugin: {
      kind: "quorum",
      description: "fake",
      vote: "sound",
      options: {},
      read: () => Promise.resolve(null),
      write: () => Promise.resolve({ version: "1" }),
      ...plugin,
    },
    options: new Map([["server1", { bucket: "b" }]]),
    timeoutMs: TIMEOUT_MS,
  };
  const answers: Bench["answers"] = [];
  const rest = [(event) => answers.push(event), undefined, undefined, () => isOverloaded];
  const runner = new WitnessRunner(config, "cluster", ["server1", "server2"], contexts, ...rest);
  let request = 0;
  let taken = 0;
  try {
    await work({
      runner,
      answers,
      read: (group = "g") => runner.submit({ do: "witness-read", group, request: ++request }),
      write: (expected, group = "g") =>
        runner.submit({ do: "witness-write", group, request: ++request, expected, record: RECORD }),
      next: async () => {
        await until("an answer", () => answers.length > taken);
        return answers[taken++]!.outcome;
      },
    });
  } finally {
    await runner.close();
    contexts.close();
  }
}

timerTest("a record is one line of JSON and survives a round trip", async () => {
  assert.equal(recordText(RECORD), TEXT);
  const name = fc.string({ minLength: 1, maxLength: 40 });
  const record = fc.record({
    epoch: fc.integer({ min: 0, max: MAX_COUNT }),
    holder: fc.option(name),
    won: fc.boolean(),
    released: fc.boolean(),
    detectionMs: fc.nat({ max: MAX_PROMISE_MS }),
    writer: name,
    write: fc.integer({ min: 0, max: MAX_COUNT }),
  }, { noNullPrototype: true });
  await fc.assert(fc.property(record, (one) => {
    const text = recordText(one);
    assert.ok(!text.includes("\n"));
    assert.deepEqual(readRecord(text), { record: one });
  }));
});

timerTest(
  "a read requests CLUSTER/GROUP with this server's options, and echoes the request number",
  async () => {
    const asked: unknown[] = [];
    const read: WitnessPlugin["read"] = ({ options, name, group }, key) => {
      asked.push([options, name, group, key]);
      return Promise.resolve({ version: "v1", text: TEXT });
    };
    await on({ read }, async ({ read, next, answers, runner }) => {
      assert.deepEqual(runner.state, {
        name: "votes",
        type: "fake",
        reached: null,
        message: "not checked yet",
        failure: null,
        latencyMs: null,
      });
      read("g1");
      assert.deepEqual(await next(), { kind: "record", version: "v1", record: RECORD });
      assert.deepEqual(asked, [[{ bucket: "b" }, "votes", "g1", "cluster/g1"]]);
      assert.deepEqual([answers[0]!.group, answers[0]!.request], ["g1", 1]);
      assert.deepEqual([runner.state.reached, runner.state.message], [true, "responded"]);
      assert.ok(runner.state.latencyMs! >= 0);
    });
  },
);

timerTest("every kind of call result maps to an outcome", async () => {
  const fault = new Fault(5, "it was denied", { uncertain: true, remedy: "allow it" });
  const failure = { code: 5, message: "it was denied; allow it" };
  const denied: WitnessOutcome = { kind: "unreached", message: "(5 : it was denied; allow it)", failure };
  const ends: [Partial<WitnessPlugin>, "read" | "write", WitnessOutcome][] = [
    [{ read: () => Promise.resolve(null) }, "read", { kind: "none" }],
    [{ write: () => Promise.resolve({ version: "v2" }) }, "write", { kind: "written", version: "v2" }],
    [{ write: () => Promise.resolve("conflict") }, "write", { kind: "conflict" }],
    [{ read: () => Promise.reject(fault) }, "read", denied],
    [{ write: () => Promise.reject(fault) }, "write", denied],
    [
      {
        read: () => {
          throw new Error("no promise");
        },
      },
      "read",
      { kind: "unreached", message: "(99 : no promise)", failure: { code: 99, message: "no promise" } },
    ],
  ];
  for (const [plugin, call, outcome] of ends) {
    await on(plugin, async ({ read, write, next, runner }) => {
      call === "read" ? read() : write("v1");
      assert.deepEqual(await next(), outcome);
      assert.equal(runner.state.reached, outcome.kind !== "unreached");
      if (outcome.kind === "unreached") assert.equal(runner.state.message, outcome.message);
    });
  }
});

timerTest("a write passes the expected version and the record as text", async () => {
  const asked: unknown[] = [];
  const write: WitnessPlugin["write"] = (_, ...parts) => {
    asked.push(parts);
    return Promise.resolve({ version: "v2" });
  };
  await on({ write }, async ({ write, next }) => {
    write(null);
    await next();
    write("v1", "other");
    await next();
    assert.deepEqual(asked, [["cluster/g", null, TEXT], ["cluster/other", "v1", TEXT]]);
  });
});

timerTest("an unparsable record counts as unreached, and is named", async () => {
  const texts = [
    "",
    "no JSON",
    "null",
    "{}",
    TEXT.replace('"epoch":3', '"epoch":-1'),
    TEXT.replace('"epoch":3', '"epoch":3.5'),
    TEXT.replace('"write":7', '"write":"7"'),
    TEXT.replace('"holder":"server1"', '"holder":""'),
    TEXT.replace('"won":true,', ""),
    TEXT.replace("}", ',"lease":1}'),
  ];
  for (const text of texts) {
    await on({ read: () => Promise.resolve({ version: "v", text }) }, async ({ read, next, runner }) => {
      read();
      const outcome = await next();
      assert.ok(outcome.kind === "unreached", text);
      assert.match(outcome.message, /the witness record cluster\/g can't be parsed \(.+\)/);
      assert.equal(runner.state.reached, false);
    });
  }
});

timerTest(
  "a record that a server of another cluster holds is not acted upon; one that it has released is",
  async () => {
    const held = (holder: string | null, released: boolean) => recordText({ ...RECORD, holder, released });
    for (
      const [text, kind] of [[held("east1", false), "unreached"], [held("east1", true), "record"], [
        held("server2", false),
        "record",
      ], [held(null, false), "record"]] as const
    ) {
      await on({ read: () => Promise.resolve({ version: "v", text }) }, async ({ read, next, runner }) => {
        read();
        const outcome = await next();
        assert.equal(outcome.kind, kind, text);
        assert.equal(runner.state.reached, kind === "record");
        if (outcome.kind !== "unreached") return;
        assert.match(
          outcome.message,
          /^\(44 : .*cluster\/g .*east1 .*\)$/,
        );
      });
    }
  },
);

timerTest("an invalid result from a drop-in counts as unreached", async () => {
  for (const nonsense of [undefined, 7, "conflict", {}, { version: "" }, { version: 1, text: TEXT }]) {
    const read = (() => Promise.resolve(nonsense)) as unknown as WitnessPlugin["read"];
    await on({ read }, async ({ read, next }) => {
      read();
      const outcome = await next();
      assert.ok(outcome.kind === "unreached");
      assert.match(outcome.message, /^\(99 : .*"fake" .*\bread .*cluster\/g\b.*`version` and `text`/);
    });
  }
  for (const nonsense of [undefined, null, "ok", {}, { version: 1 }]) {
    const write = (() => Promise.resolve(nonsense)) as unknown as WitnessPlugin["write"];
    await on({ write }, async ({ write, next }) => {
      write("v1");
      const outcome = await next();
      assert.ok(outcome.kind === "unreached");
      assert.match(outcome.message, /^\(99 : .*"fake" .*\bwrite .*cluster\/g\b.*`version`/);
    });
  }
});

timerTest("a call has its deadline, also when it does not honour its signal", async () => {
  const never = Promise.withResolvers<null>();
  const plugins: WitnessPlugin["read"][] = [
    ({ signal }) => new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason))),
    () => never.promise,
  ];
  for (const read of plugins) {
    await on({ read }, async ({ read, next }) => {
      const startedMs = performance.now();
      read();
      const outcome = await next();
      const passedMs = performance.now() - startedMs;
      assert.deepEqual(outcome, {
        kind: "unreached",
        message: `(6 : Timeout occurred: no response within ${TIMEOUT_MS} ms)`,
        failure: { code: 6, symptom: "too-slow", message: `Timeout occurred: no response within ${TIMEOUT_MS} ms` },
      });
      assert.ok(passedMs >= TIMEOUT_MS && passedMs <= TIMEOUT_MS + GRACE_MS + 5, `${passedMs} ms`);
    });
  }
  never.resolve(null);
});

timerTest("an overdue write does not hold back the next call, and its late answer is reported too", async () => {
  const slow = Promise.withResolvers<{ version: string }>();
  await on({ write: () => slow.promise }, async ({ write, read, next, answers }) => {
    write("1");
    read();
    assert.deepEqual([(await next()).kind, (await next()).kind], ["unreached", "none"]);
    slow.resolve({ version: "2" });
    assert.deepEqual(await next(), { kind: "written", version: "2" });
    assert.deepEqual(answers.map(({ request }) => request), [1, 2, 1]);
  });
});

timerTest(
  "one call at a time for each group, in the order of the commands; groups don't wait for each other",
  async () => {
    let inFlight = 0;
    let most = 0;
    const order: string[] = [];
    const gates = new Map([["a", Promise.withResolvers<void>()], ["b", Promise.withResolvers<void>()]]);
    const call = async (group: string, what: string) => {
      if (group === "a") most = Math.max(most, ++inFlight);
      order.push(`${group} ${what}`);
      await gates.get(group)!.promise;
      if (group === "a") inFlight--;
    };
    await on({
      read: async ({ group }) => {
        await call(group!, "read");
        return null;
      },
      write: async ({ group }) => {
        await call(group!, "write");
        return { version: "1" };
      },
    }, async ({ read, write, answers }) => {
      read("a");
      write(null, "a");
      read("b");
      gates.get("b")!.resolve();
      await until("b is answered", () => answers.length === 1);
      assert.deepEqual(answers.map(({ group, request }) => [group, request]), [["b", 3]]);
      gates.get("a")!.resolve();
      await until("a is answered", () => answers.length === 3);
      assert.deepEqual(answers.slice(1).map(({ request, outcome }) => [request, outcome.kind]), [[1, "none"], [
        2,
        "written",
      ]]);
      assert.equal(most, 1);
      assert.deepEqual(order, ["a read", "b read", "a write"]);
    });
  },
);

timerTest("requests that overflow the queue are answered too, each once", async () => {
  const gate = Promise.withResolvers<null>();
  await on({ read: () => gate.promise }, async ({ read, answers }) => {
    for (let question = 0; question < 12; question++) read();
    assert.equal(answers.length, 0, "nothing is answered within the step that asks");
    await until("those that can't wait are answered", () => answers.length === 7);
    assert.ok(
      answers.every(({ outcome }) =>
        outcome.kind === "unreached" && /requests for group g are still waiting/.test(outcome.message)
      ),
    );
    gate.resolve(null);
    await until("all are answered", () => answers.length === 12);
    assert.deepEqual(answers.map(({ request }) => request).sort((a, b) => a - b), [...Array(12)].map((_, n) => n + 1));
  });
});

timerTest("after closing nothing is answered, and no queued call begins", async () => {
  let calls = 0;
  const read: WitnessPlugin["read"] = ({ signal }) => {
    calls++;
    return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  };
  await on({ read }, async ({ read, write, runner, answers }) => {
    read();
    write(null);
    await until("the first is in flight", () => calls === 1);
    await runner.close();
    read();
    await sleep(20);
    assert.deepEqual(answers, []);
    assert.equal(calls, 1);
  });
});

timerTest("closing waits for calls in flight, so none completes afterwards", async () => {
  let [begun, over] = [false, false];
  const read: WitnessPlugin["read"] = ({ signal }) => {
    begun = true;
    return new Promise((_, reject) =>
      signal.addEventListener("abort", async () => {
        await sleep(50);
        over = true;
        reject(signal.reason);
      })
    );
  };
  await on({ read }, async ({ read, runner }) => {
    read();
    await until("it is in flight", () => begun);
    await runner.close();
    assert.ok(over);
  });
});

timerTest("a failed preparation is reported, and calls still work", async () => {
  const prepare = () => Promise.reject(new Fault(5, "no credentials", { remedy: "attach a role" }));
  await on({ prepare }, async ({ runner, read, next }) => {
    assert.deepEqual(await runner.prepare(), {
      name: "votes",
      failure: { code: 5, message: "no credentials; attach a role" },
    });
    read();
    assert.deepEqual(await next(), { kind: "none" });
  });
  await on({ prepare: () => Promise.resolve() }, async ({ runner }) => {
    assert.equal(await runner.prepare(), undefined);
  });
  await on({}, async ({ runner }) => assert.equal(await runner.prepare(), undefined));
});

timerTest("an overloaded server waits twice as long for the witness, and says when its writes are slow", async () => {
  const cases = [[false, 0.8, "written"], [false, 1.5, "unreached"], [true, 0.2, "written"], [
    true,
    1.5,
    "written strained",
  ], [true, 2.5, "unreached strained"]];
  for (const [isOverloaded, limits, expected] of cases) {
    const slowly = () => new Promise((resolve) => setTimeout(resolve, limits * TIMEOUT_MS, { version: "2" }));
    await on({ write: slowly }, async ({ write, next, answers }) => {
      write("1");
      assert.equal(`${(await next()).kind}${answers[0].strained ? " strained" : ""}`, expected);
    }, isOverloaded);
  }
});
