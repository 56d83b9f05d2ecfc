/** Tests the messages of `baton install` and `baton uninstall`, and their checks of the machine. */
import assert from "node:assert/strict";
import { adoptionNotes, removalNotes, removalText } from "../../../core/features/install/announce.ts";
import { checkProgramLabel } from "../../../core/features/install/selinux.ts";
import { installExecutable, isHiddenFromSudo } from "../../../core/features/install/system_files.ts";
import { powerOffFindings } from "../../../core/features/preflight/cloud.ts";
import { foreignUnitIn } from "../../../core/os/linux/systemd_unit.ts";
import { withIds } from "../../../core/aws/own_interfaces.ts";
import { inDirectory } from "../../kit/directory.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

Deno.test("install: it says whether a running service is adopted, is restarted, or may be running undetected", async (t) => {
  const note = (services, isAdoptable, plugin = { check() {} }) =>
    adoptionNotes([{ group: { name: "main", servers: ["a", "b"], resources: [{ plugin }] }, services, isAdoptable }])
      .join();
  await wording(t, note(["nginx"], true));
  await wording(t, note(["postgresql"], false));
  await wording(t, note([], false, {}));
  assert.equal(note([], false), "");
});

Deno.test("uninstall: it says which server takes over each group, or that none can", () => {
  const group = (name, ready, more = {}) => ({ name, carrier: "a", servers: [{ name: "b", ready }], ...more });
  const groups = [
    group("x", true),
    group("y", false),
    group("z", true, { frozen: {} }),
    group("w", true, { carrier: "b" }),
  ];
  assert.match(
    removalNotes({ me: "a", groups }).join("\n"),
    /^.*x.*b can take it.*\n.*y.*service will be down.*\nz is frozen.*$/,
  );
});

Deno.test("install: sudo on RHEL needs a link in /usr/bin", () => {
  assert.ok(isHiddenFromSudo("Defaults    secure_path = /sbin:/bin:/usr/sbin:/usr/bin\n"));
  assert.ok(!isHiddenFromSudo('Defaults\tsecure_path="/usr/local/sbin:/usr/local/bin:/usr/bin"\n'));
  assert.ok(!isHiddenFromSudo("# Defaults secure_path = /bin\n"));
});

Deno.test("install: the link for sudo is also made for an executable that is already in place", () =>
  inDirectory(async (dir) => {
    const [download, local, link, sudoers] = ["download", "local", "link", "sudoers"].map((name) => `${dir}/${name}`);
    await Deno.writeTextFile(download, "program");
    await Deno.writeTextFile(sudoers, "Defaults secure_path = /sbin:/bin:/usr/sbin:/usr/bin\n");
    for (const own of [download, local]) {
      assert.equal(await installExecutable({ own, locations: [local, link], sudoers }), local);
      assert.equal(await Deno.readTextFile(link), "program");
      await Deno.remove(link);
    }
  }));

Deno.test("restart: it refuses a program whose SELinux label keeps systemd from running it", () =>
  inDirectory(async (dir) => {
    const check = async (enforce, label) => {
      await Deno.writeTextFile(`${dir}/enforce`, enforce);
      const shown = "ExecStart={ path=/usr/local/bin/baton ; argv[]=/usr/local/bin/baton run ; ignore_errors=no }\n";
      const exec = ([program]) => Promise.resolve({ stdout: program === "stat" ? `${label}\n` : shown });
      await checkProgramLabel({ name: "linux", exec }, AbortSignal.abort(), `${dir}/enforce`);
    };
    const moved = "unconfined_u:object_r:user_home_t:s0";
    await assert.rejects(check("1", moved), { code: 52, message: /restorecon \/usr\/local\/bin\/baton/ });
    await check("0", moved);
    for (const label of ["system_u:object_r:bin_t:s0", "system_u:object_r:baton_exec_t:s0", "?"]) {
      await check("1", label);
    }
  }));

Deno.test("preflight: a power-off is a warning on Spot instances and in Auto Scaling groups", async () => {
  const found = async (selfFencing, values) => {
    const context = () => ({ imds: { optional: (path) => Promise.resolve(values[path] ?? null) } });
    return (await powerOffFindings(
      { config: { emergencyStop: selfFencing }, server: "a", context },
      AbortSignal.abort(),
    )).length;
  };
  assert.equal(await found("shutdown", { "instance-life-cycle": "on-demand" }), 0);
  assert.equal(await found("shutdown", { "instance-life-cycle": "spot" }), 1);
  assert.equal(await found("shutdown", { "autoscaling/target-lifecycle-state": "InService" }), 1);
  assert.equal(await found("reboot", { "instance-life-cycle": "spot" }), 0);
});

Deno.test("discovery: of two interfaces with interconnect addresses, clients use the primary one", () => {
  const all = [1, 0].map((device) => ({
    id: `eni-${device}`,
    vpcId: "vpc-1",
    privateIps: [`10.0.${device}.9`],
    isPrimary: !device,
  }));
  assert.equal(withIds({ eni: "eni-auto" }, all, ["10.0.1.9", "10.0.0.9"]).eni, "eni-0");
});

Deno.test("uninstall: it names the unit of a package, and says how to remove it", () => {
  const shown = (path, active, load = "loaded") => `LoadState=${load}\nActiveState=${active}\nFragmentPath=${path}\n`;
  const packaged = "/usr/lib/systemd/system/baton.service";
  assert.match(
    removalText(false, foreignUnitIn(shown(packaged, "active"))),
    /not removed and is still running.*\/usr\/lib\/systemd\/system\/baton\.service.*apt remove baton/,
  );
  assert.match(removalText(false, foreignUnitIn(shown(packaged, "inactive"))), /not removed, because.*apt remove/);
  assert.equal(foreignUnitIn(shown("/etc/systemd/system/baton.service", "active")), undefined);
  assert.equal(foreignUnitIn(shown("/dev/null", "inactive", "masked")), undefined);
  assert.match(removalText(false, foreignUnitIn(shown("", "inactive", "not-found"))), /no service .*"baton"/);
  assert.match(removalText(true, undefined), /stopped and removed/);
});

Deno.test("uninstall: it warns that a frozen group's synchronous mirror needs the agent", async (t) => {
  const notes = (mode, more = {}) => {
    const resources = [{ name: "md", type: "mirror-disk", options: new Map([["a", { mode }]]) }];
    const groups = [{ name: "db", carrier: "a", servers: [], frozen: {}, ...more }];
    return removalNotes({ me: "a", groups }, [{ name: "db", resources }]).join("\n");
  };
  await wording(t, notes("sync"));
  for (const text of [notes("async"), notes("sync", { frozen: undefined }), notes("sync", { carrier: "b" })]) {
    assert.doesNotMatch(text, /mirror/);
  }
});
