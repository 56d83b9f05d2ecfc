import assert from "node:assert/strict";
import { SystemClock } from "../../../core/agent/clock.ts";
import { TieBreakers } from "../../../core/agent/votes/tie_breakers.ts";
import { info, type Reason, warning } from "../../../core/cluster/reasons.ts";
import type { QuorumConfig } from "../../../core/config/config.ts";
import { normal } from "../../../core/plugin/verdict.ts";
import { contextsOn, FakeOs, tieBreaker } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";

interface Answer {
  startedMs: number;
  reached: boolean;
  message: string;
}

interface Asked {
  answers: Answer[];
  states: TieBreakers["states"];
  notes: Reason[];
}

async function ask(
  tieBreakers: QuorumConfig[],
  work: (runner: Asked) => Promise<void>,
  tieBreaker: "any" | "all" = "any",
) {
  const contexts = contextsOn(new FakeOs());
  const answers: Answer[] = [];
  const notes: Reason[] = [];
  const runner = new TieBreakers({ quorum: tieBreakers, tieBreaker }, contexts, {
    answer: (startedMs, reached, message) => void answers.push({ startedMs, reached, message }),
    record: (reasons) => void notes.push(...reasons),
  });
  runner.start();
  try {
    await work({ answers, states: runner.states, notes });
  } finally {
    await runner.close();
    contexts.close();
  }
  const count = answers.length;
  await sleep(30);
  assert.equal(answers.length, count, "nothing is reported after the end");
}

const reached = () => Promise.resolve(normal("answers"));
const silent = () => Promise.resolve({ status: "error", message: "is silent" } as const);

timerTest(
  "any: one responding tie-breaker is enough, and the silence of another is not reported",
  () =>
    ask([tieBreaker("nat", silent), tieBreaker("endpoint", reached)], async ({ answers, states }) => {
      await until("answers", () => answers.length >= 5);
      assert.ok(answers.every((answer) => answer.reached));
      assert.deepEqual(states.map((state) => [state.name, state.reached]), [["nat", false], ["endpoint", true]]);
    }),
);

