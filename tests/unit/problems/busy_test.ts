/** The warning about a busy service, which only the active server's check can see. */
import assert from "node:assert/strict";
import { problemsOf } from "../../../core/problems/problems.ts";
import { healthy } from "./healthy.ts";

Deno.test("problems: a busy service is one warning, whether or not its check runs here", () => {
  for (const status of ["offline", "warning"]) {
    const seen = healthy();
    const { name } = Object.assign(seen.view.monitors[0]!, { status });
    seen.troubles = [{ server: "server1", kind: "busy", group: "failover1", name, message: "full" }];
    assert.deepEqual(problemsOf(seen).map(({ kind, severity }) => `${severity} ${kind}`), ["warning monitor-unsure"]);
  }
});
