import assert from "node:assert/strict";
import { join } from "node:path";
import { type ApplyCluster, NAMES, startedAt, withCluster } from "./apply_cluster.ts";
import { assertContains } from "./facts.ts";
import { ON_WINDOWS, shellText } from "./system.ts";
import { sleep, until } from "../../kit/wait.ts";
import { answerOf } from "../../kit/agents.ts";

/** The additional time that Wine needs to start the process of a drop-in, in milliseconds. */
const SLOWER_MS = ON_WINDOWS ? 3_000 : 0;

const ADDED = `  failover2:
    servers: [server1, server2, server3]
    resources:
      app2: { type: script, start: ["true"], stop: ["true"] }
`;

Deno.test("apply: a changed monitor interval takes effect at once, without an agent restart or a group move", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server2 = cluster.machine("server2");
    const before = await startedAt(cluster);
    const epoch = (await answerOf(server2)).view.groups[0]!.epoch;
    const text = cluster.file({ interval: "3s" });
    const { status, text: output, answer } = await cluster.apply(server2, text, "--json");
    assert.equal(status, 0, output);
    const { keys, change } = JSON.parse(answer);
    assert.deepEqual(keys, [{ key: "monitors.awsazw1.interval", from: "2s", to: "3s" }]);
    assert.equal(change.reach, "live");
    await cluster.allRun(text);
    assert.deepEqual(await startedAt(cluster), before);
    const seen = await answerOf(server2);
    assert.deepEqual([seen.view.groups[0]!.carrier, seen.view.groups[0]!.epoch], ["server1", epoch]);
    assert.equal(seen.file.generation, 1);
    for (const { directory } of cluster.machines) {
      assert.equal(await Deno.readTextFile(join(directory, "cluster.yaml")), text);
      assert.equal(
        JSON.parse(await Deno.readTextFile(join(directory, "state/committed.json"))).previous.text,
        cluster.file(),
      );
    }
    // An equivalent configuration only increases the generation.
    const again = await cluster.apply(server2, `# a comment\n${text}`);
    assert.equal(again.status, 0, again.text);
    assert.deepEqual(await startedAt(cluster), before);
  }));

Deno.test("apply: a new group needs no agent restart; a changed emergencyStop needs --allow-restart, and restarts the active servers last", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server3 = cluster.machine("server3");
    const [before, text] = [await startedAt(cluster), cluster.file({ groups: ADDED })];
    const epoch = (await answerOf(server3)).view.groups[0]!.epoch;
    const added = await cluster.apply(server3, text, "--json");
    assert.equal(added.status, 0, added.text);
    const { change, results } = JSON.parse(added.answer);
    assert.equal(change.reach, "live");
    // The command returns when the new group is up.
    assertContains(results, { about: "failover2", state: "done", text: /server\d/ });
    await cluster.allRun(text);
    assert.deepEqual(await startedAt(cluster), before);
    const [first] = (await answerOf(server3)).view.groups;
    assert.deepEqual([first!.carrier, first!.epoch], ["server1", epoch]);

    const four = cluster.file({ groups: ADDED, servers: 4, top: "emergencyStop: reboot\n" });
    const refused = await cluster.apply(server3, four, "--json");
    assert.equal(refused.status, 1, refused.text);
    const { why, error } = JSON.parse(refused.answer);
    assertContains(why, { kind: "has-to-move" });
    assertContains(why, { group: "failover1", server: "server1" });
    assertContains(why, { group: "failover2", server: /^server\d$/ });
    assert.match(error, /--allow-restart/);
    const activeServers = (await answerOf(server3)).view.groups.map(({ carrier: activeServer }) => activeServer);
    const grown = await cluster.apply(server3, four, "--allow-restart", "--json");
    assert.equal(grown.status, 0, grown.text);
    const order = JSON.parse(grown.answer).results.map(({ about }) => about).filter((name) => NAMES.includes(name));
    const wanted = [...NAMES].sort((a, b) => Number(activeServers.includes(a)) - Number(activeServers.includes(b)));
    assert.deepEqual(order, wanted, `carriers: ${activeServers.join(", ")}`);
    await cluster.allRun(four);
    await until("a majority of four carries both groups", async () => {
      const seen = await server3.status();
      return seen?.view.votes.total === 4 &&
        seen.view.groups.every(({ carrier: activeServer }) => activeServer !== null);
    });
  }));

