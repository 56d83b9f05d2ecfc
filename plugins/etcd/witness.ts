/**
 * The `etcd` witness: an additional quorum vote, stored as one key for each group in an existing etcd cluster. A key is
 * written in a transaction that compares its revision.
 *
 * @module
 */
import type { PluginContext, WitnessPlugin } from "../../core/plugin/contract.ts";
import { EtcdClient } from "./client.ts";
import { ClientCache } from "../lib/aws_store_options.ts";
import { witnessPreflight } from "../lib/witness_preflight.ts";

/** Options of `etcd`. */
export interface EtcdOptions {
  endpoints: string[];
  prefix: string;
  user?: string;
  passwordFile?: string;
  caFile?: string;
  certFile?: string;
  keyFile?: string;
}

const CLIENTS = new ClientCache<EtcdClient>();

const etcd: WitnessPlugin<EtcdOptions> = {
  kind: "quorum",
  description: "A witness in etcd 3.4 or later, on machines outside the cluster. It adds one quorum vote, which only " +
    "one side of a network partition can win.",
  vote: "sound",
  options: {
    endpoints: {
      type: "strings",
      required: true,
      description:
        "client URLs of the members of one etcd cluster, such as https://etcd1:2379; Baton tries them in turn",
    },
    prefix: { type: "string", default: "/baton/", description: "prefix of the etcd keys that Baton writes" },
    user: { type: "string", description: "etcd user, if authentication is enabled" },
    passwordFile: { type: "path", description: "file that contains the etcd user's password" },
    caFile: { type: "path", description: "PEM file with the CA certificate that signed etcd's server certificates" },
    certFile: {
      type: "path",
      description: "PEM file with a TLS client certificate; if etcd authentication is enabled, also set `user`",
    },
    keyFile: { type: "path", description: "PEM file with the private key of certFile" },
  },
  defaults: { intervalMs: 5_000, timeoutMs: 3_000 },

  validate(options) {
    const problems = options.endpoints.flatMap((endpoint) => {
      const problem = endpointProblem(endpoint);
      return problem === undefined ? [] : [problem];
    });
    const pairs = [["user", "passwordFile"], ["certFile", "keyFile"]] as const;
    for (const [one, other] of pairs) {
      if ((options[one] === undefined) === (options[other] === undefined)) continue;
      problems.push(`${one} and ${other} must be set together; set both or neither`);
    }
    const plain = options.endpoints.find((endpoint) => endpoint.startsWith("http:"));
    if (plain !== undefined && (options.caFile ?? options.certFile) !== undefined) {
      problems.push(`caFile and certFile have no effect for ${plain}; use an https URL`);
    }
    return problems;
  },

  async read(context, key) {
    return await clientOf(context).get(context.options.prefix + key, context.signal);
  },

  async write(context, key, expected, text) {
    const written = await clientOf(context).put(context.options.prefix + key, expected, text, context.signal);
    return written === "conflict" ? "conflict" : { version: written };
  },

  preflight: (context) => witnessPreflight(etcd, context),
};

export default etcd;

function endpointProblem(endpoint: string): string | undefined {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  const isValid = url !== undefined && /^https?:$/.test(url.protocol) && url.username === "" && url.password === "" &&
    url.pathname === "/" && url.search === "" && url.hash === "";
  return isValid
    ? undefined
    : `endpoints contains the invalid URL '${endpoint}'; use http://host:port or https://host:port, without a path`;
}

function clientOf(context: PluginContext<EtcdOptions>): EtcdClient {
  const { prefix: _, ...settings } = context.options;
  return CLIENTS.of(
    context.memory,
    settings,
    () => new EtcdClient({ ...settings, endpoints: settings.endpoints.map((endpoint) => endpoint.replace(/\/$/, "")) }),
  );
}
