import assert from "node:assert/strict";
import { exec } from "../../../../core/os/exec.ts";
import { withEnv } from "../variables.ts";

Deno.test("a program gets the environment of the agent, but not its secrets", () =>
  withEnv({ AWS_SECRET_ACCESS_KEY: "not for children", PGDATA: "/data" }, async () => {
    const { stdout } = await exec(["env"], { env: { BATON_X: "1" }, signal: AbortSignal.timeout(10_000) });
    assert.match(stdout, /^BATON_X=1$/m);
    assert.match(stdout, /^PATH=/m);
    assert.match(stdout, /^PGDATA=\/data$/m);
    assert.doesNotMatch(stdout, /AWS_SECRET|not for children/);
    const common = await exec(["env"], { commonOnly: true, signal: AbortSignal.timeout(10_000) });
    assert.match(common.stdout, /^PATH=/m);
    assert.doesNotMatch(common.stdout, /PGDATA|not for children/);
  }));
