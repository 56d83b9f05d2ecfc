/** Every AWS client works through a real CONNECT proxy and with certificates from a private CA. */
import assert from "node:assert/strict";
import { join } from "node:path";
import "../../../../core/aws/sdk_route53.ts";
import "../../../../core/aws/sdk_s3.ts";
import "../../../../core/aws/sdk_sts.ts";
import { DynamoItems } from "../../../../core/aws/dynamodb_client.ts";
import { createEc2 } from "../../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../../core/aws/ec2_sdk.ts";
import { classify } from "../../../../core/aws/failure.ts";
import { createImds } from "../../../../core/aws/imds_client.ts";
import { Route53Records } from "../../../../core/aws/route53_client.ts";
import { S3Objects } from "../../../../core/aws/s3_client.ts";
import { tryTunnel } from "../../../../core/aws/tunnel.ts";
import {
  type AwsWay,
  formatProxy,
  isDirect,
  proxyProblem,
  proxySettings,
} from "../../../../core/aws/proxy_settings.ts";
import { Fault } from "../../../../core/base/fault.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { type Bench, faultOf, withBench } from "../../aws/helpers.ts";
import { certificates } from "../../plugins/certificates.ts";
import { withEnv } from "../variables.ts";
import { type CompanyNetwork, companyNetwork } from "./company_network.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);
const ROLE = "arn:aws:iam::222233334444:role/baton-routes";
const ZONE = "Z0000000000000000001";
const NO_PROXY_VARIABLES = {
  HTTPS_PROXY: null,
  https_proxy: null,
  NO_PROXY: null,
  no_proxy: null,
  AWS_CA_BUNDLE: null,
  NODE_EXTRA_CA_CERTS: null,
};

/** Runs a test with a sandbox that is reachable only through a corporate proxy. */
function withCompany(
  env: (network: CompanyNetwork) => Record<string, string | null>,
  work: (network: CompanyNetwork, bench: Bench) => Promise<void>,
): Promise<void> {
  return withBench(async (bench) => {
    await using network = await companyNetwork(bench.sandbox);
    await withEnv({ ...network.env, ...NO_PROXY_VARIABLES, ...env(network) }, () => work(network, bench));
  }, {
    env: {},
    options: {
      zones: [{ id: ZONE, name: "example.com.", records: [] }],
      roles: { [ROLE]: { account: "222233334444", allow: ["ec2:*"] } } as never,
    },
  });
}

/** Calls each AWS service through its own client. */
async function callAllServices({ signal }: Bench, way?: AwsWay): Promise<void> {
  const settings = { region: "ap-northeast-1", ...(way === undefined ? {} : { way }) };
  const sdk = new Ec2Sdk({ ...settings, callTimeoutMs: 8_000 });
  try {
    const ec2 = createEc2(sdk);
    assert.ok((await ec2.vpcCidrs("vpc-1234abcd", { signal })).length > 0);
    assert.ok((await ec2.assuming(ROLE).vpcCidrs("vpc-1234abcd", { signal })).length > 0);
    const imds = createImds();
    assert.equal(await new Route53Records(ZONE, { ...settings, imds }).find("db.example.com.", "A", signal), null);
    await new S3Objects("votes", { ...settings, imds, endpoint: Deno.env.get("AWS_ENDPOINT_URL_S3")! })
      .get("k", signal).catch((error) => assert.match(String(error), /NoSuchBucket/));
  } finally {
    sdk.close();
  }
}

const EVERY = ["ec2.aws.test:443", "route53.aws.test:443", "s3.aws.test:443", "sts.aws.test:443"];
const tunnelTargets = ({ connectRequests }: CompanyNetwork) =>
  [...new Set(connectRequests.map(({ target }) => target))].sort();

Deno.test("every AWS client uses HTTPS_PROXY, with its password, and AWS_CA_BUNDLE from the environment", () =>
  withCompany(
    ({ proxy, ca }) => ({ HTTPS_PROXY: proxy.replace("//", "//us%40er:pass@"), AWS_CA_BUNDLE: ca }),
    async (network, bench) => {
      await callAllServices(bench);
      assert.deepEqual(tunnelTargets(network), EVERY);
      assert.ok(network.connectRequests.every(({ authorization }) => authorization === `Basic ${btoa("us@er:pass")}`));
    },
  ));

Deno.test("proxy and caBundle in cluster.yaml override the environment", () =>
  withCompany(({ directory }) => ({
    https_proxy: "http://127.0.0.1:1",
    AWS_CA_BUNDLE: join(directory, "nosuchfile"),
  }), async (network, bench) => {
    await callAllServices(bench, { proxy: network.proxy, caBundle: network.ca });
    assert.deepEqual(tunnelTargets(network), EVERY);
  }));

