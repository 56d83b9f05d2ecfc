/** `systemctl reload baton` under real systemd. */
import assert from "node:assert/strict";
import { clusterFile, install, installService, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";

const SLOW_MS = 180_000;
const GROUPS = "groups: { main: { resources: { app: { type: service, service: app } } } }\n";
const MONITOR = "monitors: { mine: { type: mine, interval: 2s } }\n";

Deno.test("systemd: a reload applies an edit and its script on both servers, and refuses a typo", async () => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  const [active, standby] = both;
  await Promise.all(both.map(async (guest) => {
    await installService(guest, "app");
    await install(guests, guest, clusterFile(both, GROUPS));
    await guest.run("systemctl start baton", SLOW_MS);
  }));
  await withJournal(active, async () => {
    await active.up("journalctl -u baton | grep -q 'main is online'", SLOW_MS);
    const processes = () => active.run("systemctl show --value -p MainPID app baton");
    const before = await processes();

    await active.run("mkdir -p /etc/baton/plugins; echo 'touch /run/checked' >/etc/baton/plugins/mine.sh");
    await active.write("/etc/baton/cluster.yaml", clusterFile(both, GROUPS + MONITOR));
    await active.run("systemctl reload baton", SLOW_MS);
    for (const guest of both) await guest.up("test -e /run/checked", SLOW_MS);
    assert.equal(await standby.run("cat /etc/baton/cluster.yaml"), clusterFile(both, GROUPS + MONITOR));

    await active.write("/etc/baton/cluster.yaml", clusterFile(both, GROUPS + MONITOR.replace("monitors", "monitros")));
    await active.run("! systemctl reload baton", SLOW_MS);
    await active.up("journalctl -u baton | grep -q 'cluster.yaml:7.*monitros'");
    assert.equal(await processes(), before);
  });
});

Deno.test("systemd: a reload opens the status to other machines, and runs the monitor of README.md", async () => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  const [active, standby] = both;
  await Promise.all(both.map(async (guest) => {
    await installService(guest, "app");
    await install(guests, guest, clusterFile(both, GROUPS));
    await guest.run("systemctl start baton", SLOW_MS);
  }));
  const readme = await Deno.readTextFile(new URL("../../../README.md", import.meta.url));
  const [script, monitor, line] = readme.split("## Add a monitor")[1].matchAll(/```\w+\n(.*?)```/gs).map((one) =>
    one[1]
  );
  const ask = (method, path) => fetch(`http://${active.ip}:7711${path}`, { method });
  await withJournal(active, async () => {
    await active.up("journalctl -u baton | grep -q 'main is online'", SLOW_MS);
    const processes = () => active.run("systemctl show --value -p MainPID app baton");
    const before = await processes();
    await assert.rejects(ask("GET", "/"));

    await active.run("systemd-run -q busybox httpd -f -p 443");
    await standby.write("/etc/baton/plugins/endpoint.sh", script);
    const more = `status: 0.0.0.0:7711\n${monitor.replace(/host: [\w.-]+/, `host: ${active.ip}`)}`;
    await standby.write("/etc/baton/cluster.yaml", clusterFile(both, GROUPS + more));
    await standby.run("baton reload", SLOW_MS);
    await active.up("baton status -o wide | grep -q 'port 443 is open'", SLOW_MS);
    const words = (text) => text.trim().replace(/ +/g, " ");
    assert.equal(words(await active.run("baton status -o wide | grep ^port443")), words(line));
    assert.match(await (await ask("GET", "/")).text(), /main +online/);
    const refused = await ask("POST", "/api/v1/operations/stop");
    assert.equal(refused.status, 403, await refused.text());
    assert.equal(await processes(), before);
  });
});
