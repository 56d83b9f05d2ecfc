import assert from "node:assert/strict";
import { join } from "node:path";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { loadConfig } from "../../../core/config/load.ts";
import { withGroupStorage } from "../../../core/features/preflight/group_storage.ts";
import { obstaclesOf } from "../../../core/features/preflight/obstacles.ts";
import { errorFinding, type Finding } from "../../../core/plugin/finding.ts";
import { programFinding } from "../../../core/plugin/program_finding.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { inDirectory } from "../../kit/directory.ts";

const SCRIPT = `{ type: script, start: ["true"], stop: ["true"] }`;
const VIP = "{ type: aws-vip, ip: 10.1.0.20 }";

async function configOf(dir: string, first: string): Promise<ClusterConfig> {
  const path = join(dir, "cluster.yaml");
  await Deno.writeTextFile(
    path,
    `cluster: c
servers:
  a: { interconnect: 127.0.0.1:7001 }
  b: { interconnect: 127.0.0.1:7002 }
quorum: { w: { type: s3, bucket: votes } }
groups:
  g:
    resources:
      first: ${first}
      app: { type: script, start: [${dir}/data/run], stop: ["true"] }
monitors:
  check: { type: script, command: ["true"], timing: active, recovery: { target: app } }
`,
  );
  return await loadConfig(path, { plugins: pluginLoader({ builtIns, dropInDirs: [] }), server: "a" });
}

Deno.test("preflight: a standby may lack the files on the group's disk, and no others", () =>
  inDirectory(async (dir) => {
    await Deno.symlink("data/app", join(dir, "link"));
    await Deno.writeTextFile(join(dir, "tool"), `#!${dir}/data/python\n`, { mode: 0o755 });
    const disk = `{ type: filesystem, device: /dev/xvdf, path: ${dir}/data, fsType: ext4 }`;
    const table: [string, string[] | null, string][] = [
      [disk, [`${dir}/data/run`], "ok"],
      [disk, ["sh", `${dir}/data/run`], "ok"],
      [disk, [`${dir}/link/run`], "ok"],
      [disk, [`${dir}/tool`], "ok"],
      [disk, null, "ok"],
      [disk, [`${dir}/database/run`], "error"],
      [SCRIPT, [`${dir}/data/run`], "unknown"],
      [SCRIPT, null, "unknown"],
      [SCRIPT, [`${dir}/run`], "error"],
      [SCRIPT, ["no-such-program"], "error"],
      [VIP, [`${dir}/data/run`], "error"],
      [VIP, null, "error"],
    ];
    for (const [first, command, expected] of table) {
      const config = await configOf(dir, first);
      const found: Finding = command
        ? await programFinding("app", "start", command)
        : { ...errorFinding("app", 5, "not installed", ""), missing: true };
      const status = async (subject: Parameters<typeof withGroupStorage>[1], online = false): Promise<string> =>
        (await withGroupStorage(
          { config, server: "a", isOnline: () => online },
          subject,
          () => Promise.resolve([found]),
        ))[0]!.status;
      const [lower, app] = config.groups[0]!.resources;
      assert.deepEqual([await status(app!), await status(app!, true), await status(lower!)], [
        expected,
        "error",
        "error",
      ], `${first} ${command}`);
      if (command && expected === "ok") {
        assert.equal(
          await status(
            config.monitors.find(({ name }) => name === "check")!,
          ),
          "ok",
        );
      }
    }
  }));

Deno.test("preflight: only an error that breaks the service blocks a move", () =>
  inDirectory(async (dir) => {
    const table = [
      [SCRIPT, "app", "g", FAULT_CODES.program, [true]],
      [SCRIPT, "w", "g", FAULT_CODES.foreign, [false]],
      [SCRIPT, "clock", null, FAULT_CODES.timeout, []],
      [SCRIPT, "credentials", "*", FAULT_CODES.credentials, [false]],
      [VIP, "credentials", "*", FAULT_CODES.credentials, [false, true]],
      [VIP, "key", "*", FAULT_CODES.key, [false]],
    ] as const;
    for (const [first, subject, group, code, expected] of table) {
      const found = obstaclesOf(
        [{ ...errorFinding(subject, code, "no", ""), group }],
        (await configOf(dir, first)).groups,
        "a",
      );
      assert.deepEqual(found.map(({ blocks = false }) => blocks), expected, subject);
    }
  }));
