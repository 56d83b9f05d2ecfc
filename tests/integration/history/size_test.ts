/** How much a server writes in a day: three groups, six monitors, and more events than most clusters have. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { HISTORY_FILE, Store } from "../../../core/features/history/store.ts";
import { inDirectory } from "../../kit/directory.ts";
import { RecordedCluster } from "../../unit/history/recorded.ts";

const MONITORS = ["web1", "web2", "web3", "db1", "db2", "db3"];
const MAX_KIB = 512;

/**
 * Returns the events of one hour. Every monitor fails once, which restarts its group, and then recovers. The rest of
 * the hour is quiet and writes nothing, so it is shortened here.
 */
function hour(number: number): string[] {
  // A monitor runs only on its group's active server. The other server ignores the verdict.
  const verdict = (name: string, found: string) =>
    ["server1", "server2"].map((server) => `verdict ${server} ${name} ${found}`);
  const blips = MONITORS.flatMap((name) => [
    ...verdict(name, 'error 3 "the port 443 of 10.0.0.7 refuses connections"'),
    "run 5s",
    ...verdict(name, 'normal 0 "the port 443 of 10.0.0.7 accepts connections"'),
    "run 10s",
  ]);
  const events: Record<number, string[]> = {
    // Both servers are patched.
    2: [
      'drain server1 "kernel"',
      "run 1min",
      "kill server1",
      "run 1min",
      "start server1",
      "run 1min",
      "undrain server1",
    ],
    3: [
      'drain server2 "kernel"',
      "run 1min",
      "kill server2",
      "run 1min",
      "start server2",
      "run 1min",
      "undrain server2",
    ],
    // The network fails for a moment, and later the active server loses power.
    9: ["cut server1 server2", "run 30s", "heal"],
    15: ["crash server1", "run 1min", "start server1"],
    20: ["move failover1 server2", "run 1min", "move failover2 server2", "run 1min", "move failover3 server2"],
  };
  return [...blips, ...events[number] ?? [], "run 1min"];
}

Deno.test("history: a busy day of three groups and six monitors needs less than 512 KiB", async () => {
  const cluster = new RecordedCluster();
  cluster.play(
    "cluster servers=server1,server2 witness timing=standard",
    ...[1, 2, 3].map((number) => `group failover${number}`),
    ...MONITORS.map((name, index) => `monitor ${name} target=failover${index % 3 + 1} reactivations=1 failovers=0`),
    "start all",
  );
  for (let number = 0; number < 24; number++) cluster.play(...hour(number));
  await inDirectory((dir) => {
    for (const server of ["server1", "server2"]) {
      const directory = join(dir, server);
      Deno.mkdirSync(directory);
      const store = Store.open(directory);
      const records = cluster.records.filter((record) => record.server === server);
      store.append(records);
      const { bytes } = store;
      store.close();
      const kib = Math.round(Deno.statSync(join(directory, HISTORY_FILE)).size / 1_024);
      console.log(`figure: the history of ${server} after a day: ${records.length} records, ${kib} KiB`);
      assert.ok(kib <= MAX_KIB && bytes > 0, `${kib} KiB`);
    }
  });
});