Deno.test("apply: a change that one server refuses, or that is unsafe in a running cluster, changes nothing anywhere", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const [server1, server2] = [cluster.machine("server1"), cluster.machine("server2")];
    // A drop-in that the third server lacks, and that is too large to be sent with the configuration.
    for (const { directory } of [server1, server2]) {
      await Deno.mkdir(join(directory, "plugins"));
      await Deno.writeTextFile(
        join(directory, "plugins", "well.ts"),
        `export default { kind: "monitor", description: "Well.", options: {},
  check: () => Promise.resolve({ status: "normal", message: "" }) };\n// ${"x".repeat(200_000)}\n`,
      );
    }
    const before = await startedAt(cluster);
    const odd = `${cluster.file()}  well1: { type: well, recovery: { target: LocalServer } }\n`;
    const refused = await cluster.apply(server1, odd, "--allow-restart", "--json");
    assert.equal(refused.status, 1, refused.text);
    const { why } = JSON.parse(refused.answer);
    assert.equal(why.kind, "not-accepted");
    assertContains(why.servers, { server: "server3", why: { message: /cluster\.yaml:.*well/ } });

    const two = cluster.file().replace("  server3:", "  server5:").replaceAll(
      /server3: \{ (start|eni)/g,
      "server5: { $1",
    ).replace("[server1, server2, server3]", "[server1, server2, server5]");
    const votes = await cluster.apply(server1, two, "--allow-restart");
    assert.equal(votes.status, 1, votes.text);
    assert.match(votes.text, /\b2 changes.*removes server3, adds server5/);

    assert.deepEqual(await startedAt(cluster), before);
    for (const { directory } of cluster.machines) {
      assert.equal(await Deno.readTextFile(join(directory, "cluster.yaml")), cluster.file());
      await assert.rejects(Deno.stat(join(directory, "cluster.yaml.next")), Deno.errors.NotFound);
    }
    assert.equal((await answerOf(server1)).file.generation, 0);
  }));

Deno.test("apply: a server that was down during the change fetches the configuration when it returns", () =>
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
      async () => (await server1.status())?.view.servers.find(({ name }) => name === "server3")?.status === "offline",
    );
    const text = cluster.file({ interval: "3s" });
    const missed = await cluster.apply(server1, text, "--json");
    assert.equal(missed.status, 1, missed.text);
    assertContains(JSON.parse(missed.answer).why, { kind: "unheard", server: "server3" });
    assert.match(missed.answer, /--without server3/);
    const wrong = await cluster.apply(server1, text, "--without", "server2", "--json");
    assert.deepEqual(JSON.parse(wrong.answer).why, { kind: "not-absent", server: "server2" });
    const { status, text: output } = await cluster.apply(server1, text, "--without", "server3");
    assert.equal(status, 0, output);
    await cluster.allRun(text, ["server1", "server2"]);
    server3.start();
    await cluster.allRun(text);
    const seen = await answerOf(server3);
    assert.equal(seen.file.generation, 1);
    assertContains(seen.reasons.find(({ code }) => code === "file"), {
      kind: "file-fetched",
      generation: 1,
      peer: /^server[12]$/,
    });
    await until(
      "server2 sees that all have generation 1",
      async () => (await server2.status())?.file.others.every(({ generation }) => generation === 1) === true,
    );
  }));

Deno.test("apply: a server that is killed between prepare and commit fetches the configuration later, and the others wait for it", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const [server1, server2, server3] = ["server1", "server2", "server3"].map((name) => cluster.machine(name));
    // Server2 validates the configuration slowly, so that server3 can be killed after it has accepted.
    await Deno.mkdir(join(server1.directory, "plugins"));
    await Deno.writeTextFile(
      join(server1.directory, "plugins", "well.ts"),
      `if (import.meta.url.includes("server2")) await new Promise((resolve) => setTimeout(resolve, ${
        4_000 + SLOWER_MS
      }));
export default { kind: "monitor", description: "Well.", options: {},
  check: () => Promise.resolve({ status: "normal", message: "" }) };\n`,
    );
    // This change restarts all agents, one after the other.
    const file = cluster.file({ top: "emergencyStop: reboot\n" });
    const text = `${file}  well1: { type: well, recovery: { target: LocalServer } }\n`;
    const applied = cluster.apply(server1!, text, "--allow-restart", "--wait", "0", "--json");
    const next = join(server3!.directory, "cluster.yaml.next");
    await until("server3 has prepared it", async () => (await Deno.readTextFile(next).catch(() => "")) === text);
    // Server3 validates the drop-in in under a second, and server2 in four.
    await sleep(2_500 + SLOWER_MS);
    await server3!.kill();
    const { status, text: output, answer } = await applied;
    assert.equal(status, 0, output);
    const { generation, late } = JSON.parse(answer).applied;
    assert.deepEqual([generation, late.map(({ server }) => server)], [1, ["server3"]]);
    assert.match(late[0].why, /TCP.*listening/);
    await cluster.allRun(text, ["server2"]);
    await until(
      "server1 waits for server3",
      async () => (await server1!.status())?.file.waits?.kind === "comes-before",
    );
    assert.equal((await answerOf(server1!)).view.groups[0]?.carrier, "server1");
    const shown = await server1.ask("status", "--json");
    assertContains(JSON.parse(shown.answer).problems, {
      kind: "file-differs",
      severity: "warning",
      subject: { name: "server1" },
      facts: { is: "before", waits: { kind: "comes-before", server: "server3" } },
    });

    assert.equal(await Deno.readTextFile(join(server3!.directory, "cluster.yaml")), cluster.file());
    server3!.start();
    await cluster.allRun(text);
    await until(
      "the group is carried again",
      async () => typeof (await server2!.status())?.view.groups[0]?.carrier === "string",
    );
  }));

