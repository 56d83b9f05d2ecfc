/** A new user's ways to a first failover, on Debian's services under systemd: README.md and a stack. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { userData } from "../../../core/features/cloudformation/user_data.ts";
import { startContainers } from "../../kit/guests/container.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { ADDRESS, HOME, onServers, type SetUp, SLOW_MS } from "../../kit/guests/shared/new_user.ts";
import { testedPath } from "../../kit/guests/tested.ts";

const CARRIES = `ip -4 -brief address show vec0 | grep -q ' ${ADDRESS}/'`;
const PAGE = `busybox wget -qO- http://${ADDRESS}/ | grep -q nginx`;

async function onContainers(work: SetUp): Promise<void> {
  await using guests = await startContainers(2);
  await onServers(guests, work);
}

const README = await Deno.readTextFile(new URL("../../../README.md", import.meta.url));
const NGINX = "cat /run/nginx.pid";

Deno.test("nginx: README.md, on two servers where it already runs, leads to a failover without a restart before it", () =>
  onContainers(async (a, b, init) => {
    const table = await a.run("/host/baton selftest", SLOW_MS);
    assert.equal(table.match(/\| ok /g)?.length, 5, table);
    assert.doesNotMatch(await a.run("ip address; ls /run/systemd/system /tmp"), /192\.0\.2|selftest/);

    await Promise.all([a, b].map((guest) => guest.run("systemctl enable -q --now nginx", SLOW_MS)));
    const pids = await Promise.all([a, b].map((guest) => guest.run(NGINX)));
    await init("--recipe nginx");
    const commands = /Then on both:\s+```sh\n([^`]*)/.exec(README)![1]!.replaceAll("sudo ", "");
    const install = (guest: Guest) => guest.run(`cd ${HOME} && PATH=$PATH:/host && { ${commands} } 2>&1`, SLOW_MS);
    const output = (await install(b)).replaceAll(/\s+/g, " ");
    assert.match(
      output,
      /nginx is running here.*takes control of the service without restarting it.*is running with \/etc\/baton\/cluster.yaml/,
    );
    assert.doesNotMatch(output, /warning/);
    assert.equal(await b.run("stat -c '%U %a' /etc/baton/baton.key /usr/local/bin/baton"), "root 600\nroot 755\n");
    const asUser = await b.run(
      "cd / && setpriv --reuid=1000 --clear-groups --regid=1000 baton status 2>&1; true",
      SLOW_MS,
    );
    assert.match(asUser, /^web: [^]*is running on b, but Baton does not manage it/);
    assert.equal(await b.run(NGINX), pids[1]);

    await install(a);
    await a.up(CARRIES, SLOW_MS);
    await b.up(PAGE);
    assert.equal(await a.run(NGINX), pids[0]);
    assert.match(
      await b.run("systemctl is-active nginx; journalctl -u baton"),
      /^inactive[^]*is stopping the application in the group main on b/,
    );
    await b.run("baton move main b --wait 180", SLOW_MS);
    await a.up(PAGE);

    assert.match(await b.run("baton uninstall 2>&1", SLOW_MS), /Stopping main here; a can take it over/);
    assert.equal(await b.run("systemctl list-units --all --plain --no-legend '*baton*'"), "");
    await b.run("test -s /etc/baton/cluster.yaml -a -s /etc/baton/baton.key -a -s /var/lib/baton/state.json");
    await a.up(`${CARRIES} && ${PAGE}`, SLOW_MS);
    await b.run("baton install --now", SLOW_MS);
    await b.up("baton health", SLOW_MS);
    await a.pullPower();
    await b.up(`${CARRIES} && ${PAGE}`, SLOW_MS);
  }));

Deno.test("nginx: the user data of a stack reports success when it is served, and the reason of a failure", () =>
  onContainers(async (a, b, init) => {
    const file = await init("--recipe nginx");
    const sha256 = createHash("sha256").update(await Deno.readFile(testedPath())).digest("hex");
    // Stubs for AWS. The first request for the key fails, as it may while a role is new.
    const stubs = {
      dnf: "true",
      curl: 'cp "$3" /root/signal',
      aws:
        `if [ "$1" = s3 ]; then cp /host/baton baton; else test -e /root/asked && cat ${HOME}/baton.key || ! touch /root/asked; fi`,
    };
    const boot = async (guest: Guest, name: string, service: string) => {
      for (const [name, text] of Object.entries(stubs)) {
        await guest.write(`/opt/stubs/${name}`, `#!/bin/sh\n${text}\n`, "755");
      }
      const values = { url: "s3://b/baton", sha256, file, name, id: "Server", services: [service], replacements: [] };
      const script = userData("amazon-linux", values)!.replaceAll(
        /\$\{([\w:]+)\}/g,
        (_, name) => name.replace("::", ""),
      );
      await guest.write("/root/user-data", script, "755");
      await guest.run("PATH=/opt/stubs:$PATH /root/user-data; true", 2 * SLOW_MS);
      return JSON.parse(await guest.run("cat /root/signal"));
    };
    const failed = await boot(a, "a", "httpd");
    assert.match(`${failed.Status} ${failed.Reason}`, /^FAILURE .*httpd.service does not exist/);
    for (const { Status, Reason } of await Promise.all([boot(a, "a", "nginx"), boot(b, "b", "nginx")])) {
      assert.equal(Status, "SUCCESS", Reason);
    }
    await b.run(PAGE);
  }));
