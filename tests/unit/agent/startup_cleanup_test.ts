import assert from "node:assert/strict";
import { GroupOrders } from "../../../core/agent/groups/group_orders.ts";
import { hasBooted } from "../../../core/agent/groups/group_startup.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { recording, withOrders } from "./group_orders_bench.ts";
import { contextsOn, FakeOs, group, resource } from "./helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import script from "../../../plugins/script/resource.ts";

Deno.test("startup cleanup stops everything, addresses first, and reports what is left", async () => {
  const calls: string[] = [];
  const resources = recording(calls, ["ip", "disk", "app"]);
  await withOrders(resources, async ({ orders }) => {
    assert.equal(await orders.startupCleanup(new AbortController().signal), undefined);
    assert.deepEqual(calls, ["down ip sweep", "down app sweep", "down disk sweep"]);
    resources[1]!.plugin.deactivate = () => Promise.reject(new Fault(99, "busy", { remedy: "unmount it" }));
    resources[2]!.plugin.deactivate = () => Promise.reject(new Error("oh no"));
    assert.deepEqual(await orders.startupCleanup(new AbortController().signal), {
      failure: { code: 99, message: "app: oh no; disk: busy; unmount it" },
      resources: ["app", "disk"],
    });
  });
});

Deno.test("a resource that can't be prepared is reported, and does not block the others", async () => {
  const calls: string[] = [];
  const resources = [
    resource("a", { prepare: () => Promise.reject(new Fault(5, "no region", { remedy: "set one" })) }),
    resource("b", {}),
    resource("c", { prepare: () => Promise.resolve(void calls.push("c prepared")) }),
  ];
  await withOrders(resources, async ({ orders }) => {
    await orders.prepare(
      new AbortController().signal,
      ({ name, failure }) => calls.push(`${name} ${failure.code} ${failure.message}`),
    );
    assert.deepEqual(calls, ["a 5 no region; set one", "c prepared"]);
  });
});

Deno.test("a server that is not configured for the group has nothing to clean up or prepare", async () => {
  const calls: string[] = [];
  const resources = recording(calls, ["a"], {
    prepare: () => Promise.resolve(void calls.push("prepared")),
  });
  const contexts = contextsOn(new FakeOs());
  const elsewhere = { ...group(...resources), servers: ["somebody else"] };
  const orders = new GroupOrders(elsewhere, contexts, () => ({ stopMs: 1_500, pauseMs: 300 }), () => {});
  try {
    const { signal } = new AbortController();
    assert.equal(await orders.startupCleanup(signal), undefined);
    await orders.prepare(signal, ({ name, failure }) => calls.push(`${name} ${failure.code} ${failure.message}`));
    assert.deepEqual(calls, []);
    orders.change(group(...resources));
    await orders.startupCleanup(signal);
    assert.deepEqual(calls, ["down a sweep"]);
  } finally {
    await orders.close();
    contexts.close();
  }
});

Deno.test("a failed stop command counts only if the group may be running, or a part of it is found", async () => {
  const { signal } = new AbortController();
  const reported: string[] = [];
  const fails = { deactivate: () => Promise.reject(new Error("no pid file")) };
  const web = resource("web", { ...fails, stopTraits: script.stopTraits });
  const failure = { code: 99, message: "web: no pid file" };
  const extras = { report: ({ kind }: { kind: string }) => reported.push(kind) };
  await withOrders(
    [web],
    async ({ orders }) => {
      assert.deepEqual(await orders.startupCleanup(signal, true), { failure, resources: ["web"] });
      for (let time = 0; time < 2; time++) assert.equal(await orders.startupCleanup(signal, false), undefined);
      assert.deepEqual(reported, ["stop-excused"]);
      web.plugin.check = () => Promise.resolve({ status: "normal", message: "it runs" });
      assert.deepEqual(await orders.startupCleanup(signal, false), { failure, resources: ["web"], seen: true });
      delete web.plugin.check;
      web.plugin.deactivate = () => Promise.reject(new DOMException("no answer", "TimeoutError"));
      assert.ok(await orders.startupCleanup(signal, false));
    },
    new FakeOs(),
    extras,
  );
  await withOrders([resource("web", fails, { type: "aws-eip" })], async ({ orders }) => {
    assert.deepEqual(await orders.startupCleanup(signal, false), { failure, resources: ["web"] });
  });
});

Deno.test("a missing stop program on the group's own disk is no failure on a server that does not run the group", async () => {
  const { signal } = new AbortController();
  const missing = new Fault(FAULT_CODES.internal, "/data/stop does not exist", { symptom: "program-missing" });
  for (const type of ["script", "exec", "ocf:heartbeat:pgsql"]) {
    await withOrders([resource("db", { deactivate: () => Promise.reject(missing) }, { type })], async ({ orders }) => {
      assert.equal(await orders.startupCleanup(signal, false), undefined, type);
      assert.ok(await orders.startupCleanup(signal, true), type);
    });
  }
});

Deno.test("an agent knows whether the machine has booted since the previous agent ran", () =>
  inDirectory(async (dir) => {
    const answers = [];
    for (const boot of ["a", "a", "b", undefined, "b"]) answers.push(await hasBooted(dir, boot));
    assert.deepEqual(answers, [false, false, true, false, false]);
  }));
