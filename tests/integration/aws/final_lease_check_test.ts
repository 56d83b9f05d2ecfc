import assert from "node:assert/strict";
import { type Agent, request } from "node:http";
import { request as secureRequest } from "node:https";
import "../../../core/aws/sdk.ts";
import "../../../core/aws/sdk_route53.ts";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { createImds } from "../../../core/aws/imds_client.ts";
import { withPreWriteCheck } from "../../../core/aws/lease.ts";
import { Route53Records } from "../../../core/aws/route53_client.ts";
import { connections } from "../../../core/aws/tunnel.ts";
import type { AwsWay } from "../../../core/aws/proxy_settings.ts";
import { Fault } from "../../../core/base/fault.ts";
import { sleep } from "../../kit/wait.ts";
import { faultOf } from "./helpers.ts";
import { PROXIED_HOST, type SlowEndpoint, slowEndpoint } from "./slow_endpoint.ts";

const REPLACED = "<ReplaceRouteResponse><requestId>1</requestId><return>true</return></ReplaceRouteResponse>";
const CHANGED =
  "<ChangeResourceRecordSetsResponse><ChangeInfo><Id>/change/C1</Id><Status>PENDING</Status></ChangeInfo></ChangeResourceRecordSetsResponse>";
const ROUTE = { tableId: "rtb-0000a002", destination: "10.1.0.20/32", eniId: "eni-5a3a7902" };

/** The transports to the endpoint. Each has different steps before its connection is ready. */
const TRANSPORTS = ["plain", "TLS", "proxy"] as const;
type Transport = typeof TRANSPORTS[number];

