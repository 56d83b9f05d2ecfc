import assert from "node:assert/strict";
import { join } from "node:path";
import { type ApplyCluster, NAMES, startedAt, until, withCluster } from "./apply_cluster.ts";
import { ON_WINDOWS, shellText } from "./system.ts";

/** The additional time that Wine needs to start the process of a drop-in, in milliseconds. */
const SLOWER_MS = ON_WINDOWS ? 3_000 : 0;

const ADDED = `  failover2:
    servers: [server1, server2, server3]
    resources:
      app2: { type: script, start: ["true"], stop: ["true"] }
`;

Deno.test("apply: other intervals of a monitor are taken up at once, in agents that go on, with the group where it is", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server2 = cluster.machine("server2");
    const before = await startedAt(cluster);
    const epoch = (await cluster.answer(server2)).view.groups[0]!.epoch;
    const text = cluster.file({ interval: "3s" });
    const { status, text: said } = await cluster.apply(server2, text);
    assert.equal(status, 0, said);
    assert.match(said, /^~ monitors\.awsazw1\.interval: 2s -> 3s$/m);
    assert.match(
      said,
      /The agents apply the new configuration immediately, without restarting\s+themselves or any group/,
    );
    await cluster.allRun(text);
    assert.deepEqual(await startedAt(cluster), before);
    const seen = await cluster.answer(server2);
    assert.deepEqual([seen.view.groups[0]!.carrier, seen.view.groups[0]!.epoch], ["server1", epoch]);
    assert.equal(seen.file.generation, 1);
    for (const { folder } of cluster.machines) {
      assert.equal(await Deno.readTextFile(join(folder, "cluster.yaml")), text);
      assert.equal(
        JSON.parse(await Deno.readTextFile(join(folder, "state/committed.json"))).previous.text,
        cluster.file(),
      );
    }
    // A file with the same meaning is a new generation, and nothing else.
    const again = await cluster.apply(server2, `# a comment\n${text}`);
    assert.equal(again.status, 0, again.text);
    assert.deepEqual(await startedAt(cluster), before);
  }));

Deno.test("apply: a new group comes into agents that go on; for another last resort they start again one after the other, the carrier last and only if allowed", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server3 = cluster.machine("server3");
    const [before, text] = [await startedAt(cluster), cluster.file({ groups: ADDED })];
    const epoch = (await cluster.answer(server3)).view.groups[0]!.epoch;
    const added = await cluster.apply(server3, text);
    assert.equal(added.status, 0, added.text);
    assert.match(
      added.text,
      /The agents apply the new configuration immediately, without restarting\s+themselves or any group/,
    );
    // It ends when the new group is up.
    assert.match(added.text, /^failover2 is online on server\d after [\d.]+ m?s$/m);
    await cluster.allRun(text);
    assert.deepEqual(await startedAt(cluster), before);
    const [first] = (await cluster.answer(server3)).view.groups;
    assert.deepEqual([first!.carrier, first!.epoch], ["server1", epoch]);

    const four = cluster.file({ groups: ADDED, servers: 4, top: "emergencyStop: reboot\n" });
    const refused = await cluster.apply(server3, four);
    assert.equal(refused.status, 1, refused.text);
    assert.match(
      refused.text,
      /would interrupt the group failover1 on server1 and the group failover2 on server\d\. To allow this, add --allow-restart/,
    );
    const carriers = (await cluster.answer(server3)).view.groups.map(({ carrier }) => carrier);
    const grown = await cluster.apply(server3, four, "--allow-restart");
    assert.equal(grown.status, 0, grown.text);
    const order = [...grown.text.matchAll(/^(server\d) uses the new configuration/gm)].map((match) => match[1]);
    const wanted = [...NAMES].sort((a, b) => Number(carriers.includes(a)) - Number(carriers.includes(b)));
    assert.deepEqual(order, wanted, `carriers: ${carriers.join(", ")}`);
    await cluster.allRun(four);
    await until("a majority of four carries both groups", async () => {
      const seen = await cluster.seen(server3);
      return seen?.view.votes.total === 4 && seen.view.groups.every(({ carrier }) => carrier !== null);
    });
  }));