Deno.test("the SDK's own credential requests use the proxy too (a profile with a role)", () =>
  withCompany(({ proxy, ca }) => ({ HTTPS_PROXY: proxy, AWS_CA_BUNDLE: ca }), async (network, { signal }) => {
    const config = join(network.directory, "config");
    await Deno.writeTextFile(config, `[profile p]\nrole_arn = ${ROLE}\ncredential_source = Ec2InstanceMetadata\n`);
    await withEnv({ AWS_CONFIG_FILE: config, AWS_PROFILE: "p" }, async () => {
      const sdk = new Ec2Sdk({ region: "ap-northeast-1", callTimeoutMs: 8_000 });
      try {
        assert.ok((await createEc2(sdk).vpcCidrs("vpc-1234abcd", { signal })).length > 0);
      } finally {
        sdk.close();
      }
    });
    assert.deepEqual(tunnelTargets(network), ["ec2.aws.test:443", "sts.aws.test:443"]);
  }));

Deno.test("a DynamoDB witness uses the proxy too", () =>
  withCompany(({ proxy, ca }) => ({ HTTPS_PROXY: proxy, AWS_CA_BUNDLE: ca }), async (network, { signal }) => {
    const settings = { region: "ap-northeast-1", imds: createImds(), endpoint: "https://dynamodb.aws.test" };
    // The sandbox has no DynamoDB, so only the CONNECT request can be checked.
    await faultOf(new DynamoItems({ table: "votes", keyAttribute: "id" }, settings).get("k", signal));
    assert.ok(tunnelTargets(network).includes("dynamodb.aws.test:443"), tunnelTargets(network).join());
  }));

Deno.test("NODE_EXTRA_CA_CERTS is used too; without the CA, the fault blames the certificate and not the network", () =>
  withCompany(({ proxy }) => ({ HTTPS_PROXY: proxy }), async (network, bench) => {
    const fault = await faultOf(callAllServices(bench));
    assert.equal(classify(fault.cause).kind, "tls");
    assert.match(fault.message, /the certificate of the EC2 endpoint of ap-northeast-1 is not trusted/);
    assert.match(fault.remedy, /aws\.caBundle/);
    await withEnv({ NODE_EXTRA_CA_CERTS: network.ca }, () => callAllServices(bench));
  }));

Deno.test("NO_PROXY bypasses the proxy for its hosts, and `proxy: none` for all hosts", () =>
  withCompany(
    ({ proxy, ca }) => ({ HTTPS_PROXY: proxy, AWS_CA_BUNDLE: ca, NO_PROXY: "s3.aws.test, .ec2.aws.test" }),
    async (
      network,
      bench,
    ) => {
      // Only the proxy can resolve the name, so a direct connection fails.
      assert.equal(classify((await faultOf(callAllServices(bench))).cause).kind, "unreachable");
      assert.deepEqual(tunnelTargets(network), []);
      await withEnv({ NO_PROXY: null }, async () => {
        assert.equal(classify((await faultOf(callAllServices(bench, { proxy: "none" }))).cause).kind, "unreachable");
        assert.deepEqual(tunnelTargets(network), []);
      });
    },
  ));

Deno.test("the proxy tunnel can be tested without an AWS client", () =>
  withCompany(({ proxy }) => ({ HTTPS_PROXY: proxy }), async (network) => {
    const { proxy, ...way } = proxySettings();
    assert.ok(await tryTunnel({ ...way, proxy: proxy! }, "ec2.aws.test", 443) >= 0);
    assert.deepEqual(tunnelTargets(network), ["ec2.aws.test:443"]);
    network.behavior = "HTTP/1.1 403 Forbidden";
    await assert.rejects(tryTunnel({ ...way, proxy: proxy! }, "ec2.aws.test", 443), /ec2\.aws\.test:443.*403/);
  }));

Deno.test("a proxy failure is reported as such, without the proxy's password", () =>
  withCompany(({ ca }) => ({ AWS_CA_BUNDLE: ca }), async (network, bench) => {
    const assertProxyFault = async (proxy: string, message: RegExp) => {
      await withEnv({ HTTPS_PROXY: proxy.replace("//", "//user:geheim@") }, async () => {
        const fault = await faultOf(callAllServices(bench));
        assert.equal(classify(fault.cause).kind, "proxy", fault.message);
        assert.match(fault.message, message);
        assert.match(fault.message, /DescribeVpcs of vpc-1234abcd failed at the proxy/);
        assert.match(fault.remedy, /HTTPS_PROXY/);
        assert.doesNotMatch(fault.message + fault.remedy, /geheim/);
      });
    };
    await assertProxyFault(
      "http://127.0.0.1:1",
      /http:\/\/127\.0\.0\.1:1 \(HTTPS_PROXY\) can't be reached: .*ECONNREFUSED/,
    );
    network.behavior = "HTTP/1.1 407 Proxy Authentication Required";
    await assertProxyFault(network.proxy, /ec2\.aws\.test:443: HTTP\/1\.1 407/);
    network.behavior = "is silent";
    await assertProxyFault(network.proxy, /did not respond within 3 s/);
  }));

