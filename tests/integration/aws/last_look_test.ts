import assert from "node:assert/strict";
import { type Agent, request } from "node:http";
import { request as secureRequest } from "node:https";
import "../../../core/aws/sdk.ts";
import "../../../core/aws/sdk_route53.ts";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { createImds } from "../../../core/aws/imds_client.ts";
import { lookedAt } from "../../../core/aws/lease.ts";
import { Route53Records } from "../../../core/aws/route53_client.ts";
import { connections } from "../../../core/aws/tunnel.ts";
import type { AwsWay } from "../../../core/aws/proxy_settings.ts";
import { Fault } from "../../../core/base/fault.ts";
import { faultOf } from "./helpers.ts";
import { FAR, type SlowEndpoint, slowEndpoint } from "./slow_endpoint.ts";

const REPLACED = "<ReplaceRouteResponse><requestId>1</requestId><return>true</return></ReplaceRouteResponse>";
const CHANGED =
  "<ChangeResourceRecordSetsResponse><ChangeInfo><Id>/change/C1</Id><Status>PENDING</Status></ChangeInfo></ChangeResourceRecordSetsResponse>";
const ROUTE = { tableId: "rtb-0000a002", destination: "10.1.0.20/32", eniId: "eni-5a3a7902" };

/** The ways to the endpoint, and what each waits for before it is up. */
const WAYS = ["plain", "TLS", "proxy"] as const;
type Way = typeof WAYS[number];

/** An agent as the clients of AWS have it, and how one request is sent with it. */
function agentOf(endpoint: SlowEndpoint, way: Way, maxSockets = 16) {
  const proxy = way === "proxy" ? endpoint.proxy : "none";
  const options = { connectMs: 2_000, keepAlive: true, maxSockets };
  const found = connections({ proxy, caBundle: endpoint.ca }, options);
  const agent: Agent = way === "plain" ? found.httpAgent : found.httpsAgent;
  const to = {
    plain: { host: "127.0.0.1", port: endpoint.plainPort },
    TLS: { host: "localhost", port: endpoint.tlsPort },
    proxy: { host: FAR, port: 443 },
  }[way];
  const send = (look: () => void, path: string) =>
    new Promise<void>((resolve, reject) => {
      const sent = lookedAt(look, () =>
        (way === "plain" ? request : secureRequest)({ ...to, path, method: "POST", agent }, (answer) => {
          answer.resume();
          answer.on("end", resolve);
        }));
      sent.on("error", reject);
      sent.end("body");
    });
  return { agent, send };
}

/** A lease that a test ends. */
function lease() {
  const state = { over: false, looked: 0 };
  const refusal = new Fault(6, "the lease is over");
  const look = () => {
    state.looked += 1;
    if (state.over) throw refusal;
  };
  return { state, refusal, look };
}

const refused = (send: Promise<void>, refusal: Fault) => assert.rejects(send, (error) => error === refusal);

for (const way of ["TLS", "proxy"] as const) {
  for (const stage of way === "TLS" ? ["beforeTls"] as const : ["beforeConnected", "beforeTls"] as const) {
    Deno.test(`last look: nothing is sent when the lease ends while ${way} comes up (${stage})`, async () => {
      await using endpoint = await slowEndpoint(REPLACED);
      const { agent, send } = agentOf(endpoint, way);
      const { state, refusal, look } = lease();
      endpoint[stage] = () => {
        assert.equal(state.looked, 0, "the look comes last");
        state.over = true;
        return Promise.resolve();
      };
      await refused(send(look, "/one"), refusal);
      assert.deepEqual([state.looked, endpoint.heard], [1, ""]);
      // In time it passes, however late the connection is.
      endpoint[stage] = () => new Promise((resolve) => setTimeout(resolve, 100));
      state.over = false;
      await send(look, "/two");
      assert.match(endpoint.heard, /^POST \/two HTTP\/1\.1\r\n/);
      agent.destroy();
    });
  }
}

