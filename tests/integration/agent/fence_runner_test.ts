import assert from "node:assert/strict";
import { type FenceAnswer, FenceRunner } from "../../../core/agent/power/fence_runner.ts";
import { error as failure, info, type Reason, warning } from "../../../core/cluster/reasons.ts";
import type { FenceConfig } from "../../../core/config/config.ts";
import type { FenceContext, FencePlugin } from "../../../core/plugin/contract.ts";
import { Fault } from "../../../core/base/fault.ts";
import { normal } from "../../../core/plugin/verdict.ts";
import { contextsOn, FakeOs } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

interface World {
  fences: FenceRunner;
  answers: FenceAnswer[];
  reasons: Reason[];
}

function fence(plugin: Partial<FencePlugin>, more: Partial<FenceConfig> = {}): FenceConfig {
  return {
    type: "fake",
    plugin: {
      kind: "fence",
      description: "fake",
      options: {},
      ready: () => Promise.resolve(normal("would do")),
      stop: () => Promise.resolve("it is off"),
      ...plugin,
    },
    options: new Map([["server1", { instance: "i-1" }], ["server2", { instance: "i-2" }]]),
    timeoutMs: 1_000,
    intervalMs: 20,
    wait: "auto",
    ...more,
  };
}

async function withFences(
  config: FenceConfig | undefined,
  work: (world: World) => Promise<void>,
  noPower = false,
): Promise<void> {
  const contexts = contextsOn(new FakeOs());
  const answers: FenceAnswer[] = [];
  const reasons: Reason[] = [];
  const fences = new FenceRunner(config, ["server2", "server3"], contexts, {
    fenced: (answer) => void answers.push(answer),
    record: (more) => void reasons.push(...more),
  }, noPower);
  try {
    await work({ fences, answers, reasons });
  } finally {
    await fences.close();
    contexts.close();
  }
  const counts = [answers.length, reasons.length];
  await sleep(40);
  assert.deepEqual([answers.length, reasons.length], counts, "nothing is told after the end");
}

timerTest(
  "fences: each attempt gets one answer with its number, and the plugin gets the options of both servers",
  async () => {
    const seen: FenceContext[] = [];
    const config = fence({
      stop: (context) => {
        seen.push(context);
        return Promise.resolve("i-2 is stopped");
      },
    });
    await withFences(config, async ({ fences, answers }) => {
      await fences.fenceServer("server2", 7);
      assert.deepEqual(answers, [{ server: "server2", request: 7, stopped: true, message: "i-2 is stopped" }]);
      const [{ server, target, options, targetOptions }] = seen as [FenceContext];
      assert.deepEqual([server, target, options, targetOptions], [
        "server1",
        "server2",
        { instance: "i-1" },
        { instance: "i-2" },
      ]);
    });
  },
);

timerTest("fences: a fault is a negative answer, with its code and remedy", () =>
  withFences(
    fence({ stop: () => Promise.reject(new Fault(5, "not allowed", { remedy: "allow it" })) }),
    async ({ fences, answers }) => {
      await fences.fenceServer("server2", 1);
      assert.deepEqual(answers, [
        { server: "server2", request: 1, stopped: false, message: "not allowed; allow it", code: 5 },
      ]);
    },
  ));

timerTest("fences: with --no-power no request stops a server; the fence is still checked", () => {
  const config = fence({ stop: () => assert.fail("it was stopped") });
  return withFences(config, async ({ fences, answers, reasons }) => {
    fences.start();
    await fences.fenceServer("server2", 1);
    assert.equal(answers[0]?.stopped, false);
    assert.match(answers[0].message, /server2 .*--no-power/);
    await until("it was checked", () => reasons.some(({ code }) => code === "fence-ready"));
  }, true);
});

timerTest("fences: a success without evidence is not a confirmation", async () => {
  for (const bad of [undefined, "", true, {}]) {
    await withFences(fence({ stop: () => Promise.resolve(bad as string) }), async ({ fences, answers }) => {
      await fences.fenceServer("server2", 1);
      assert.equal(answers[0]?.stopped, false);
      assert.match(answers[0]!.message, /returned no evidence that server2 is off/);
    });
  }
  const throwing = fence({
    stop: () => {
      throw new Error("at once");
    },
  });
  await withFences(throwing, async ({ fences, answers }) => {
    await fences.fenceServer("server2", 1);
    assert.deepEqual([answers[0]?.stopped, answers[0]?.message], [false, "at once"]);
  });
});

timerTest(
  "fences: an attempt fails at its deadline, even if it ignores its signal and succeeds later",
  async () => {
    const late = Promise.withResolvers<string>();
    await withFences(fence({ stop: () => late.promise }, { timeoutMs: 60 }), async ({ fences, answers }) => {
      await fences.fenceServer("server2", 3);
      assert.deepEqual([answers.length, answers[0]?.stopped, answers[0]?.code], [1, false, 6]);
      late.resolve("too late");
      await sleep(10);
      assert.equal(answers.length, 1);
    });
  },
);

