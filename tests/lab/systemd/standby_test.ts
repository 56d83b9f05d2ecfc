/** The faults of a standby are reported to the active server, and don't veto a failover. */
import { clusterFile, install, installService, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";

const SLOW_MS = 180_000;
/** Far less than the interval of the preflight. */
const SOON_MS = 30_000;
const GROUPS = `groups:
  main:
    resources:
      app: { type: service, service: app }
      vip: { type: floating-ip, ip: 10.90.0.100, nic: clients }
`;

Deno.test("systemd: a masked unit and a lost link make a standby unready until they are fixed", async () => {
  await using guests = await startContainers(3);
  const [active, ...standbys] = guests.all;
  await Promise.all(guests.all.map(async (guest) => {
    await installService(guest, "app");
    await guest.run(`mv /etc/systemd/system/app.service /lib/systemd/system &&
      ip link add clients type veth peer name cable && ip address add 10.90.0.${guest.number}/24 dev clients &&
      ip link set clients up && ip link set cable up`);
    await install(guests, guest, clusterFile(guests.all, GROUPS));
    await guest.run("systemctl start baton", SLOW_MS);
  }));
  const onStandbys = (command) => Promise.all(standbys.map((guest) => guest.run(command)));
  const reports = (text) => active.up(`baton status | tr -s '\\n ' ' ' | grep -q '${text}'`, SOON_MS);
  await withJournal(active, async () => {
    await active.up(`baton move main ${active.name} && baton health`, SLOW_MS);

    await onStandbys("systemctl mask app");
    await reports("no eligible standby.*masked");
    await onStandbys("systemctl unmask app");
    await active.up("baton health", SOON_MS);

    await onStandbys("ip link set cable down");
    await reports("no eligible standby.*clients has no link");
    await active.run("systemctl stop baton", SLOW_MS);
    await standbys[0].up("baton status | grep -Eq '^main +(online|failing)'", SLOW_MS);
  });
});
