/** A new user's ways to a first failover, on Debian's services under systemd: README.md, a stack, and a mirror. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { userData } from "../../core/features/cloudformation/bootstrap.ts";
import { Etcd } from "../independent/etcd.ts";
import { withJournal } from "./lab/baton.ts";
import type { Guest } from "./lab/guest.ts";
import { Guests, type Wanted } from "./lab/guests.ts";
import { addressOf, OUTSIDE } from "./lab/network.ts";
import { follow } from "./lab/recipe.ts";
import { ADDRESS, RECIPE } from "./services/services.ts";

const EXECUTABLE = Deno.env.get("BATON_EXECUTABLE")!;
const SLOW_MS = 240_000;
const HOME = "/home/admin";
const CARRIES = `ip -4 -brief address show vec0 | grep -q ' ${ADDRESS}/'`;
const PAGE = `busybox wget -qO- http://${ADDRESS}/ | grep -q nginx`;

/** Two servers and a witness. The file and its key lie in the home of a user, whose commands go through sudo. */
async function onServers(
  image: Pick<Wanted, "recipe">,
  work: (a: Guest, b: Guest, init: (more: string) => Promise<string>) => Promise<void>,
) {
  await using guests = await Guests.start({
    guests: 2,
    init: "systemd",
    memoryMb: 768,
    ...image,
    disksMb: [200],
  });
  await using etcd = await Etcd.start(undefined, addressOf(OUTSIDE));
  const [a, b] = [guests.guest(1), guests.guest(2)];
  await guests.bring(EXECUTABLE, "baton");
  await Promise.all([a, b].map((guest) => guest.run("systemctl mask -q systemd-networkd-wait-online")));
  const init = async (more: string) => {
    const where = `--servers a=${a.ip},b=${b.ip} --ip ${ADDRESS} --quorum etcd:${etcd.url}`;
    await Promise.all([a, b].map((guest) => guest.run(`mkdir -p ${HOME}`)));
    await a.run(`cd ${HOME} && /host/baton init ${more} ${where}`, SLOW_MS);
    // A guest may stand still for seconds.
    await a.run(`echo 'timing: relaxed' >>${HOME}/cluster.yaml`);
    for (const name of ["cluster.yaml", "baton.key"]) {
      await b.write(`${HOME}/${name}`, await a.run(`cat ${HOME}/${name}`), "600");
    }
    await Promise.all([a, b].map((guest) => guest.run(`chown -R 1000 ${HOME}`)));
    return await a.run(`cat ${HOME}/cluster.yaml`);
  };
  await withJournal(a, () => withJournal(b, () => work(a, b, init)));
}

Deno.test("nginx: one server follows README.md, the other runs the user data of a stack, and they fail over", () =>
  onServers({ recipe: RECIPE }, async (a, b, init) => {
    const table = await a.run("/host/baton selftest", SLOW_MS);
    assert.equal(table.match(/\| ok /g)?.length, 5, table);
    assert.doesNotMatch(await a.run("ip address; ls /run/systemd/system /tmp"), /192\.0\.2|selftest/);

    const file = await init("--recipe nginx");
    await Promise.all([a, b].map((guest) => follow(file, "On all servers", guest, HOME)));
    assert.match(await a.run(`cd ${HOME} && /host/baton install --now`, SLOW_MS), /runs \/etc\/baton\/cluster.yaml/);
    assert.equal(await a.run("stat -c '%U %a' /etc/baton/baton.key /usr/local/bin/baton"), "root 600\nroot 755\n");

    // These stand for AWS. The first question for the key fails, as it may while a role is new.
    const stubs = {
      "dnf": "true",
      "curl": 'cp /host/baton "$3"',
      "aws": `test -e /root/asked && cat ${HOME}/baton.key || ! touch /root/asked`,
      "cfn-signal": 'echo "$@" >/root/signal',
    };
    for (const [name, text] of Object.entries(stubs)) {
      await b.write(`/opt/aws/bin/${name}`, `#!/bin/sh\n${text}\n`, "755");
    }
    const sha256 = createHash("sha256").update(await Deno.readFile(EXECUTABLE)).digest("hex");
    const script = userData({ url: "https://example.com/baton", sha256, file }, { name: "b", id: "Server2" }, []);
    await b.write("/root/user-data", script.replaceAll(/\$\{([\w:]+)\}/g, (_, name) => name.replace("::", "")), "755");
    await b.run("PATH=/opt/aws/bin:$PATH /root/user-data", SLOW_MS);
    assert.match(await b.run("cat /root/signal"), /^-e 0 .* --resource Server2$/m);

    await a.up(CARRIES, SLOW_MS);
    await b.up(PAGE);
    await a.run(`cd ${HOME} && baton move main b --wait 180`, SLOW_MS);
    await a.up(PAGE);
    await b.pullPower();
    await a.up(`${CARRIES} && ${PAGE}`, SLOW_MS);
  }));

Deno.test("postgresql: the recipe as written keeps a row through a loss of power", () =>
  onServers({}, async (a, b, init) => {
    const file = await init("--recipe postgresql --mirror /dev/ubdb");
    await Promise.all([a, b].map(async (guest) => {
      await guest.run("ln -s /host/baton /usr/bin/baton; systemctl unmask postgresql postgresql@");
      for (const heading of ["On all servers", "On both"]) await follow(file, heading, guest, HOME);
      await guest.run("echo 'host all all 10.77.0.0/24 trust' >>/etc/postgresql/15/main/pg_hba.conf");
    }));
    await follow(file, "On the first server", a, HOME);
    await follow(file, "On the second server", b, HOME);
    await Promise.all([a, b].map((guest) => guest.run(`cd ${HOME} && baton install --now`, SLOW_MS)));
    const sql = (text: string) => `PGCONNECT_TIMEOUT=10 psql -h ${ADDRESS} -U postgres -tAc '${text}'`;
    await b.up(sql("select 1"), SLOW_MS);
    await b.up("grep -q UpToDate/UpToDate /proc/drbd", SLOW_MS);
    await b.run(sql("create table kept as select 42"));
    await b.up("baton health", SLOW_MS);
    await a.pullPower();
    await b.up(`${sql("table kept")} | grep -qx 42`, SLOW_MS);
  }));
