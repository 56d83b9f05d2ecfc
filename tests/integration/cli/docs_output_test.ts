/**
 * Every sample of Baton's output in README.md and docs/*.md is what Baton prints. To add a sample, add an entry for its
 * heading to `CHECKS`, or name it in `EXEMPT`. A failure shows the real output.
 */
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { inDirectory } from "../../kit/directory.ts";
import { ROOT } from "../../unit/docs_pages.ts";
import { type MASKS, samplesIn, shows } from "../../unit/docs_samples.ts";
import { withSimulated } from "./simulated_agent.ts";
import { baton } from "./accepting_agent.ts";

const read = (path: string) => Deno.readTextFileSync(join(ROOT, path));

/** The cluster of the samples in the manual. */
const SHOP = `cluster: shop
servers: { server1: 10.0.1.10, server2: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: shop-votes } }
groups:
  orders:
    resources:
      app: { type: service, service: orders, check: { type: tcp, port: 8080 } }
      vip: { type: aws-vip, ip: 10.1.0.20 }
`;

interface Check {
  /** Default: times, durations and the version. */
  masks?: (keyof typeof MASKS)[];
  /** Returns the real output for each sample under the heading. `commands`: those that the page shows with them. */
  print(commands: string[]): Promise<string[]>;
}

/** By page and heading. */
const CHECKS: Readonly<Record<string, Check>> = {
  "README.md: Read the status": {
    print: ([move, curl]) =>
      withSimulated(read("examples/recipes/nginx.yaml"), "b", async (b) => [await b.type(move!), await b.type(curl!)]),
  },
  "docs/overview.md: An example": {
    // These durations are promises.
    masks: ["directory"],
    print: async ([check]) => [
      await outputInDirectory(async (path) => {
        await Deno.writeTextFile(path, /^```yaml\n([^]*?)^```/m.exec(read("docs/overview.md"))![1]!);
        return [...argumentsOf(check!), "-c", path];
      }),
    ],
  },
  "docs/quick-start.md: In an empty AWS account": {
    masks: ["directory"],
    print: async ([init]) => [
      await outputInDirectory((
        path,
      ) => [...argumentsOf(init!.replace("$bucket", "baton-123456789012")), "--out", path]),
    ],
  },
  "docs/status.md: Read the status": {
    print: () => withSimulated(SHOP, "server1", async (agent) => [await agent.type("baton status")]),
  },
  "docs/status.md: Problems": {
    print: () =>
      withSimulated(SHOP, "server2", async (agent) => {
        agent.world.machine("server1").crash();
        await agent.run(30_000);
        return [await agent.type("baton status")];
      }),
  },
  "docs/status.md: The API": {
    print: ([curl]) => withSimulated(SHOP, "server1", async (agent) => [await agent.type(curl!)]),
  },
  "docs/history.md: Explain a failover with `baton why`": {
    print: () =>
      withSimulated(SHOP, "server2", async (agent) => {
        agent.world.machine("server1").crash();
        await agent.run(30_000);
        return [await agent.type("baton why")];
      }),
  },
  "docs/operating.md: Use commands in scripts": {
    print: () =>
      withSimulated(SHOP, "server2", async (agent) => {
        const done = await agent.type("baton move orders server2 --json");
        agent.world.machine("server1").deliver({ type: "operator", request: { op: "leave", by: "alice" } });
        await agent.run(5_000);
        return [done, await agent.type("baton move orders server1 --json")];
      }),
  },
};

/** The samples that are not checked here: the page, how the command or else the block begins, and the reason. */
const EXEMPT: readonly (readonly [page: string, begins: string, reason: string])[] = [
  ["docs/testing.md", "baton simulate ", "tests/sim/scenarios/slow/simulate_test.ts runs it"],
  ["docs/quick-start.md", "aws ", "output of the AWS CLI"],
  ["docs/quick-start.md", "curl -sI http://10.1.0.20/", "output of nginx"],
  ["docs/quick-start.md", "while sleep 1; do curl", "output of curl"],
  ["README.md", "port443 ", "tests/lab/systemd/reload_test.ts runs it"],
  ["docs/overview.md", "clients\n", "a diagram"],
  ["docs/architecture.md", "app ", "a diagram"],
  ["docs/safety.md", "(lease + pause + stop)", "a formula"],
  ["docs/checks.md", "check: {", "configuration"],
  ["docs/redis.md", "user baton ", "configuration of Redis, which tests/interop/protocols/redis_server.ts uses"],
  ["docs/migrating.md", "vrrp_script", "configuration of keepalived"],
  ["docs/plugins.md", '{"status"', "output of the reader's script"],
];

const argumentsOf = (command: string) => command.split(" ").slice(1);

/** Returns the output of a command. `prepare` gets the path of `cluster.yaml` in a new directory. */
function outputInDirectory(prepare: (path: string) => string[] | Promise<string[]>): Promise<string> {
  return inDirectory(async (directory) => {
    const { status, out, err } = await baton(await prepare(join(directory, "cluster.yaml")));
    assert.deepEqual({ status, err }, { status: 0, err: "" });
    return out;
  });
}

const ALL = globSync(["README.md", "docs/*.md"], { cwd: ROOT }).flatMap((page) =>
  samplesIn(read(page)).map((sample) => ({
    ...sample,
    place: `${page}: ${sample.heading}`,
    exemption: EXEMPT.find(([on, begins]) => on === page && (sample.command || sample.output).startsWith(begins)),
  }))
);
const CHECKED = ALL.filter(({ exemption }) => exemption === undefined);

Deno.test("docs: every sample of output has a check, or a reason why it needs none", () => {
  const unclaimed = CHECKED.filter(({ place }) => !(place in CHECKS))
    .map(({ place, command, output }) => `${place}: ${command || output.split("\n")[0]}`);
  assert.deepEqual(unclaimed, [], `add these to CHECKS, or to EXEMPT:\n${unclaimed.join("\n")}`);
  const unused = EXEMPT.filter((one) => !ALL.some(({ exemption }) => exemption === one));
  assert.deepEqual(unused, [], "no page has these any more");
});

for (const [place, { print, masks = ["time", "duration", "version"] as const }] of Object.entries(CHECKS)) {
  Deno.test(`${place}: the samples are what Baton prints`, async () => {
    const samples = CHECKED.filter((sample) => sample.place === place);
    assert.ok(samples.length > 0, "the page has no sample under this heading");
    const outputs = await print(samples.map(({ command }) => command));
    assert.equal(outputs.length, samples.length, "each sample under this heading needs its output in CHECKS");
    const wrong = samples.flatMap(({ output }, index) =>
      shows(output, outputs[index]!, masks) ? [] : [`The page shows:\n${output}\n\nBaton prints:\n${outputs[index]}`]
    );
    assert.ok(wrong.length === 0, wrong.join("\n\n"));
  });
}