timerTest(
  "only a normal verdict gives the vote: a warning, an unknown and an error do not",
  async () => {
    for (const status of ["warning", "unknown", "error"] as const) {
      const doubtful = () => Promise.resolve({ status, code: 6, message: "half of it answers" });
      await ask([tieBreaker("nat", doubtful)], async ({ answers, states }) => {
        await until("answers", () => answers.length >= 2);
        assert.ok(answers.every((answer) => !answer.reached), status);
        assert.equal(states[0]!.reached, false);
        assert.match(answers[0]!.message, status === "error" ? /\(6 : half/ : /\(106 : half/);
      });
    }
  },
);

timerTest("a tie-breaker that responds at once is probed again at its interval, not sooner", () => {
  const intervalMs = 40;
  return ask([{ ...tieBreaker("nat", reached), intervalMs }], async ({ answers }) => {
    await until("answers", () => answers.length >= 4);
    const tookMs = answers[3]!.startedMs - answers[0]!.startedMs;
    // Each of the three timers may fire a millisecond early.
    assert.ok(tookMs >= 3 * intervalMs - 3, `four questions within ${tookMs} ms`);
  });
});

timerTest(
  "responses are timed on the engine's clock, which stays monotonic when the system's goes back",
  async () => {
    let backMs = 0;
    // A clock that differs from `performance.now()`, as it does after that has gone back once.
    const clock = new SystemClock(() => performance.now() + 1_000_000 - backMs, { nowMs: () => NaN, noiseMs: 0 });
    const contexts = contextsOn(new FakeOs());
    const agesMs: number[] = [];
    const runner = new TieBreakers({ quorum: [tieBreaker("nat", reached)], tieBreaker: "any" }, contexts, {
      answer: (startedMs) => void agesMs.push(clock.nowMs() - startedMs),
      record: () => {},
    }, () => clock.nowMs());
    runner.start();
    try {
      await until("answers", () => agesMs.length >= 2);
      backMs = 60_000;
      const count = agesMs.length;
      await until("more answers", () => agesMs.length >= count + 3);
      assert.ok(agesMs.every((ms) => ms >= 0 && ms < 10_000), `ages in ms: ${agesMs.join(", ")}`);
    } finally {
      await runner.close();
      contexts.close();
    }
  },
);

timerTest(
  "when all are silent, that is reported with the last one's message",
  () =>
    ask([tieBreaker("nat", silent), tieBreaker("endpoint", silent)], async ({ answers }) => {
      await until("answers", () => answers.length >= 3);
      assert.ok(answers.every((answer) => !answer.reached));
      assert.match(answers[0]!.message, /^endpoint: is silent$/);
    }),
);

timerTest("all: one silent tie-breaker loses the vote and is named; the vote returns when all respond", async () => {
  let answers = true;
  const flaky = tieBreaker("endpoint", () => answers ? reached() : silent());
  await ask([tieBreaker("nat", reached), flaky], async ({ answers: reported, states }) => {
    await until("all answer", () => reported.at(-1)?.reached === true);
    assert.equal(reported.at(-1)?.message, "nat: answers; endpoint: answers");
    answers = false;
    await until("one is lost", () => reported.at(-1)?.reached === false);
    assert.equal(reported.at(-1)?.message, "endpoint: is silent");
    assert.deepEqual(states.map((state) => state.reached), [true, false]);
    const count = reported.length;
    await until("more questions", () => reported.length >= count + 5);
    assert.ok(reported.slice(count).every((answer) => !answer.reached));
    answers = true;
    await until("it is found", () => reported.at(-1)?.reached === true);
  }, "all");
});

timerTest("several tie-breakers: each one's change is journaled, even before it matters", async () => {
  let answers = true;
  const flaky = tieBreaker("nat", () => answers ? reached() : silent());
  await ask([flaky, tieBreaker("endpoint", reached)], async ({ answers: reported, notes }) => {
    await until("both are reached", () => notes.length === 2);
    answers = false;
    await until("one is lost", () => notes.length === 3);
    await sleep(80);
    const failure = { message: "is silent" };
    assert.deepEqual(notes[2], warning({ kind: "tie-breaker-lost", name: "nat", failure }));
    assert.equal(notes.length, 3, "once for a change, not for each question");
    assert.ok(reported.every((answer) => answer.reached), "together they are reached all the time");
    answers = true;
    await until("it is found", () => notes.length === 4);
    assert.deepEqual(notes[3], info({ kind: "tie-breaker-reached", name: "nat", again: true, message: "answers" }));
  });
});

timerTest(
  "changes of a single tie-breaker are journaled only by the engine",
  () =>
    ask([tieBreaker("nat", silent)], async ({ answers, notes }) => {
      await until("answers", () => answers.length >= 3);
      assert.deepEqual(notes, []);
    }),
);

timerTest("a tie-breaker that is lost and found is reported as it changes", async () => {
  let answers = true;
  await ask([tieBreaker("nat", () => answers ? reached() : silent())], async ({ answers: reported }) => {
    await until("reached", () => reported.at(-1)?.reached === true);
    answers = false;
    await until("lost", () => reported.at(-1)?.reached === false);
    answers = true;
    await until("found", () => reported.at(-1)?.reached === true);
  });
});

timerTest("a vote counts from when the probe began, not from when the response came", () => {
  const begun: number[] = [];
  const slow = tieBreaker("nat", async () => {
    begun.push(performance.now());
    await sleep(40);
    return normal("answers");
  }, { intervalMs: 10, timeoutMs: 1_000 });
  return ask([slow], async ({ answers }) => {
    await until("answers", () => answers.length >= 2);
    for (const [index, { startedMs }] of answers.entries()) assert.ok(startedMs <= begun[index]!);
  });
});

timerTest("a timeout, an exception and an invalid verdict count as silence", async () => {
  const bad: QuorumConfig["plugin"]["probe"][] = [
    () => new Promise(() => {}),
    () => Promise.reject(new Error("oh no")),
    () => {
      throw new Error("at once");
    },
    () => Promise.resolve(undefined as never),
    () => Promise.resolve({ status: "unknown", message: "" }),
  ];
  for (const probe of bad) {
    await ask([tieBreaker("nat", probe)], async ({ answers }) => {
      await until("an answer", () => answers.length >= 1);
      assert.equal(answers[0]!.reached, false);
    });
  }
});

timerTest(
  "without tie-breakers nothing is reported",
  () => ask([], ({ answers }) => Promise.resolve(assert.deepEqual(answers, []))),
);

timerTest("new tie-breakers are probed alongside the current ones until they respond, then replace them", async () => {
  const contexts = contextsOn(new FakeOs());
  const seen: string[] = [];
  const named = (message: string) => () => Promise.resolve(normal(message));
  const runner = new TieBreakers({ quorum: [tieBreaker("old", named("old"))], tieBreaker: "any" }, contexts, {
    answer: (_startedMs, _reached, message) => void seen.push(message),
    record: () => {},
  });
  runner.start();
  try {
    await until("the first answers", () => seen.length >= 2);
    const next = { quorum: [tieBreaker("new", named("new"))], tieBreaker: "any" as const };
    const others = await runner.stage(next, new AbortController().signal);
    assert.ok(seen.every((message) => /old/.test(message)), seen.join());
    others.commit();
    assert.match(seen.at(-1)!, /new/);
    assert.deepEqual(runner.states.map(({ name }) => name), ["new"]);
    const count = seen.length;
    await until("more answers", () => seen.length >= count + 3);
    assert.ok(seen.slice(count).every((message) => /new/.test(message)), seen.join());
  } finally {
    await runner.close();
    contexts.close();
  }
});

timerTest("new tie-breakers that don't respond replace nothing, and the reason is reported", async () => {
  const contexts = contextsOn(new FakeOs());
  const seen: boolean[] = [];
  const runner = new TieBreakers({ quorum: [tieBreaker("old", reached)], tieBreaker: "any" }, contexts, {
    answer: (_startedMs, reached) => void seen.push(reached),
    record: () => {},
  });
  runner.start();
  try {
    const next = { quorum: [tieBreaker("new", silent)], tieBreaker: "any" as const };
    await assert.rejects(
      runner.stage(next, new AbortController().signal, 100),
      /server1 .*new tie-breakers \(.*is silent.*\)/,
    );
    const count = seen.length;
    await until("the old one is still asked", () => seen.length >= count + 2);
    assert.ok(seen.every((one) => one));
    assert.deepEqual(runner.states.map(({ name }) => name), ["old"]);
  } finally {
    await runner.close();
    contexts.close();
  }
});

timerTest("the last probe of new tie-breakers has finished when their failure is reported", async () => {
  const contexts = contextsOn(new FakeOs());
  let [begun, over] = [0, 0];
  const slow: Parameters<typeof tieBreaker>[1] = ({ signal }) => {
    begun++;
    return new Promise((_, reject) =>
      signal.addEventListener("abort", async () => {
        await sleep(50);
        over++;
        reject(signal.reason);
      })
    );
  };
  const asked = new TieBreakers({ quorum: [tieBreaker("old", reached)], tieBreaker: "any" }, contexts, {
    answer: () => {},
    record: () => {},
  });
  asked.start();
  try {
    const next = { quorum: [{ ...tieBreaker("new", slow), timeoutMs: 60_000 }], tieBreaker: "any" as const };
    await assert.rejects(
      asked.stage(next, new AbortController().signal, 50),
      /server1 .*new tie-breakers/,
    );
    assert.deepEqual([begun, over], [1, 1]);
  } finally {
    await asked.close();
    contexts.close();
  }
});

timerTest(
  "closing waits for the probe in flight, even of tie-breakers that have been replaced",
  async () => {
    const contexts = contextsOn(new FakeOs());
    const over: string[] = [];
    let running = 0;
    const slow = (name: string, first: () => boolean) =>
      tieBreaker(name, ({ signal }) => {
        if (first()) return reached();
        running++;
        return new Promise((_, reject) =>
          signal.addEventListener("abort", async () => {
            await sleep(50);
            over.push(name);
            reject(signal.reason);
          })
        );
      }, { timeoutMs: 60_000 });
    let probes = 0;
    const tieBreakers = new TieBreakers({ quorum: [slow("old", () => false)], tieBreaker: "any" }, contexts, {
      answer: () => {},
      record: () => {},
    });
    tieBreakers.start();
    await until("the old one is asked", () => running === 1);
    const next = { quorum: [slow("new", () => probes++ === 0)], tieBreaker: "any" as const };
    const others = await tieBreakers.stage(next, new AbortController().signal);
    await until("the new one is asked again", () => running === 2);
    others.commit();
    await tieBreakers.close();
    contexts.close();
    assert.deepEqual(over.sort(), ["new", "old"]);
  },
);