for (const way of WAYS) {
  Deno.test(`last look: a new and a kept connection (${way}) get nothing of a request that is refused`, async () => {
    await using endpoint = await slowEndpoint(REPLACED);
    const { agent, send } = agentOf(endpoint, way);
    const { state, refusal, look } = lease();
    state.over = true;
    await refused(send(look, "/one"), refusal);
    assert.equal(endpoint.heard, "");
    state.over = false;
    await send(look, "/two");
    // It is kept from the next turn on.
    await new Promise((resolve) => setTimeout(resolve, 20));
    const heard = endpoint.heard;
    assert.match(heard, /^POST \/two /);
    assert.equal(Object.values(agent.freeSockets).flat().length, 1, "one is kept");
    state.over = true;
    await refused(send(look, "/three"), refusal);
    assert.equal(endpoint.heard, heard);
    agent.destroy();
  });

  Deno.test(`last look: who waits for a busy connection (${way}) is looked at when its turn comes`, async () => {
    await using endpoint = await slowEndpoint(REPLACED);
    const { agent, send } = agentOf(endpoint, way, 1);
    const first = lease();
    const second = lease();
    const asked = Promise.withResolvers<void>();
    const answer = Promise.withResolvers<void>();
    endpoint.beforeAnswer = () => {
      asked.resolve();
      return answer.promise;
    };
    const one = send(first.look, "/one");
    await asked.promise;
    const two = refused(send(second.look, "/two"), second.refusal);
    assert.equal(Object.values(agent.requests).flat().length, 1, "it waits");
    assert.deepEqual([first.state.looked, second.state.looked], [1, 0], "each is looked at by its own look");
    second.state.over = true;
    answer.resolve();
    await Promise.all([one, two]);
    assert.match(endpoint.heard, /^POST \/one /);
    assert.doesNotMatch(endpoint.heard, /two/);
    // The place of the one that was refused is free again.
    await send(first.look, "/three");
    agent.destroy();
  });
}

Deno.test("last look: a connection that does not come up in time, and one that breaks off, are errors of the request", async () => {
  await using endpoint = await slowEndpoint(REPLACED);
  const { send, agent } = agentOf(endpoint, "TLS");
  const { state, look } = lease();
  const never = Promise.withResolvers<void>();
  endpoint.beforeTls = () => never.promise;
  await assert.rejects(send(look, "/one"), { code: "ETIMEDOUT", message: /did not establish a connection/ });
  never.resolve();
  endpoint.beforeTls = () => Promise.reject(new Error("down")).catch(() => void agent.destroy());
  await assert.rejects(send(look, "/two"), { code: "ECONNRESET" });
  assert.deepEqual([state.looked, endpoint.heard], [0, ""]);
});

/** The way of a client to the endpoint over TLS. */
function wayTo({ tlsPort, ca }: SlowEndpoint): AwsWay {
  const url = `https://localhost:${tlsPort}`;
  return {
    proxy: "none",
    caBundle: ca,
    instead: {
      endpoints: { ec2: url, sts: url, route53: url, s3: url },
      imds: "http://127.0.0.1:1",
      region: "ap-northeast-1",
      credentials: () => Promise.resolve({ accessKeyId: "AKIA", secretAccessKey: "x" }),
    },
  };
}

/** Runs `change` while TLS comes up with the lease over, and again with it in time. */
async function throughTls(
  answer: string,
  change: (way: AwsWay, leaseRemainingMs: () => number) => Promise<unknown>,
): Promise<void> {
  await using endpoint = await slowEndpoint(answer);
  let leftMs = 5_000;
  endpoint.beforeTls = () => {
    leftMs = 20;
    return Promise.resolve();
  };
  const fault = await faultOf(change(wayTo(endpoint), () => leftMs));
  assert.match(fault.message, /was not sent: this server's lease on the group expires in 20 ms/);
  assert.equal(fault.uncertain, true);
  assert.equal(endpoint.heard, "");
  leftMs = 5_000;
  endpoint.beforeTls = () => new Promise((resolve) => setTimeout(resolve, 100));
  await change(wayTo(endpoint), () => leftMs);
  assert.match(endpoint.heard, /^POST /);
}

Deno.test("last look: a change of EC2 whose lease ends while TLS comes up is not sent, one in time is", () =>
  throughTls(REPLACED, async (way, leaseRemainingMs) => {
    const sdk = new Ec2Sdk({ callTimeoutMs: 3_000, way });
    try {
      await createEc2(sdk, { leaseRemainingMs }).replaceRoute(ROUTE, { signal: new AbortController().signal });
    } finally {
      sdk.close();
    }
  }));

Deno.test("last look: a change of Route 53 whose lease ends while TLS comes up is not sent, one in time is", () =>
  throughTls(CHANGED, async (way, leaseRemainingMs) => {
    const records = new Route53Records("Z0000000000000000001", { imds: createImds(), way });
    const record = { name: "db.example.com.", type: "A" as const, ttlSeconds: 5, values: ["10.0.0.1"] };
    await records.upsert(record, { signal: new AbortController().signal, leaseRemainingMs });
  }));
