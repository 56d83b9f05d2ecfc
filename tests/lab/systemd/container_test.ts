/**
 * A container can't change this machine, and its power actions end only itself.
 *
 * These tests must be harmless even if that is untrue. They write only files of their own, query everything else
 * without changing it, and run a power action only after they have seen the namespaces that confine it.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { type Container, startContainers } from "../../kit/guests/container.ts";
import { containerImage, FIRST_ID } from "../../kit/guests/container_image.ts";
import type { Ending } from "../../kit/guests/guest.ts";
import { addressOf, LINKS } from "../../kit/guests/network.ts";
import { run } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";

const OFF_MS = 120_000;
/** A FIN or a reset would have arrived within this. */
const SILENCE_MS = 2_000;

/** Settings that apply to the whole machine. */
const SETTINGS = ["kernel/core_pattern", "kernel/panic", "vm/drop_caches", "vm/overcommit_memory", "fs/file-max"];

const ACTIONS: Record<string, Ending> = {
  "systemctl reboot": { reboots: true, forced: false },
  "systemctl --force reboot": { reboots: true, forced: true },
  "systemctl poweroff": { reboots: false, forced: false },
  "systemctl -ff poweroff": { reboots: false, forced: true },
};

/** Returns the ID on this machine of the container's systemd. */
async function initOf({ pid }: Container): Promise<number> {
  return Number(await run(["pgrep", "--parent", String(pid)]));
}

/** Asserts that the container's commands run in namespaces of these kinds that are not the test's. */
async function assertOwn(guest: Container, ...kinds: string[]): Promise<void> {
  for (const kind of kinds) {
    const inside = (await guest.run(`readlink /proc/self/ns/${kind}`)).trim();
    assert.equal(inside, await Deno.readLink(`/proc/${await initOf(guest)}/ns/${kind}`));
    assert.notEqual(inside, await Deno.readLink(`/proc/self/ns/${kind}`));
  }
}

Deno.test("container: it can't change this machine or another container", async (test) => {
  const name = hostname();
  await using guests = await startContainers(2);
  const [one, two] = [guests.guest(1), guests.guest(2)];
  const init = await initOf(one);

  await test.step("its root is an unprivileged account here", async () => {
    // Capabilities count only in the user namespace of their process, and below it.
    await assertOwn(one, "user");
    assert.equal(await one.run("id -u"), "0\n");
    const status = await Deno.readTextFile(`/proc/${init}/status`);
    for (const kind of ["Uid", "Gid"]) assert.match(status, new RegExp(`^${kind}:(\\t${FIRST_ID}){4}$`, "m"));
    assert.match(status, /^Groups:\s*$/m);
    for (const map of ["uid_map", "gid_map"]) {
      assert.match(await Deno.readTextFile(`/proc/${init}/${map}`), new RegExp(`^ *0 +${FIRST_ID} +65536\\n$`));
    }
  });

  await test.step("it has no capability over a file of this machine's root", async () => {
    const path = `${guests.directory}/guarded`;
    await Deno.writeTextFile(path, "as it was", { mode: 0o600 });
    for (const attempt of ["cat", "echo changed >>", "chmod 666", "chown 0"]) {
      assert.match((await one.try(`${attempt} /host/guarded`)).err, /Permission denied|not permitted/, attempt);
    }
    const { uid, mode } = await Deno.stat(path);
    assert.deepEqual([await Deno.readTextFile(path), uid, mode! & 0o777], ["as it was", 0, 0o600]);
  });

  await test.step("the machine's sysctls, SysRq and /sys are not writable", async () => {
    for (const setting of SETTINGS) await one.run(`cd /proc/sys && test -e ${setting} && ! test -w ${setting}`);
    await one.run("! test -w /proc/sysrq-trigger && test -d /sys/kernel");
    assert.equal((await one.try("find /sys -xdev -type f -writable")).out, "");
  });

  await test.step("its writes reach neither the image nor another container", async () => {
    const path = `/root/${crypto.randomUUID()}`;
    await one.write(path, "mine");
    await two.run(`! test -e ${path}`);
    assert.deepEqual([existsSync(await containerImage() + path), existsSync(path)], [false, false]);
  });

  await test.step("it has no block devices", async () => {
    assert.equal(await one.run("find /dev -type b"), "");
  });

  await test.step("it sees only its own processes and cgroups", async () => {
    await assertOwn(one, "pid", "cgroup", "mnt", "ipc");
    await two.run("systemd-run -q --unit=neighbor --service-type=exec sleep 7000 && pgrep -f 'sleep 700[0]'");
    await one.run("! pgrep -f 'sleep 700[0]' && ! pgrep -x deno");
    assert.equal(await one.run("find /sys/fs/cgroup -ignore_readdir_race -name 'neighbor*' -o -name 'baton-*'"), "");
    assert.match(await one.run("cat /proc/1/cgroup"), /^0::\/init.scope$/m);
    assert.match(await Deno.readTextFile(`/proc/${init}/cgroup`), /^0::.*\/n1\/init.scope$/m);
  });

  await test.step("its name and its addresses are its own", async () => {
    for (const guest of [one, two]) {
      await assertOwn(guest, "uts", "net");
      assert.equal(await guest.run("hostname"), `${guest.name}\n`);
      await guest.up("[ $(ip -4 -o address | wc -l) -ge 4 ]");
      const expected = ["127.0.0.1", ...LINKS.map((link) => addressOf(guest.number, link))];
      assert.deepEqual((await guest.run("ip -4 -brief address")).match(/[\d.]+(?=\/)/g)?.sort(), expected.sort());
    }
    assert.equal(hostname(), name);
    assert.ok(!Deno.networkInterfaces().some(({ address }) => address === one.ip));
  });
});

Deno.test("container: a power action ends only that container", async (test) => {
  await using guests = await startContainers(2);
  const [one, two] = [guests.guest(1), guests.guest(2)];
  const neighbor = await two.bootId();

  for (const [action, ending] of Object.entries(ACTIONS)) {
    await test.step(action, async () => {
      await assertOwn(one, "pid", "user");
      const boot = await one.bootId();
      await one.write("/root/kept", action);
      // The delay lets the shell answer first.
      await one.run(`systemd-run -q --on-active=1 --timer-property=AccuracySec=1ms ${action}`);
      await one.off(OFF_MS);
      assert.deepEqual(await one.ending(), ending);
      assert.equal(await one.hasShutDown(), !ending.reboots);
      assert.equal(await two.bootId(), neighbor);

      const offAtMs = performance.now();
      await one.start();
      assert.notEqual(await one.bootId(), boot);
      assert.equal(await one.run("cat /root/kept"), action);
      const uptimeMs = parseFloat(await one.run("cat /proc/uptime")) * 1_000;
      // The offset of its clocks is a whole number of seconds.
      assert.ok(uptimeMs <= performance.now() - offAtMs + 1_000, `its uptime is ${uptimeMs} ms`);
    });
  }

  await test.step("a loss of power closes no client's connection", async () => {
    await one.run("systemd-run -q systemd-socket-activate --listen=7000 --accept --inetd cat");
    await one.up(`: </dev/tcp/${one.ip}/7000`);
    using connection = await Deno.connect({ hostname: one.ip, port: 7000 });
    const byte = new Uint8Array(1);
    await connection.write(byte);
    assert.equal(await connection.read(byte), 1);
    const closed = connection.read(byte).then(() => "closed", () => "reset");
    await one.pullPower();
    await sleep(SILENCE_MS);
    assert.equal(await Promise.race([closed, Promise.resolve("open")]), "open");
    assert.equal(await two.bootId(), neighbor);
  });
});
