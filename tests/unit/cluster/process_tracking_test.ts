import assert from "node:assert/strict";
import { trackingGapAfter, trackingGapOf } from "../../../core/cluster/stopping/process_tracking.ts";
import { ENGINE_CLIENTS, running } from "../../../core/os/engine_clients.ts";

const SEEN = { all: ["nginx (process 7)"], clients: [], outside: [] };

Deno.test("process tracking is trusted only if it finds all processes that a start has left", () => {
  const kindOf = (members) => trackingGapAfter({ ...SEEN, ...members })?.kind;
  assert.equal(kindOf({}), undefined);
  assert.equal(kindOf({ all: [] }), "no-member");
  assert.equal(kindOf({ clients: ["docker (process 7)"] }), "client");
  assert.equal(kindOf({ outside: undefined }), "no-cgroup");
  assert.equal(kindOf({ outside: SEEN.all }), "escaped");
});

Deno.test("the client of a container engine is recognized by its whole name", () => {
  const all = ["sh (process 5)", "dockerize (process 6)", "docker (process 7)", "docker.exe (process 8)"];
  assert.deepEqual(running(ENGINE_CLIENTS, all), all.slice(2));
});

Deno.test("the configuration alone shows the tracking gaps of drop-ins and of resources without a command", () => {
  assert.equal(trackingGapOf({ isDropIn: false, hasCommand: true }), undefined);
  assert.equal(trackingGapOf({ isDropIn: true, hasCommand: true })?.kind, "drop-in");
  assert.equal(trackingGapOf({ isDropIn: false, hasCommand: false })?.kind, "no-command");
});