Deno.test("apply: what one server refuses, and what is not sound in a running cluster, changes nothing anywhere", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const [server1, server2] = [cluster.machine("server1"), cluster.machine("server2")];
    // A drop-in that two servers have and the third has not, and that is too large to travel with the file.
    for (const { folder } of [server1, server2]) {
      await Deno.mkdir(join(folder, "plugins"));
      await Deno.writeTextFile(
        join(folder, "plugins", "well.ts"),
        `export default { kind: "monitor", description: "Well.", options: {},
  check: () => Promise.resolve({ status: "normal", message: "" }) };\n// ${"x".repeat(200_000)}\n`,
      );
    }
    const before = await startedAt(cluster);
    const odd = `${cluster.file()}  well1: { type: well, recovery: { target: LocalServer } }\n`;
    const refused = await cluster.apply(server1, odd, "--allow-restart");
    assert.equal(refused.status, 1, refused.text);
    assert.match(refused.text, /nothing was changed: server3 did not accept the change \(.*cluster\.yaml:.*well/);

    const two = cluster.file().replace("  server3:", "  server5:").replaceAll(
      /server3: \{ (start|eni)/g,
      "server5: { $1",
    ).replace("[server1, server2, server3]", "[server1, server2, server5]");
    const votes = await cluster.apply(server1, two, "--allow-restart");
    assert.equal(votes.status, 1, votes.text);
    assert.match(
      votes.text,
      /makes 2 changes to the quorum voters \(removes server3, adds server5\)\. Add or remove only one voter at a time/,
    );

    assert.deepEqual(await startedAt(cluster), before);
    for (const { folder } of cluster.machines) {
      assert.equal(await Deno.readTextFile(join(folder, "cluster.yaml")), cluster.file());
      await assert.rejects(Deno.stat(join(folder, "cluster.yaml.next")), Deno.errors.NotFound);
    }
    assert.equal((await cluster.answer(server1)).file.generation, 0);
  }));

Deno.test("apply: a server that was dead, and one that dies before the file counts for it, fetch it when they are back", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const [server1, server2, server3] = NAMES.map((name) => cluster.machine(name)) as [
      ReturnType<ApplyCluster["machine"]>,
      ReturnType<ApplyCluster["machine"]>,
      ReturnType<ApplyCluster["machine"]>,
    ];
    await server3.kill();
    await until(
      "server3 is missed",
      async () =>
        (await cluster.seen(server1))?.view.servers.find(({ name }) => name === "server3")?.status === "offline",
    );
    const text = cluster.file({ interval: "3s" });
    const missed = await cluster.apply(server1, text);
    assert.equal(missed.status, 1, missed.text);
    assert.match(missed.text, /server3 is unreachable: start its agent, or skip it with --without server3/);
    const wrong = await cluster.apply(server1, text, "--without", "server2");
    assert.match(wrong.text, /--without server2: that server is reachable, so it must not be skipped/);
    const { status, text: said } = await cluster.apply(server1, text, "--without", "server3");
    assert.equal(status, 0, said);
    await cluster.allRun(text, ["server1", "server2"]);
    server3.start();
    await cluster.allRun(text);
    const seen = await cluster.answer(server3);
    assert.equal(seen.file.generation, 1);
    assert.match(
      seen.reasons.find(({ code }) => code === "file")?.text ?? "",
      /had an older cluster\.yaml; it has fetched generation 1 from server[12]\./,
    );
    await until(
      "server2 sees that all have generation 1",
      async () => (await cluster.seen(server2))?.file.others.every(({ generation }) => generation === 1) === true,
    );
  }));

Deno.test("apply: a server that is killed between preparing a file and the moment it counts fetches it, and the others wait for it", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const [server1, server2, server3] = ["server1", "server2", "server3"].map((name) => cluster.machine(name));
    // Server2 takes its time to look at the file, so that server3 can die after its yes.
    await Deno.mkdir(join(server1.folder, "plugins"));
    await Deno.writeTextFile(
      join(server1.folder, "plugins", "well.ts"),
      `if (import.meta.url.includes("server2")) await new Promise((resolve) => setTimeout(resolve, ${
        4_000 + SLOWER_MS
      }));
export default { kind: "monitor", description: "Well.", options: {},
  check: () => Promise.resolve({ status: "normal", message: "" }) };\n`,
    );
    // All agents start again for it, one after the other.
    const file = cluster.file({ top: "emergencyStop: reboot\n" });
    const text = `${file}  well1: { type: well, recovery: { target: LocalServer } }\n`;
    const applied = cluster.apply(server1!, text, "--allow-restart", "--wait", "0");
    const next = join(server3!.folder, "cluster.yaml.next");
    await until("server3 has prepared it", async () => (await Deno.readTextFile(next).catch(() => "")) === text);
    // Its own look at the drop-in takes a part of a second, that of server2 four.
    await new Promise((resolve) => setTimeout(resolve, 2_500 + SLOWER_MS));
    await server3!.kill();
    const { status, text: said } = await applied;
    assert.equal(status, 0, said);
    assert.match(
      said.replaceAll(/\s+/g, " "),
      /All servers have configuration generation 1, except server3 \(server3 can't be reached over TCP at .*: no process is listening on that port\)\. If a server has an older configuration, it will catch up/,
    );
    await cluster.allRun(text, ["server2"]);
    await until(
      "server1 waits for server3",
      async () => (await cluster.seen(server1!))?.file.waits?.kind === "comes-before",
    );
    assert.equal((await cluster.answer(server1!)).view.groups[0]?.carrier, "server1");
    const shown = await server1!.baton("status", "--url", server1!.statusUrl);
    assert.match(
      shown.text,
      /^WARNING: server1 still runs the previous cluster\.yaml.*\n +The servers switch to the new configuration one at a time; server3\s+comes\s+before\s+server1/m,
    );

    assert.equal(await Deno.readTextFile(join(server3!.folder, "cluster.yaml")), cluster.file());
    server3!.start();
    await cluster.allRun(text);
    await until(
      "the group is carried again",
      async () => typeof (await cluster.seen(server2!))?.view.groups[0]?.carrier === "string",
    );
  }));

