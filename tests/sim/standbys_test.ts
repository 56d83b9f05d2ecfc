/** The histories end with all servers and groups up. Here some stay down, and the groups depend on each other. */
import assert from "node:assert/strict";
import { Random } from "../../core/simulation/random.ts";
import { ScenarioRunner } from "./scenarios/scenario_runner.ts";
import { losePower } from "./power_loss.ts";

const SEEDS = Number(Deno.env.get("BATON_SEEDS") ?? 60);

function worldAfter(commands) {
  let world;
  const runner = new ScenarioRunner((made) => world = made);
  for (const command of commands) runner.perform(command.replace(/ +/g, " ").trim());
  return world;
}

function commandsOf(random) {
  const servers = ["server1", "server2", "server3", "server4"].slice(0, random.pick([2, 2, 3, 3, 4]));
  const vote = servers.length === 3 ? "" : random.pick(["", "witness", "witness", "tie-breaker"]);
  const group = (name, before) =>
    `group ${name} resources=${name}1 servers=${random.pick([servers, servers, servers.toReversed(), ["server1"]])} ` +
    `${random.pick(["", "", "", "failover=manual"])} ${
      before ? `start-after=${before}${random.pick(["", "", ":same"])}` : ""
    }`;
  const [server, name] = [random.pick(servers.slice(1)), random.pick(["db", "app"])];
  return [
    `cluster servers=${servers} ${vote} ${random.pick(["", "", "fence=auto"])}`,
    ...[group("db"), group("app", "db"), group("web", "app"), "start all", "run 6s"],
    random.pick([`crash ${server}`, `leave ${server}`, `drain ${server}`, `stop ${name}`, `freeze ${name}`, "run 1s"]),
    "run 8s",
  ];
}

Deno.test("a server that the status names as a standby takes over after a power loss", () => {
  let promises = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const commands = commandsOf(new Random(seed));
    try {
      promises += losePower(worldAfter(commands)).length;
    } catch (error) {
      assert.fail(`${error.message}:\n${commands.join("\n")}`);
    }
  }
  assert.ok(promises > SEEDS / 4, `only ${promises} failovers were promised`);
});
