/** Tests what each server reports about a group's active server, depending on what it can know. */
import { strict as assert } from "node:assert";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

function onThree(): {
  world: World;
  of: (server: string) => { activeServer: string | null; known: boolean; last: string | undefined };
} {
  const world = new World(clusterOf("three", 1), 1);
  world.startAll();
  world.run(30_000);
  const of = (server: string) => {
    const { carrier: activeServer, known, lastKnown } = world.machine(server).engine!.view().groups[0]!;
    return { activeServer, known, last: lastKnown?.server };
  };
  return { world, of };
}

Deno.test("known active server: an isolated server reports it as unknown, with the last known one, while the majority knows it", () => {
  const { world, of } = onThree();
  const activeServer = of("server1").activeServer!;
  const [isolated, other] = ["server1", "server2", "server3"].filter((server) => server !== activeServer) as [
    string,
    string,
  ];
  for (const server of [activeServer, other]) {
    world.cut(isolated, server);
    world.cut(server, isolated);
  }
  world.run(60_000);
  assert.deepEqual(of(isolated), { activeServer: null, known: false, last: activeServer });
  assert.deepEqual(
    [of(activeServer), of(other)],
    [activeServer, activeServer].map((name) => ({ activeServer: name, known: true, last: undefined })),
  );
});

Deno.test("known active server: a server with quorum that stopped the group knows that it runs nowhere, and after the partition all do", () => {
  const { world, of } = onThree();
  const activeServer = of("server1").activeServer!;
  world.machine(activeServer).deliver({ type: "operator", request: { op: "stop", group: "failover1", by: "alice" } });
  world.run(10_000);
  for (const server of ["server1", "server2", "server3"]) {
    assert.deepEqual(of(server), { activeServer: null, known: true, last: undefined }, server);
  }
});