Deno.test("apply: other options of one group move that group once; no agent starts again, and the other group stays where it is", () =>
  withCluster(async (cluster) => {
    const own = (mark: string) =>
      `  failover2:
    servers: [server2, server1]
    resources:
      app2: { type: script, start: ${shellText(`echo ${mark}>>${join(cluster.folder, "started")}`)}, stop: ["true"] }
`;
    for (const machine of cluster.machines) await cluster.write(machine, cluster.file({ groups: own("old") }));
    await cluster.start();
    const [server1, server3] = [cluster.machine("server1"), cluster.machine("server3")];
    const groups = async () => {
      const seen = await cluster.answer(server1);
      return Object.fromEntries(seen.view.groups.map((one) => [one.name, one]));
    };
    await cluster.carry("failover2", cluster.machine("server2"));
    const [started, before] = [await startedAt(cluster), await groups()];
    const seenStarts = async () =>
      (await Deno.readTextFile(join(cluster.folder, "started")).catch(() => "")).replaceAll("\r", "");
    await until("its program has run", async () => await seenStarts() !== "");
    const starts = await seenStarts();

    const text = cluster.file({ groups: own("new") });
    const refused = await cluster.apply(server3, text);
    assert.equal(refused.status, 1, refused.text);
    assert.match(
      refused.text,
      /the change requires a switchover, which would interrupt the group failover2 on server2\. To allow this, add --allow-restart/,
    );
    const { status, text: said } = await cluster.apply(server3, text, "--allow-restart");
    assert.equal(status, 0, said);
    assert.match(said, /No agent restarts/);
    await cluster.allRun(text);
    assert.deepEqual(await startedAt(cluster), started);
    const after = await groups();
    assert.deepEqual([after.failover1!.carrier, after.failover1!.epoch], ["server1", before.failover1!.epoch]);
    await until("failover2 is online on server1", async () => {
      const { carrier, status } = (await groups()).failover2!;
      return carrier === "server1" && status === "online";
    });
    // Where it was activated, it was with the new options.
    assert.equal(await seenStarts(), `${starts}new\n`);
    // Back on server2, whose agent has never started again: also there with the new ones.
    const moved = await server3.baton("move", "failover2", "server2", "--url", server3.statusUrl);
    assert.equal(moved.status, 0, moved.text);
    assert.equal(await seenStarts(), `${starts}new\nnew\n`);
    for (const machine of cluster.machines) {
      // Server3 is none of the servers of failover2, and has nothing to remove.
      const { reasons } = await cluster.answer(machine);
      assert.deepEqual(reasons.filter(({ text }) => text.includes("can't yet confirm that the group")), []);
    }
  }));

Deno.test("apply: a change with which a group starts nowhere is undone, also if no command waits for it", () =>
  withCluster(async (cluster) => {
    const own = (script: string) =>
      `  failover2:
    servers: [server2, server1]
    resources:
      app2: { type: script, start: ${shellText(script)}, stop: ["true"], activation: { retries: 0 } }
`;
    for (const machine of cluster.machines) await cluster.write(machine, cluster.file({ groups: own("true") }));
    await cluster.start();
    const [server2, server3] = [cluster.machine("server2"), cluster.machine("server3")];
    const group = async () => (await cluster.answer(server2)).view.groups.find(({ name }) => name === "failover2")!;
    await cluster.carry("failover2", server2);
    const { epoch } = await group();
    const applied = await cluster.apply(
      server3,
      cluster.file({ groups: own("exit 7") }),
      "--allow-restart",
      "--wait",
      "0",
    );
    assert.equal(applied.status, 0, applied.text);
    await until("it is undone", async () => (await cluster.answer(server3)).file.generation === 2);
    await cluster.allRun(cluster.file({ groups: own("true") }));
    await until("it is online again", async () => {
      const { carrier, epoch: now } = await group();
      const seen = carrier && await cluster.answer(cluster.machine(carrier));
      return now > epoch && seen && seen.view.groups[1].status === "online";
    });
    const good = cluster.file({ groups: own("exit 0") });
    const again = await cluster.apply(server3, good, "--allow-restart");
    assert.equal(again.status, 0, again.text);
    await cluster.allRun(good);
  }));
