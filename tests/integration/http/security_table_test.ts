/** Authorization: every API request with every kind of credentials, from this machine and from others. */
import assert from "node:assert/strict";
import { directRequest } from "../../../core/base/direct_request.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import type { Right } from "../../../core/http/access.ts";
import { MAX_BODY_BYTES } from "../../../core/http/exchange.ts";
import type { Route } from "../../../core/http/route.ts";
import { allRoutes } from "../../../core/http/routes.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import { hashesPath, hashOf, newToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { viewOf } from "../../unit/http/agent_view.ts";
import { sampleOutage } from "../../unit/http/sample_outage.ts";
import { agentOf, operationsOf } from "../../unit/http/endpoint.ts";
import { certificates } from "../plugins/certificates.ts";

const ROUTES = await allRoutes(FEATURES);

const OWN = "0".repeat(64);
const [VIEW, OPERATE] = [newToken("view"), newToken("operate")];

/** The parts of a request. */
const KINDS = {
  "no token": {},
  "the agent's own token": { Authorization: `Bearer ${OWN}` },
  "view": { Authorization: `Bearer ${VIEW}` },
  "operate": { Authorization: `Bearer ${OPERATE}` },
  "a wrong token": { Authorization: `Bearer ${newToken("operate")}` },
  "an oversized token": { Authorization: `Bearer ${OPERATE.repeat(80)}` },
  "a malformed token": { Authorization: OPERATE },
  "operate, an oversized body": { Authorization: `Bearer ${OPERATE}` },
  "operate, a malformed body": { Authorization: `Bearer ${OPERATE}` },
  "operate, another host": { Authorization: `Bearer ${OPERATE}`, Host: "evil.example" },
} as const;
type Kind = keyof typeof KINDS;

/** The expected HTTP statuses, in the order of `KINDS`. */
const EXPECTED: Readonly<Record<"http" | "https", Readonly<Record<Right, readonly number[]>>>> = {
  http: {
    none: [200, 200, 200, 200, 200, 200, 200, 200, 200, 200],
    view: [200, 200, 200, 200, 401, 401, 401, 200, 200, 421],
    operate: [401, 200, 403, 200, 401, 401, 401, 413, 400, 421],
  },
  https: {
    none: [200, 200, 200, 200, 200, 200, 200, 200, 200, 200],
    view: [401, 401, 200, 200, 401, 401, 401, 200, 200, 421],
    operate: [401, 401, 403, 200, 401, 401, 401, 413, 400, 421],
  },
};

/** Values for all fields of requests. */
const FIELDS: Readonly<Record<string, unknown>> = {
  group: "failover1",
  target: "failover1",
  to: "server2",
  monitor: "httpw1",
  server: "server2",
  file: "cluster: c",
  all: false,
  how: "move",
  carrier: "server1",
  probed: true,
  outageMs: 210,
  promisedMs: 60_000,
  limitMs: 60_000,
};

function bodyFor({ method, body = {} }: Route, kind: Kind): string | undefined {
  if (method === "GET") return undefined;
  if (kind === "operate, an oversized body") return "x".repeat(MAX_BODY_BYTES + 1);
  if (kind === "operate, a malformed body") return '{"group": ';
  return JSON.stringify(Object.fromEntries(Object.keys(body).map((name) => [name, FIELDS[name]])));
}

Deno.test("the security table: every request of the API with every kind of credentials", () =>
  inDirectory(async (stateDir) => {
    // A client checks the certificate for the name that it sends in `Host`.
    const { ca } = await certificates(stateDir, "localhost,DNS:evil.example");
    await Deno.writeTextFile(hashesPath(stateDir), JSON.stringify({ view: hashOf(VIEW), operate: hashOf(OPERATE) }));
    let done = 0;
    const did = <Result>(result: Result) => () => {
      done += 1;
      return result;
    };
    const outcome = { generation: 1, digest: "d", reach: "live" as const, order: [], late: [], warnings: [] };
    const agent = agentOf({
      view: () => viewOf(),
      operations: {
        ...operationsOf(did(undefined)),
        statuses: { read: did(Promise.resolve({ server: "server1", statuses: {}, missing: [] })) },
      },
      drills: {
        begin: did(Promise.resolve({ carrier: "server1", to: "server2", isolationMs: null, shortened: false })),
        end: did(undefined),
      },
      engineState: did({}),
      history: {
        read: did(Promise.resolve({ server: "server1", nowMs: 0, records: [], missing: [] })),
        why: () => Promise.resolve({ whyReport: sampleOutage(), missing: [] }),
      },
      recoverMirror: did(Promise.resolve("done")),
      apply: did(Promise.resolve(outcome)),
      preflight: did(Promise.resolve({ own: null, peers: {}, readiness: [] })),
    });
    const at = { host: "127.0.0.1", port: 0 };
    const https = {
      at: { host: "localhost", port: 0 },
      certificate: `${stateDir}/server.pem`,
      key: `${stateDir}/server.key`,
    };
    const server = await serveStatus({
      features: FEATURES,
      at,
      https,
      agent,
      token: OWN,
      stateDir,
      version: "1",
      names: [],
    });
    let requestCount = 0;
    const ask = (url: string, route: Route, kind: Kind) =>
      new Promise<number>((resolve, reject) => {
        // A new address for each request: too many wrong tokens would block one.
        const localAddress = `127.1.${requestCount >> 8}.${requestCount++ & 255}`;
        const options = { method: route.method, headers: KINDS[kind], ca, localAddress };
        const request = directRequest(`${url}${route.path.replace("{group}", "failover1")}`, options, (response) => {
          resolve(response.statusCode!);
          response.destroy();
        });
        request.on("error", reject);
        request.end(bodyFor(route, kind));
      });
    try {
      const kinds = Object.keys(KINDS) as Kind[];
      let allowed = 0;
      for (const scheme of ["http", "https"] as const) {
        const url = scheme === "http" ? server.url : server.httpsUrl!;
        for (const route of ROUTES) {
          const answers = await Promise.all(kinds.map((kind) => ask(url, route, kind)));
          // Only operations have a body.
          const bodyless = route.method === "GET" ? [400, 413] : [];
          const expected = EXPECTED[scheme][route.right].map((status) => bodyless.includes(status) ? 200 : status);
          assert.deepEqual(answers, expected, `${scheme} ${route.method} ${route.path}: ${kinds.join(", ")}`);
          if (route.right === "operate") allowed += expected.filter((status) => status === 200).length;
        }
      }
      assert.equal(done, allowed, "nothing else reached the agent");
    } finally {
      await server.close();
    }
  }));
