import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { exec } from "../../../core/os/exec.ts";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { lacks } from "../../kit/needs.ts";
import { canUnshare, IN_OWN_NAMESPACES } from "./own_network.ts";

const NAME = "floating-ip: a failover on a real network, with real ARP and neighbour discovery";

Deno.test({
  name: NAME,
  ignore: Deno.build.os !== "linux" || lacks(NAME, "root, unshare, ip and mount", await canUnshare()),
  fn: async () => {
    const program = fileURLToPath(new URL("./floating_program.ts", import.meta.url));
    const result = await exec(
      [...IN_OWN_NAMESPACES, Deno.execPath(), "run", "-A", program],
      { signal: AbortSignal.timeout(60_000) },
    );
    assert.equal(result.status, 0, result.stderr);
    const observed = {
      before: true,
      whoHas: true,
      nobody: null,
      refused: FAULT_CODES.addressTaken,
      left: false,
      stale: true,
      told: true,
      reachedSoon: true,
      monitor: "normal",
      unplugged: FAULT_CODES.noLink,
      gone: FAULT_CODES.address,
      lossReported: true,
    };
    assert.deepEqual(JSON.parse(result.stdout), {
      four: observed,
      six: { ...observed, detected: FAULT_CODES.addressTaken },
      toldAtOnce: true,
      toldByForce: true,
      source: true,
      discards: [true, true],
      routerDiscards: [false, false],
      oldTools: true,
      warnings: [],
    });
  },
});
