/**
 * Installs the packages into clean root directories. `tests/lab/systemd/service_test.ts` runs their scripts under a real
 * systemd.
 */
import assert from "node:assert/strict";
import { packDeb } from "../../../packaging/packages/deb.ts";
import { packMsi } from "../../../packaging/packages/msi.ts";
import { packRpm } from "../../../packaging/packages/rpm.ts";
import { run } from "../../kit/commands.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { packed } from "./packed.ts";
import { inDirectory } from "../../kit/directory.ts";

const hasTools = await Promise.all(["dpkg-deb", "rpmbuild", "wixl"].map((tool) => succeeds(tool, "--version")));
const ignore = lacks("the packages", "root, dpkg, rpm and wixl", Deno.uid() === 0 && !hasTools.includes(false));

function packageTest(name: string, work: (out: string, there: (line: string) => Promise<string>) => Promise<void>) {
  Deno.test(name, { ignore }, () =>
    inDirectory(async (out) => {
      await work(out, (line) => run(["sh", "-c", `cd "$0" && ${line}`, out]));
    }));
}

const FILES = "find root -path root/db -prune -o -path root/var/lib/dpkg -prune -o -type f -name '*baton*' -print";
const OWN = "echo mine >root/etc/baton/cluster.yaml && mkdir -p root/var/lib/baton && : >root/var/lib/baton/state.json";

packageTest("deb: install, upgrade and purge; the operator's file stays", async (out, there) => {
  const dpkg = 'dpkg --root="$PWD/root" --log=log --force-depends --force-script-chrootless';
  await there("mkdir -p root/var/lib/dpkg");
  for (const version of ["1.0.0", "1.1.0"]) {
    await there(`${dpkg} -i ${await packed(packDeb, out, version, `echo ${version}`)} && ${OWN}`);
    assert.equal(await there("root/usr/bin/baton"), `${version}\n`);
  }
  assert.match(await there("cat root/usr/lib/systemd/system/baton.service"), /^ExecStart=\/usr\/bin\/baton run/m);
  assert.equal(await there("find root/usr root/etc -perm /022 -o ! -user root"), "");
  await there(`${dpkg} --remove baton && test -e root/var/lib/baton/state.json && ${dpkg} --purge baton`);
  assert.equal(await there(`${FILES} && test ! -e root/var/lib/baton && cat root/etc/baton/cluster.yaml`), "mine\n");
});

packageTest("rpm: install, upgrade and erase; the operator's file and the state stay", async (out, there) => {
  const rpm = `rpm --root="$PWD/root" --dbpath=/db --nodeps`;
  // Its scripts run in that root.
  await there("mkdir -p root/dev root/tmp && cp -L --parents /bin/sh $(ldd /bin/sh | grep -o '/\\S*') root");
  for (const version of ["1.0.0", "1.1.0"]) {
    const output = await there(`${rpm} -U ${await packed(packRpm, out, version, `echo ${version}`)} 2>&1 && ${OWN}`);
    assert.doesNotMatch(output, /scriptlet|not found/);
    assert.equal(await there("root/usr/bin/baton"), `${version}\n`);
  }
  assert.equal(await there("stat -c %a root/var/lib/baton; find root/usr/share root/etc -perm /022"), "700\n");
  assert.doesNotMatch(await there(`${rpm} -e baton 2>&1`), /scriptlet|not found/);
  assert.equal(await there(`${FILES} && cat root/var/lib/baton/state.json root/etc/baton/cluster.yaml`), "mine\n");
});

packageTest("msi: it has the executable, and removes the service before it", async (out, there) => {
  const name = await packed(packMsi, out, "1.0.0", "echo 1.0.0");
  assert.match(
    await there(`msiextract -C root ${name} && find root -path "*/Baton/baton.exe" -exec cat {} +`),
    /echo 1\.0\.0/,
  );
  const order = await there(`msiinfo export ${name} InstallExecuteSequence`);
  const place = (action: string) => Number(new RegExp(`^${action}\\t.*\\t(\\d+)`, "m").exec(order)?.[1]);
  assert.ok(
    place("InstallInitialize") < place("RemoveService") && place("RemoveService") < place("RemoveFiles"),
    order,
  );
});