Deno.test("the fault for an empty or missing CA file names the file and the setting that refers to it", (t) =>
  withCompany(({ proxy }) => ({ HTTPS_PROXY: proxy }), async ({ directory }, bench) => {
    await Deno.writeTextFile(join(directory, "empty.pem"), "nothing\n");
    await withEnv({ AWS_CA_BUNDLE: join(directory, "nosuchfile") }, async () => {
      assert.match(
        (await faultOf(callAllServices(bench))).message,
        /the CA file .*nosuchfile \(set in AWS_CA_BUNDLE\) can't be read/,
      );
    });
    const fault = await faultOf(callAllServices(bench, { caBundle: join(directory, "empty.pem") }));
    assert.match(fault.message, /empty\.pem \(set in aws\.caBundle\) contains no PEM certificate/);
    await withEnv({ HTTPS_PROXY: "ftp://proxy" }, async () => {
      await wording(t, (await faultOf(callAllServices(bench))).message);
    });
  }));

Deno.test("a store on localhost bypasses the proxy, but still uses the private CA", () =>
  inDirectory(async (directory) => {
    const { cert, key } = await certificates(directory);
    const answer = () => new Response("text", { headers: { ETag: '"1"' } });
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, cert, key, onListen: () => {} }, answer);
    try {
      const env = {
        ...NO_PROXY_VARIABLES,
        AWS_ACCESS_KEY_ID: "a",
        AWS_SECRET_ACCESS_KEY: "b",
        AWS_CONFIG_FILE: "/dev/null",
      };
      await withEnv({ ...env, AWS_SHARED_CREDENTIALS_FILE: "/dev/null" }, async () => {
        const way = { proxy: "http://127.0.0.1:1", caBundle: join(directory, "ca.pem") };
        const endpoint = `https://localhost:${server.addr.port}`;
        const s3 = new S3Objects("votes", { region: "ap-northeast-1", endpoint, imds: createImds(), way });
        for (let round = 0; round < 2; round++) {
          assert.deepEqual(await s3.get("k", new AbortController().signal), { etag: '"1"', text: "text" });
        }
      });
    } finally {
      await server.shutdown();
    }
  }));

Deno.test("the proxy is bypassed for exceptions with and without a port, for localhost and for the metadata service", async (t) => {
  const table: [exceptions: string, host: string, port: number, direct: boolean][] = [
    ["", "ec2.eu-west-1.amazonaws.com", 443, false],
    ["", "127.0.0.1", 443, true],
    ["", "localhost", 443, true],
    ["", "[::1]", 443, true],
    ["", "169.254.169.254", 80, true],
    ["", "fd00:ec2::254", 80, true],
    ["*", "ec2.eu-west-1.amazonaws.com", 443, true],
    ["amazonaws.com", "ec2.eu-west-1.amazonaws.com", 443, true],
    [".amazonaws.com", "ec2.eu-west-1.AmazonAWS.com.", 443, true],
    ["*.amazonaws.com", "ec2.eu-west-1.amazonaws.com", 443, true],
    ["amazonaws.com", "notamazonaws.com", 443, false],
    ["ec2.eu-west-1.amazonaws.com:443", "ec2.eu-west-1.amazonaws.com", 443, true],
    ["ec2.eu-west-1.amazonaws.com:8443", "ec2.eu-west-1.amazonaws.com", 443, false],
    ["localhost, s3.amazonaws.com", "s3.amazonaws.com", 443, true],
  ];
  for (const [NO_PROXY, host, port, direct] of table) {
    const env: Record<string, string> = { NO_PROXY, HTTPS_PROXY: "proxy:3128" };
    const way = proxySettings({}, (name) => env[name]);
    assert.equal(isDirect(way, host, port), direct, `${host}:${port} with ${NO_PROXY}`);
    assert.equal(formatProxy(way.proxy!), "http://proxy:3128 (HTTPS_PROXY)");
  }
  assert.equal(proxyProblem("none"), undefined);
  assert.equal(proxyProblem("https://proxy:3128"), undefined);
  await wording(t, proxyProblem("http://proxy:3128/path") ?? "");
  assert.match(proxyProblem("http://user:50%@proxy:3128") ?? "", /write it as %25/);
  assert.throws(() => proxySettings({ proxy: "nonsense://x" }, () => undefined), (error) => error instanceof Fault);
});
