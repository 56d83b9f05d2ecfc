import assert from "node:assert/strict";
import { startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { addressCases } from "./cases_addresses.ts";
import { creationCases } from "./cases_creation.ts";
import { deniedCases } from "./cases_denied.ts";
import { instanceCases } from "./cases_instances.ts";
import { malformedCases } from "./cases_malformed.ts";
import { networkCases } from "./cases_network.ts";
import { privateAddressCases } from "./cases_private_addresses.ts";
import { routeCases } from "./cases_routes.ts";
import { twoNetworkCases } from "./cases_two_networks.ts";
import { volumeCases } from "./cases_volumes.ts";
import { Conversation, type EndpointName } from "./conversation.ts";
import { withEnv } from "../../integration/environment/variables.ts";
import { clientEnv, startMoto } from "./moto.ts";
import { buildNetwork, type Network } from "./network.ts";
import { motoReader } from "./moto_reader.ts";

/** An instance of the sandbox takes that long to start or to stop, in milliseconds. */
const INSTANCE_DELAY_MS = 100;

/** An endpoint, and the environment of its read-only user. */
interface Endpoint extends AsyncDisposable {
  url: string;
  reader(): Promise<Record<string, string>>;
}

async function open(endpoint: EndpointName): Promise<Endpoint> {
  if (endpoint === "moto") {
    const moto = await startMoto();
    return {
      url: moto.url,
      reader: async () => {
        const { accessKeyId, secretAccessKey } = await motoReader(moto.url, moto.env);
        return { ...moto.env, AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
      },
      [Symbol.asyncDispose]: () => moto[Symbol.asyncDispose](),
    };
  }
  // The topology's own VPC stays beside what the script builds, as moto has its default VPC.
  const sandbox = await startSandbox(vipTopology(), {
    instanceDelayMs: INSTANCE_DELAY_MS,
    allow: { server2: ["ec2:Describe*"] },
  });
  return {
    url: sandbox.endpoint("server1"),
    reader: () => Promise.resolve(clientEnv(sandbox.endpoint("server2"))),
    [Symbol.asyncDispose]: () => sandbox.close(),
  };
}

function nameAll(session: Conversation, net: Network): void {
  session.name(net.vpc, "vpc");
  session.name(net.gateway, "gateway");
  session.name(net.mainTable, "mainTable");
  session.name(net.allocation, "allocation");
  session.name(net.publicIp, "publicIp");
  for (const [index, server] of net.servers.entries()) {
    session.name(net.tables[index], `table${index + 1}`);
    session.name(server.eni, `eni${index + 1}`);
    session.name(server.instance, `instance${index + 1}`);
    session.name(server.subnet, `subnet${index + 1}`);
  }
}

/** The requests of both users to one endpoint. */
interface EndpointRequests {
  actions: Map<string, number>;
  compared: number;
  differences: Set<string>;
}

const requestsByEndpoint = new Map<EndpointName, EndpointRequests>();

async function conversation(
  endpoint: EndpointName,
  url: string,
  env: Record<string, string>,
  play: (session: Conversation) => Promise<void>,
): Promise<void> {
  await withEnv(env, async () => {
    const session = await Conversation.open(endpoint, url);
    try {
      await play(session);
    } finally {
      session.close();
      const sum = requestsByEndpoint.get(endpoint) ??
        { actions: new Map<string, number>(), compared: 0, differences: new Set() };
      for (const [action, count] of session.actions) sum.actions.set(action, (sum.actions.get(action) ?? 0) + count);
      sum.compared += session.compared;
      for (const name of session.differences) sum.differences.add(name);
      requestsByEndpoint.set(endpoint, sum);
    }
  });
}

function conform(session: Conversation): void {
  const problems = session.problems.splice(0);
  assert.equal(problems.length, 0, `\n${problems.join("\n")}\n`);
}

for (const endpoint of ["sandbox", "moto"] as const) {
  Deno.test(`conformance: ${endpoint} answers every request of the script as it must`, async (t) => {
    await using server = await open(endpoint);
    let net: Network | undefined;
    await conversation(endpoint, server.url, clientEnv(server.url), async (session) => {
      const built = net = await session.need("the network", buildNetwork(session.client));
      nameAll(session, built);
      for (
        const group of [
          networkCases,
          creationCases,
          routeCases,
          twoNetworkCases,
          addressCases,
          instanceCases,
          privateAddressCases,
          volumeCases,
          malformedCases,
        ]
      ) {
        await t.step(group.name, async () => {
          await group(session, built);
          conform(session);
        });
      }
    });
    const readerEnv = await server.reader();
    await conversation(endpoint, readerEnv.AWS_ENDPOINT_URL_EC2!, readerEnv, async (session) => {
      await t.step(deniedCases.name, async () => {
        await deniedCases(session, net!);
        conform(session);
      });
    });
  });
}

Deno.test("conformance: both endpoints were sent the same requests", () => {
  const [sandbox, moto] = [requestsByEndpoint.get("sandbox"), requestsByEndpoint.get("moto")];
  assert.ok(sandbox && moto, "a conversation did not take place");
  // These are polled, so their counts depend on timing.
  const polled = ["DescribeInstances", "DescribeVolumes", "DescribeSnapshots"];
  const counts = ({ actions }: EndpointRequests) =>
    Object.fromEntries([...actions].filter(([action]) => !polled.includes(action)).sort());
  assert.deepEqual(counts(sandbox), counts(moto));
  assert.equal(sandbox.compared, moto.compared);
  assert.deepEqual([...sandbox.differences].sort(), [...moto.differences].sort());
  const total = (one: EndpointRequests) => [...one.actions.values()].reduce((sum, count) => sum + count, 0);
  console.log(
    `conformance: ${sandbox.actions.size} actions; ${total(sandbox)} requests to the sandbox, ${
      total(moto)
    } to moto; ` +
      `${sandbox.compared} answers compared on each; ${moto.differences.size} known differences of moto`,
  );
});

Deno.test("conformance: exactly the observed differences are documented", async () => {
  const text = await Deno.readTextFile(new URL("../../../sandbox/differences.md", import.meta.url));
  const [, list = ""] = /\n## EC2: differences of moto\n(.*?)\n## /s.exec(text) ?? [];
  const written = [...list.matchAll(/^- `([a-z-]+)`/gm)].map((match) => match[1]!);
  assert.deepEqual(written.toSorted(), [...requestsByEndpoint.get("moto")?.differences ?? []].sort());
});
