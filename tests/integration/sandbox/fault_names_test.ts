/** A fault with an unknown name would affect no call, and its test would pass without it. */
import assert from "node:assert/strict";
import { API_FAULTS } from "../../lab/shapes/api_faults.ts";
import { withSandbox } from "./helpers.ts";

Deno.test("a fault with an unknown kind, key, server or action is refused", () =>
  withSandbox(({ faults }) => {
    for (
      const [fault, message] of [
        [{ kind: "slow" }, /kind is "slow"/],
        [{ kind: "hang", actions: "ReplaceRoute" }, /has no actions/],
        [{ kind: "hang", server: "n1" }, /server is "n1": it must be one of server1/],
        [{ kind: "hang", action: "ReplaceRoutes" }, /action is "ReplaceRoutes": it matches no action/],
        [{ kind: "hang", action: "Explode*" }, /matches no action/],
      ]
    ) assert.throws(() => faults.add(fault), message);
    assert.deepEqual(faults.list(), []);
  }));

Deno.test("a fault may name an action of each service, and each pattern of the campaign matches one", () =>
  withSandbox(({ faults }) => {
    for (const action of ["ReplaceRoute", "HeadBucket", "GetChange", "AssumeRole"]) {
      faults.add({ kind: "hang", action });
    }
    for (const fault of Object.values(API_FAULTS).flat()) faults.add(fault);
  }));