timerTest("fences: attempts on one server run in sequence, and on two servers concurrently", async () => {
  let running = 0;
  let most = 0;
  const ran: string[] = [];
  const config = fence({
    stop: async ({ target }) => {
      most = Math.max(most, ++running);
      ran.push(target);
      await sleep(20);
      running -= 1;
      return "it is off";
    },
  });
  await withFences(config, async ({ fences, answers }) => {
    await Promise.all([
      fences.fenceServer("server2", 1),
      fences.fenceServer("server2", 2),
      fences.fenceServer("server2", 3),
    ]);
    assert.deepEqual([most, answers.map(({ request }) => request)], [1, [1, 2, 3]]);
    await Promise.all([fences.fenceServer("server2", 4), fences.fenceServer("server3", 5)]);
    assert.equal(most, 2);
    assert.deepEqual(ran.slice(3).sort(), ["server2", "server3"]);
  });
});

timerTest("fences: excess attempts are refused instead of queued", async () => {
  const gate = Promise.withResolvers<string>();
  let begun = 0;
  const stop = () => {
    begun += 1;
    return gate.promise;
  };
  await withFences(fence({ stop }), async ({ fences, answers }) => {
    const all = Array.from({ length: 19 }, (_, request) => fences.fenceServer("server2", request));
    await until("the surplus is refused", () => answers.length >= 14);
    assert.ok(answers.every(({ stopped }) => !stopped));
    // The refused attempts have neither freed a slot nor let an attempt run concurrently with the first.
    all.push(fences.fenceServer("server2", 19));
    assert.equal(answers.length, 15);
    assert.equal(begun, 1);
    gate.resolve("it is off");
    await Promise.all(all);
    assert.deepEqual(
      answers.map(({ request }) => request).sort((a, b) => a - b),
      Array.from({ length: 20 }, (_, n) => n),
    );
  });
});

timerTest(
  "fences: an unknown server, the server itself and a missing fence get a negative answer",
  async (_clock, t) => {
    await withFences(fence({}), async ({ fences, answers }) => {
      await fences.fenceServer("server1", 1);
      await fences.fenceServer("nobody", 2);
      assert.deepEqual(answers.map(({ stopped }) => stopped), [false, false]);
      await wording(t, answers[0]!.message);
    });
    await withFences(undefined, async ({ fences, answers }) => {
      fences.start();
      assert.equal(fences.state, null);
      await fences.fenceServer("server2", 1);
      assert.equal(answers[0]?.stopped, false);
      await wording(t, answers[0].message);
    });
  },
);

timerTest("fences: closing the runner aborts an attempt, and answers it", () =>
  withFences(
    fence({ stop: ({ signal }) => new Promise((_, reject) => signal.onabort = () => reject(signal.reason)) }),
    async ({ fences, answers }) => {
      const attempt = fences.fenceServer("server2", 1);
      await until("it runs", () => fences.state!.targets[0]!.stopping);
      const startedMs = performance.now();
      await fences.close();
      await attempt;
      assert.equal(performance.now(), startedMs);
      assert.deepEqual(answers.map(({ stopped }) => stopped), [false]);
    },
  ));

timerTest(
  "fences: readiness is checked periodically and reported when it changes, without stopping anything",
  async () => {
    let allowed = true;
    let stops = 0;
    const prepared: string[] = [];
    const config = fence({
      prepare: ({ server }) => Promise.resolve(void prepared.push(server)),
      ready: ({ target }) => {
        if (target === "server3") return Promise.reject(new Fault(6, "no answer", { uncertain: true }));
        if (!allowed) return Promise.reject(new Fault(5, "not allowed", { remedy: "allow it" }));
        return Promise.resolve(normal("would do"));
      },
      stop: () => Promise.resolve(String(++stops)),
    });
    await withFences(config, async ({ fences, reasons }) => {
      assert.deepEqual(fences.state!.targets.map(({ ready, checkedAt }) => [ready, checkedAt]), [
        [null, null],
        [null, null],
      ]);
      fences.start();
      const readiness = () => fences.state!.targets.map(({ ready, code }) => [ready, code]);
      await until("both were checked", () => readiness().every(([ready]) => ready !== null));
      assert.deepEqual(readiness(), [["normal", null], ["unknown", 106]]);
      allowed = false;
      await until("it is noticed", () => readiness()[0]![0] === "error");
      const unready = { kind: "fence-unready", fence: "fake" } as const;
      assert.equal(fences.state!.targets[0]!.message, "not allowed; allow it");
      await sleep(80);
      assert.deepEqual(reasons, [
        info({ kind: "fence-ready", fence: "fake", peer: "server2", found: { message: "would do" } }),
        warning({ ...unready, peer: "server3", status: "unknown", found: { code: 106, message: "no answer" } }),
        failure({ ...unready, peer: "server2", status: "error", found: { code: 5, message: "not allowed; allow it" } }),
      ]);
      allowed = true;
      await until("that too", () => readiness()[0]![0] === "normal");
    });
    assert.deepEqual([stops, prepared], [0, ["server1"]]);
  },
);

timerTest(
  "fences: a readiness check that hangs or gives no verdict, or a failed preparation, yields unknown and is not fatal",
  async () => {
    const bad: FencePlugin["ready"][] = [() => new Promise(() => {}), () => Promise.resolve(undefined as never)];
    for (const ready of bad) {
      const config = fence({ ready, prepare: () => Promise.reject(new Error("no way")) }, { timeoutMs: 30 });
      await withFences(config, async ({ fences }) => {
        fences.start();
        await until("checked", () => fences.state!.targets.every((target) => target.ready === "unknown"));
      });
    }
  },
);
