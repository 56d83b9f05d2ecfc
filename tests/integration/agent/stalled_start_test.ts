/** Real agents that stall for longer than their lease, right before a start changes the machine. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../kit/wait.ts";
import { Machine } from "./own_agents.ts";
import { DETECTION_MS, pair } from "./two_agents.ts";

const KEY = "ab".repeat(32);
const IP = "10.0.0.50";
const resources = `{ app: { type: service, service: app }, ip: { type: floating-ip, ip: ${IP}, nic: eth0 } }`;

/** Each change, with the last read that precedes it and a test for its effect. */
const CHANGES = {
  startService: { read: "serviceState", isDone: (at) => readFileSync(join(at, "services/app"), "utf8") === "running" },
  addAddress: { read: "nics", isDone: (at) => existsSync(join(at, "nics/eth0/addresses", IP)) },
  announceAddress: { read: undefined, isDone: (at) => existsSync(join(at, "announced")) },
};

const stall = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, DETECTION_MS);

for (const [change, { read, isDone }] of Object.entries(CHANGES)) {
  Deno.test(`an agent that wakes without its lease does not complete ${change}, and the group recovers`, async () => {
    let hasStalled = false;
    let outcome;
    const machine = (home) => {
      for (const directory of ["services", "nics/eth0"]) mkdirSync(join(home, directory), { recursive: true });
      writeFileSync(join(home, "services/app"), "stopped");
      const [os, stalling] = [new Machine(home, () => {}), new Machine(home, () => {})];
      if (read) stalling[read] = (...args) => os[read](...args).finally(stall);
      os[change] = async (...args) => {
        if (hasStalled) return await Machine.prototype[change].apply(os, args);
        hasStalled = true;
        if (!read) stall();
        const call = stalling[change](...args);
        const [{ status }] = await Promise.allSettled([call]);
        outcome = { status, isDone: isDone(home) };
        return await call;
      };
      return os;
    };
    await pair([KEY, KEY], async (...servers) => {
      await until("the stalled call has ended", () => outcome !== undefined);
      assert.deepEqual(outcome, { status: "rejected", isDone: false });
      const isOnline = ({ agent }) => agent.view().reasons.some(({ code }) => code === "online");
      await until("the group is online", () => servers.some(isOnline));
    }, { resources, machine });
  });
}
