import assert from "node:assert/strict";
import { join } from "node:path";
import { unitOf } from "../../../core/os/linux/leave_cgroup.ts";
import { inDirectory } from "../../kit/directory.ts";

const OWN = "/system.slice/baton.service";
const V2 = "36 25 0:30 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw\n";
const TMPFS = "35 25 0:29 / /sys/fs/cgroup ro shared:8 - tmpfs tmpfs ro,mode=755\n";
const V1 = "37 35 0:31 / /sys/fs/cgroup/systemd rw shared:10 - cgroup cgroup rw,xattr,name=systemd\n";
const HYBRID = "38 35 0:30 / /sys/fs/cgroup/unified rw shared:11 - cgroup2 cgroup2 rw\n";

const CASES = [
  ["version 2", V2, `0::${OWN}`, "baton.service"],
  ["version 1", TMPFS + V1, `12:memory:/other.service\n1:name=systemd:${OWN}`, "baton.service"],
  ["both versions", TMPFS + V1 + HYBRID, `1:name=systemd:${OWN}\n0::${OWN}`, "baton.service"],
  ["version 2 beside an unused version 1", V2, `9:name=systemd:/\n0::${OWN}`, "baton.service"],
  ["version 2 with version 1 mounted for guests", V2 + V1, `9:name=systemd:/\n0::${OWN}`, "baton.service"],
  ["version 2 mounted over version 1", TMPFS + V1 + V2, `9:name=systemd:/\n0::${OWN}`, "baton.service"],
  ["version 2 in a guest of version 1", V2, `9:name=systemd:/system.slice/lxc.service\n0::${OWN}`, "baton.service"],
  ["version 1 in a guest of version 2", TMPFS + V1, `1:name=systemd:${OWN}\n0::/a.slice/lxc.service`, "baton.service"],
  ["no service, but one of the host", V2, "9:name=systemd:/system.slice/lxc.service\n0::/init.scope", undefined],
  ["no cgroups mounted", "", `9:name=systemd:/\n0::${OWN}`, "baton.service"],
  ["only version 1, not mounted", "", `1:name=systemd:${OWN}`, "baton.service"],
  ["a colon in the name", V2, "0::/system.slice/baton@a:b.service/below", "baton@a:b.service"],
];

for (const [name, mountinfo, cgroup, unit] of CASES) {
  Deno.test(`the agent's unit is read from the hierarchy that systemd uses: ${name}`, () =>
    inDirectory(async (proc) => {
      await Deno.mkdir(join(proc, "self"));
      await Deno.writeTextFile(join(proc, "self", "mountinfo"), mountinfo);
      await Deno.writeTextFile(join(proc, "self", "cgroup"), `${cgroup}\n`);
      assert.equal(await unitOf(proc), unit);
    }));
}
