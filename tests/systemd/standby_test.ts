/** Starts of a managed unit on a standby, under real systemd. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../guests/baton.ts";
import { startContainers } from "../guests/container.ts";

const SLOW_MS = 120_000;
const SLEEP = "[Service]\nExecStart=sleep infinity\n";
const UNITS = {
  db: `[Unit]\nWants=worker.service\n${SLEEP}`,
  worker: `[Unit]\nRequires=db.service\n${SLEEP}`,
  app: `[Unit]\nRequires=db.service\nAfter=db.service\n${SLEEP}`,
  free: SLEEP,
  extra: SLEEP,
};
const EXTRA = "  other: { resources: { extra1: { type: service, service: extra } } }\n";
const GROUPS = `groups:
  main:
    resources:
      db1: { type: service, service: db }
      free1: { type: service, service: free, startOnStandby: true }
${EXTRA}`;

Deno.test("systemd: a managed unit starts only where its group runs", async (test) => {
  await using guests = await startContainers(2);
  const [active, standby] = [guests.guest(1), guests.guest(2)];
  await Promise.all(guests.all.map(async (guest) => {
    for (const [name, text] of Object.entries(UNITS)) await guest.write(`/etc/systemd/system/${name}.service`, text);
    await install(guests, guest, clusterFile(guests.all, GROUPS));
    await guest.run("systemctl start baton", SLOW_MS);
  }));
  const step = (name: string, work: () => Promise<void>) => test.step(name, () => withJournal(standby, work));
  const ALL = Object.keys(UNITS);
  /** Returns the units that run after a successful start of one, and stops them again. */
  const startedBy = async (unit: string): Promise<string[]> => {
    const states = await standby.run(`systemctl start ${unit} && { systemctl is-active ${ALL.join(" ")}; true; }`);
    await standby.run(`systemctl stop ${ALL.join(" ")}`);
    return ALL.filter((_, index) => states.split("\n")[index] === "active");
  };
  const isBarred = "systemctl cat db extra worker | grep -c group-not-active-here/ | grep -qx 3";

  await step("the start is skipped with its worker, and the unit that asked for it runs", async () => {
    await active.up("systemctl -q is-active db && systemctl -q is-active extra", SLOW_MS);
    await standby.up(isBarred, SLOW_MS);
    assert.deepEqual(await startedBy("db"), []);
    assert.deepEqual(await startedBy("app"), ["app"]);
    assert.match(await standby.run("journalctl -u db"), /skipped.*group-not-active-here/);
    assert.match((await active.try("baton check --here --json")).out, /stop with it: [^"]*worker\.service/);
    await active.run("systemctl restart db && systemctl is-active db");
  });

  await step("a key and a command lift the block", async () => {
    assert.deepEqual(await startedBy("free"), ["free"]);
    assert.equal(JSON.parse(await standby.run("baton allow-start db1 --json")).results[0].state, "done");
    assert.deepEqual(await startedBy("db"), ["db", "worker"]);
    await standby.run("baton allow-start main --undo");
    assert.deepEqual(await startedBy("db"), []);
    assert.equal((await standby.try("baton allow-start db2")).status, 2);
  });

  await step("the block follows the group", async () => {
    await active.up("baton move main n2", SLOW_MS);
    await standby.run("systemctl is-active db worker");
    await active.run("systemctl start db && ! systemctl is-active db");
    await active.up("baton move main n1", SLOW_MS);
    assert.deepEqual(await startedBy("db"), []);
  });

  await step("it ends when the resource is removed", async () => {
    assert.deepEqual(await startedBy("extra"), []);
    await active.run(
      "baton stop other && sed -i /extra1/d /etc/baton/cluster.yaml && baton reload --allow-restart",
      SLOW_MS,
    );
    await standby.up("! test -e /run/baton-fencing/group-not-active-here/extra.service", SLOW_MS);
    assert.deepEqual(await startedBy("extra"), ["extra"]);
  });

  await step("it ends with the agent, even if that leaves all its files", async () => {
    await standby.run("systemctl kill --signal=KILL baton && systemctl stop baton");
    await standby.run("test -L /run/baton-fencing/group-not-active-here/db.service");
    assert.deepEqual(await startedBy("db"), ["db", "worker"]);
  });
});
