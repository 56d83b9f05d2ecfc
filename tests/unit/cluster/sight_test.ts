import assert from "node:assert/strict";
import { blindnessOf } from "../../../core/cluster/stopping/sight.ts";

const SCRIPT = { type: "script", isDropIn: false, hasCommand: true };
const SEEN = { all: ["nginx (process 7)"], outside: [], logins: [] };

Deno.test("Baton vouches for programs only if it sees all that their start has left", () => {
  const kindOf = (members) => blindnessOf(SCRIPT, { ...SEEN, ...members })?.kind;
  assert.equal(kindOf({}), undefined);
  assert.equal(kindOf({ all: ["dockerize (process 7)"] }), undefined);
  assert.equal(kindOf({ all: [] }), "no-member");
  assert.equal(kindOf({ all: ["sh (process 6)", "docker (process 7)"] }), "client");
  assert.equal(kindOf({ outside: undefined }), "no-cgroup");
  assert.equal(kindOf({ outside: SEEN.all }), "escaped");
  assert.equal(kindOf({ logins: ["session-c1.scope"] }), "login");
});

Deno.test("the file tells of drop-ins and of resources without a command, and a service needs no member", () => {
  assert.equal(blindnessOf(SCRIPT), undefined);
  assert.equal(blindnessOf({ ...SCRIPT, isDropIn: true })?.kind, "drop-in");
  assert.equal(blindnessOf({ ...SCRIPT, hasCommand: false })?.kind, "no-command");
  assert.equal(blindnessOf({ ...SCRIPT, type: "service" }, { all: [], outside: undefined, logins: [] }), undefined);
});