/** Returns an HTTP agent like that of the AWS clients, and a function that sends one request with it. */
function agentOf(endpoint: SlowEndpoint, transport: Transport, maxSockets = 16) {
  const proxy = transport === "proxy" ? endpoint.proxy : "none";
  const options = { connectMs: 2_000, keepAlive: true, maxSockets };
  const found = connections({ proxy, caBundle: endpoint.ca }, options);
  const agent: Agent = transport === "plain" ? found.httpAgent : found.httpsAgent;
  const to = {
    plain: { host: "127.0.0.1", port: endpoint.plainPort },
    TLS: { host: "localhost", port: endpoint.tlsPort },
    proxy: { host: PROXIED_HOST, port: 443 },
  }[transport];
  const send = (checkLease: () => void, path: string) =>
    new Promise<void>((resolve, reject) => {
      const sent = withPreWriteCheck(checkLease, () =>
        (transport === "plain" ? request : secureRequest)({ ...to, path, method: "POST", agent }, (answer) => {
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
  const checkLease = () => {
    state.looked += 1;
    if (state.over) throw refusal;
  };
  return { state, refusal, look: checkLease };
}

const refused = (send: Promise<void>, refusal: Fault) => assert.rejects(send, (error) => error === refusal);

for (const transport of ["TLS", "proxy"] as const) {
  for (const stage of transport === "TLS" ? ["beforeTls"] as const : ["beforeConnected", "beforeTls"] as const) {
    Deno.test(`final lease check: nothing is sent if the lease ends while ${transport} is connecting (${stage})`, async () => {
      await using endpoint = await slowEndpoint(REPLACED);
      const { agent, send } = agentOf(endpoint, transport);
      const { state, refusal, look: checkLease } = lease();
      endpoint[stage] = () => {
        assert.equal(state.looked, 0, "the look comes last");
        state.over = true;
        return Promise.resolve();
      };
      await refused(send(checkLease, "/one"), refusal);
      assert.deepEqual([state.looked, endpoint.received], [1, ""]);
      // With a valid lease the request is sent, however slow the connection is.
      endpoint[stage] = () => sleep(100);
      state.over = false;
      await send(checkLease, "/two");
      assert.match(endpoint.received, /^POST \/two HTTP\/1\.1\r\n/);
      agent.destroy();
    });
  }
}

for (const transport of TRANSPORTS) {
  Deno.test(`final lease check: no byte of a refused request reaches a new or a reused connection (${transport})`, async () => {
    await using endpoint = await slowEndpoint(REPLACED);
    const { agent, send } = agentOf(endpoint, transport);
    const { state, refusal, look: checkLease } = lease();
    state.over = true;
    await refused(send(checkLease, "/one"), refusal);
    assert.equal(endpoint.received, "");
    state.over = false;
    await send(checkLease, "/two");
    // The connection returns to the pool in the next turn of the event loop.
    await sleep(20);
    const heard = endpoint.received;
    assert.match(heard, /^POST \/two /);
    assert.equal(Object.values(agent.freeSockets).flat().length, 1, "one is kept");
    state.over = true;
    await refused(send(checkLease, "/three"), refusal);
    assert.equal(endpoint.received, heard);
    agent.destroy();
  });

  Deno.test(`final lease check: a request that waits for a busy connection (${transport}) is checked when its turn comes`, async () => {
    await using endpoint = await slowEndpoint(REPLACED);
    const { agent, send } = agentOf(endpoint, transport, 1);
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
    assert.match(endpoint.received, /^POST \/one /);
    assert.doesNotMatch(endpoint.received, /two/);
    // The refused request has freed its connection slot.
    await send(first.look, "/three");
    agent.destroy();
  });
}

Deno.test("final lease check: a connection timeout and a broken connection fail the request", async () => {
  await using endpoint = await slowEndpoint(REPLACED);
  const { send, agent } = agentOf(endpoint, "TLS");
  const { state, look: checkLease } = lease();
  const never = Promise.withResolvers<void>();
  endpoint.beforeTls = () => never.promise;
  await assert.rejects(send(checkLease, "/one"), { code: "ETIMEDOUT", message: /did not establish a connection/ });
  never.resolve();
  endpoint.beforeTls = () => Promise.reject(new Error("down")).catch(() => void agent.destroy());
  await assert.rejects(send(checkLease, "/two"), { code: "ECONNRESET" });
  assert.deepEqual([state.looked, endpoint.received], [0, ""]);
});

/** Returns the settings with which a client reaches the endpoint over TLS. */
function accessTo({ tlsPort, ca }: SlowEndpoint): AwsWay {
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

/** Runs `change` twice: with the lease expiring during the TLS handshake, and with a valid lease. */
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
  const fault = await faultOf(change(accessTo(endpoint), () => leftMs));
  assert.equal(fault.symptom, "no-lease");
  assert.match(fault.message, / 20 ms\b/);
  assert.equal(fault.uncertain, true);
  assert.equal(endpoint.received, "");
  leftMs = 5_000;
  endpoint.beforeTls = () => sleep(100);
  await change(accessTo(endpoint), () => leftMs);
  assert.match(endpoint.received, /^POST /);
}

Deno.test("final lease check: an EC2 change is not sent if its lease ends during the TLS handshake, and is sent otherwise", () =>
  throughTls(REPLACED, async (way, leaseRemainingMs) => {
    const sdk = new Ec2Sdk({ callTimeoutMs: 3_000, way });
    try {
      await createEc2(sdk, { leaseRemainingMs }).replaceRoute(ROUTE, { signal: new AbortController().signal });
    } finally {
      sdk.close();
    }
  }));

Deno.test("final lease check: a Route 53 change is not sent if its lease ends during the TLS handshake, and is sent otherwise", () =>
  throughTls(CHANGED, async (way, leaseRemainingMs) => {
    const records = new Route53Records("Z0000000000000000001", { imds: createImds(), way });
    const record = { name: "db.example.com.", type: "A" as const, ttlSeconds: 5, values: ["10.0.0.1"] };
    await records.upsert(record, { signal: new AbortController().signal, leaseRemainingMs });
  }));
