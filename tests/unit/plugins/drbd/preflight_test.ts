import assert from "node:assert/strict";
import { Fault, FAULT_CODES } from "../../../../core/base/fault.ts";
import type { PreflightContext } from "../../../../core/plugin/contract.ts";
import type { MirrorDiskOptions } from "../../../../plugins/mirror-disk/options.ts";
import { mirrorPreflight } from "../../../../plugins/mirror-disk/resource.ts";
import { volumeIdentityOf } from "../../../../plugins/mirror-disk/bring_up.ts";
import { FakeMirrorServer } from "./fake_server.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

Deno.test("drbd: a kernel module that does not call drbdadm as its helper is found in advance", async () => {
  const server = new FakeMirrorServer();
  const find = async () => {
    const findings = await mirrorPreflight(server.context() as PreflightContext<MirrorDiskOptions>);
    return findings.filter(({ message }) => /instead of drbdadm/.test(message)).length;
  };
  server.files.set("/sys/module/drbd/parameters/usermode_helper", "/sbin/drbdadm\n");
  assert.equal(await find(), 0);
  server.files.set("/sys/module/drbd/parameters/usermode_helper", "/bin/true\n");
  assert.equal(await find(), 1);
});

Deno.test("drbd: a volume that the system does not know yet is asked for again", async () => {
  const server = new FakeMirrorServer();
  const { exec: run, ...context } = server.context();
  const answers = [[32, ""], [0, "\n"], [0, "vol0123 \n"], [0, "another\n"]] as const;
  let asked = 0;
  const fake = {
    ...context,
    exec: async (command: readonly [string, ...string[]]) => {
      if (command[0] !== "lsblk") return await run(command);
      const [status, stdout] = answers[asked++]!;
      return { ...await run(command), status, stdout };
    },
  };
  const names = [
    await volumeIdentityOf(fake),
    await volumeIdentityOf(fake),
    await volumeIdentityOf(fake),
    await volumeIdentityOf(fake),
  ];
  assert.deepEqual(names, ["unnamed", "unnamed", "vol0123", "vol0123"]);
});

Deno.test("drbd: other programs that would take the devices before Baton are found", async () => {
  const server = new FakeMirrorServer();
  const find = async () => {
    const findings = await mirrorPreflight(server.context() as PreflightContext<MirrorDiskOptions>);
    return findings.filter(({ status }) => status !== "ok").map(({ message }) => message).join("\n");
  };
  server.handlers["lsblk --noheadings --inverse --list --paths --output NAME,TYPE /dev/vdb"] = () => ({
    stdout: "/dev/vdb1 part\n/dev/vdb disk\n",
  });
  server.handlers["multipath -c /dev/vdb"] = server.handlers["multipath -c /dev/drbd0"] = () => ({ status: 1 });
  server.handlers["systemctl is-enabled drbd"] = () => ({ status: 1, stdout: "disabled\n" });
  assert.doesNotMatch(await find(), /multipathd|service `drbd`/);
  server.handlers["multipath -c /dev/vdb"] = () => ({ status: 0 });
  server.handlers["systemctl is-enabled drbd"] = () => ({ stdout: "enabled\n" });
  assert.match(await find(), /multipathd .*\/dev\/vdb/);
  assert.match(await find(), /the systemd service `drbd`/);
  // A server without these programs.
  server.handlers["multipath -c /dev/vdb"] = () => {
    throw new Fault(FAULT_CODES.requestFailed, "there is no program multipath", { symptom: "program-missing" });
  };
  assert.doesNotMatch(await find(), /multipathd/);
});

Deno.test("drbd: the size of the partition is reported to the other server", async () => {
  const server = new FakeMirrorServer();
  server.handlers["blockdev --getsize64 /dev/vdb"] = () => ({ stdout: `${131_072 * 1_024}\n` });
  const findings = await mirrorPreflight(server.context() as PreflightContext<MirrorDiskOptions>);
  assert.deepEqual(findings.flatMap(({ volume }) => volume ?? []), [{ sizeKiB: 131_072, usedKiB: 131_032 }]);
});

Deno.test("drbd: everything that a server lacks is named", async (t) => {
  const server = new FakeMirrorServer({ clusterPartition: "/dev/vdc", mountPoint: "/srv", interconnect: 2 });
  server.handlers["fuser --version"] = () => {
    throw new Fault(FAULT_CODES.requestFailed, "it is missing", { symptom: "program-missing" });
  };
  const find = async (name: string) =>
    (await mirrorPreflight({ ...server.context(), os: { name } } as never)).map(({ message }) => message).join("\n");
  await wording(t, await find("linux"));
  await wording(t, await find("windows"));
});

Deno.test("drbd: a name that EC2 may change, and SELinux, are warned of", async () => {
  const server = new FakeMirrorServer({ dataPartition: "/dev/nvme1n1" });
  for (const [path, text] of [["/dev/nvme1n1", ""], ["/sys/fs/selinux/enforce", "1\n"]]) server.files.set(path, text);
  const messages = (await mirrorPreflight(server.context())).map(({ message }) => message).join("\n");
  assert.match(messages, /nvme1n1, .*different volume[^]*SELinux is enforcing/);
});