Deno.test("apply: changed options of one group move that group once; no agent restarts, and the other group stays where it is", () =>
  withCluster(async (cluster) => {
    const own = (mark: string) =>
      `  failover2:
    servers: [server2, server1]
    resources:
      app2: { type: script, start: ${shellText(`echo ${mark}>>${join(cluster.directory, "started")}`)}, stop: ["true"] }
`;
    for (const machine of cluster.machines) await cluster.write(machine, cluster.file({ groups: own("old") }));
    await cluster.start();
    const [server1, server3] = [cluster.machine("server1"), cluster.machine("server3")];
    const groups = async () => {
      const seen = await answerOf(server1);
      return Object.fromEntries(seen.view.groups.map((one) => [one.name, one]));
    };
    await cluster.moveGroupTo("failover2", cluster.machine("server2"));
    const [started, before] = [await startedAt(cluster), await groups()];
    const seenStarts = async () =>
      (await Deno.readTextFile(join(cluster.directory, "started")).catch(() => "")).replaceAll("\r", "");
    await until("its program has run", async () => await seenStarts() !== "");
    const starts = await seenStarts();

    const text = cluster.file({ groups: own("new") });
    const refused = await cluster.apply(server3, text, "--json");
    assert.equal(refused.status, 1, refused.text);
    assertContains(JSON.parse(refused.answer).why, {
      kind: "has-to-move",
      restart: false,
      groups: [{ group: "failover2", server: "server2" }],
    });
    const { status, text: output, answer } = await cluster.apply(server3, text, "--allow-restart", "--json");
    assert.equal(status, 0, output);
    assert.equal(JSON.parse(answer).change.reach, "groups");
    await cluster.allRun(text);
    assert.deepEqual(await startedAt(cluster), started);
    const after = await groups();
    assert.deepEqual([after.failover1!.carrier, after.failover1!.epoch], ["server1", before.failover1!.epoch]);
    await until("failover2 is online on server1", async () => {
      const { carrier: activeServer, status } = (await groups()).failover2!;
      return activeServer === "server1" && status === "online";
    });
    // It was started with the new options.
    assert.equal(await seenStarts(), `${starts}new\n`);
    // Server2 uses the new options too, although its agent has never restarted.
    const moved = await server3.ask("move", "failover2", "server2");
    assert.equal(moved.status, 0, moved.text);
    assert.equal(await seenStarts(), `${starts}new\nnew\n`);
    for (const machine of cluster.machines) {
      // Server3 is not a server of failover2, so its startup cleanup has nothing to remove.
      const { reasons } = await answerOf(machine);
      assert.deepEqual(reasons.filter(({ code }) => code === "sweep-failed"), []);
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
    const group = async () => (await answerOf(server2)).view.groups.find(({ name }) => name === "failover2")!;
    await cluster.moveGroupTo("failover2", server2);
    const { epoch } = await group();
    const applied = await cluster.apply(
      server3,
      cluster.file({ groups: own("exit 7") }),
      "--allow-restart",
      "--wait",
      "0",
    );
    assert.equal(applied.status, 0, applied.text);
    await until("it is undone", async () => (await answerOf(server3)).file.generation === 2);
    await cluster.allRun(cluster.file({ groups: own("true") }));
    await until("it is online again", async () => {
      const { carrier: activeServer, epoch: now } = await group();
      const seen = activeServer && await answerOf(cluster.machine(activeServer));
      return now > epoch && seen && seen.view.groups[1].status === "online";
    });
    const good = cluster.file({ groups: own("exit 0") });
    const again = await cluster.apply(server3, good, "--allow-restart");
    assert.equal(again.status, 0, again.text);
    await cluster.allRun(good);
  }));
