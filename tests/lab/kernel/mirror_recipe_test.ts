/** Sets up PostgreSQL on a mirror disk as a new user would, by following the recipe. */
import { startKernels } from "../../kit/guests/kernel.ts";
import { runRecipeCommands } from "../../kit/guests/recipe.ts";
import { ADDRESS, HOME, onServers, SLOW_MS } from "../../kit/guests/shared/new_user.ts";

Deno.test("postgresql: the recipe as written keeps a row through a loss of power", async () => {
  await using guests = await startKernels({ guests: 2, init: "systemd", memoryMb: 768, disksMb: [200] });
  await Promise.all(guests.all.map((guest) => guest.run("systemctl mask -q systemd-networkd-wait-online")));
  await onServers(guests, async (a, b, init) => {
    const file = await init("--recipe postgresql --mirror /dev/ubdb");
    await Promise.all([a, b].map(async (guest) => {
      await guest.run("ln -s /host/baton /usr/bin/baton; systemctl unmask postgresql postgresql@");
      for (const heading of ["On all servers", "On both"]) await runRecipeCommands(file, heading, guest, HOME);
      await guest.run("echo 'host all all 10.77.0.0/24 trust' >>/etc/postgresql/15/main/pg_hba.conf");
    }));
    await runRecipeCommands(file, "On the first server", a, HOME);
    await runRecipeCommands(file, "On the second server", b, HOME);
    await Promise.all([a, b].map((guest) => guest.run(`cd ${HOME} && baton install --now`, SLOW_MS)));
    const sql = (text: string) => `PGCONNECT_TIMEOUT=10 psql -h ${ADDRESS} -U postgres -tAc '${text}'`;
    await b.up(sql("select 1"), SLOW_MS);
    await b.up("drbdadm dstate all | grep -qx UpToDate/UpToDate", SLOW_MS);
    await b.run(sql("create table kept as select 42"));
    await b.up("baton health", SLOW_MS);
    await a.pullPower();
    await b.up(`${sql("table kept")} | grep -qx 42`, SLOW_MS);
  });
});
