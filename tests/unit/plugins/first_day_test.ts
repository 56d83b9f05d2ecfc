/** Tests common beginner mistakes that a type detects or avoids. */
import assert from "node:assert/strict";
import { unitFindings } from "../../../core/features/preflight/unit.ts";
import { WindowsVolumes } from "../../../core/os/windows/volumes.ts";
import filesystem from "../../../plugins/filesystem/resource.ts";
import floatingIp from "../../../plugins/floating-ip/resource.ts";

const { signal } = new AbortController();

Deno.test("floating-ip: on EC2 its preflight fails, unless another resource may register the address with EC2", async () => {
  const found = async (vendor: string, ...types: string[]) => {
    const nics = [{ name: "ens5", link: true, addresses: [{ ip: "10.0.1.10", prefix: 24 }] }];
    const [{ status, remedy }] = await floatingIp.preflight({
      ...{ name: "vip", options: { ip: "10.0.1.99" }, signal, below: types.map((type) => ({ type })) },
      os: { name: "linux", nics: () => Promise.resolve(nics), whoHas: () => Promise.resolve(null) },
      files: { read: () => Promise.resolve(`${vendor}\n`) },
      imds: { instanceId: () => Promise.resolve("i-1") },
    });
    return `${status} ${remedy}`;
  };
  assert.match(await found("0x1d0f", "service"), /^error .*aws-secondary-ip/);
  assert.match(await found("0x1d0f", "script"), /^ok/);
  assert.match(await found("0x8086", "service"), /^ok/);
});

Deno.test("filesystem: self-fencing on Windows runs no PowerShell", async () => {
  const ran: string[] = [];
  const shell = { run: () => assert.fail("PowerShell was asked") };
  const volumes = new WindowsVolumes(shell, (command) => Promise.resolve(void ran.push(command.join(" "))));
  await filesystem.deactivate({
    options: { device: "vol-1", path: "E:" },
    os: { volumes },
    reason: "emergency-stop",
    signal,
  });
  assert.deepEqual(ran, ["baton:unmount E:"]);
});

Deno.test("preflight: on Windows it reads whether the agent's own service is restarted", async () => {
  const found = async (state: string, afterFailure: boolean) => {
    const os = {
      name: "windows",
      serviceState: () => Promise.resolve(state),
      selfStarts: () => Promise.resolve({ afterFailure }),
    };
    return (await unitFindings({ os, bounded: (_, work) => work(signal) })).map(({ status }) => status);
  };
  assert.deepEqual([await found("running", true), await found("running", false), await found("missing", false)], [
    ["ok"],
    ["warning"],
    [],
  ]);
});
