/**
 * The connection settings for AWS: the proxy for its endpoints, and the CA certificates that are trusted in addition to
 * the well-known ones. Both come from `cluster.yaml`, or else from the environment variables that the AWS CLI and
 * Node.js use.
 *
 * The metadata service and services on this machine are never reached through a proxy, which would connect to those of
 * its own machine.
 *
 * @module
 */
import { rootCertificates } from "node:tls";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { isLoopback } from "../base/ip_address.ts";

/**
 * A complete override of the AWS endpoints, region and credentials; no environment variable is read then. Not available
 * in `cluster.yaml`: it is for programs that use several AWS environments in one process.
 */
export interface AwsInstead {
  /** The URLs of the services. Without one for KMS, KMS calls go to the STS URL, and never to the real AWS. */
  readonly endpoints: Readonly<{ ec2: string; sts: string; route53: string; s3: string; kms?: string }>;
  /** The URL of the metadata service. */
  readonly imds: string;
  readonly region: string;
  /** Called again shortly before `expiration`. */
  readonly credentials: () => Promise<
    { accessKeyId: string; secretAccessKey: string; sessionToken?: string; expiration?: Date }
  >;
}

/** The connection settings for AWS, from `cluster.yaml`. */
export interface AwsWay {
  /** The URL of an HTTP proxy, or `none` to ignore the one in the environment. */
  proxy?: string;
  /** The absolute path of a PEM file with CA certificates. */
  caBundle?: string;
  /** Overrides AWS, for example with a mock. Default: the real AWS, or the endpoints set in the environment. */
  instead?: AwsInstead;
}

/** A proxy, and the setting that it comes from. */
export interface NamedProxy {
  url: URL;
  /** `aws.proxy`, or the name of an environment variable. */
  source: string;
}

/** The proxy and CA settings, resolved from the configuration and the environment. */
export interface ProxySettings {
  proxy?: NamedProxy;
  /** The hosts that bypass the proxy, from `NO_PROXY`. */
  exceptions: string[];
  /** Files with additional certificates, and the setting that each comes from. */
  bundles: { file: string; source: string }[];
}

/**
 * Resolves the proxy and CA settings. Throws a `Fault` for a bad URL. `env` is for tests; the default is the
 * environment of this process.
 */
export function proxySettings(
  way: AwsWay = {},
  env: (name: string) => string | undefined = Deno.env.get,
): ProxySettings {
  const named = way.proxy === undefined
    ? firstOf(env, ["HTTPS_PROXY", "https_proxy"])
    : way.proxy === "none"
    ? undefined
    : { value: way.proxy, source: "aws.proxy" };
  const except = firstOf(env, ["NO_PROXY", "no_proxy"])?.value ?? "";
  const bundle = way.caBundle === undefined
    ? firstOf(env, ["AWS_CA_BUNDLE"])
    : { value: way.caBundle, source: "aws.caBundle" };
  const bundles = [bundle, firstOf(env, ["NODE_EXTRA_CA_CERTS"])].flatMap((one) =>
    one === undefined ? [] : [{ file: one.value, source: one.source }]
  );
  return {
    ...(named === undefined ? {} : { proxy: { url: proxyUrl(named.value, named.source), source: named.source } }),
    exceptions: except.split(/[\s,]+/).filter((one) => one !== ""),
    bundles,
  };
}

/** Formats the proxy for messages, without its password. */
export function formatProxy({ url, source }: NamedProxy): string {
  return `${url.protocol}//${url.host} (${source})`;
}

/** Returns what is wrong with a configured proxy URL, or undefined. */
export function proxyProblem(text: string): string | undefined {
  if (text === "none") return undefined;
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol) || url.hostname === "") {
    return "must be a proxy URL, such as http://proxy.example.com:3128, or `none`";
  }
  if (url.pathname !== "/" || url.search !== "") return "must not contain a path or query string";
  try {
    decodeURIComponent(url.username + url.password);
    return undefined;
  } catch {
    return "has an unescaped % in the user name or password: write it as %25";
  }
}

/**
 * Returns all trusted certificates, or undefined for the well-known ones only. Throws a `Fault` that names the
 * unreadable file.
 */
export function trustedCertificates({ bundles }: ProxySettings): string[] | undefined {
  if (bundles.length === 0) return undefined;
  const own = bundles.flatMap(({ file, source }) => certificatesIn(file, source));
  return [...rootCertificates, ...own];
}

/** Returns true if connections to a host bypass the proxy. */
export function isDirect({ exceptions }: ProxySettings, host: string, port: number): boolean {
  const name = host.toLowerCase().replace(/^\[|\]$/g, "").replace(/\.$/, "");
  if (isLoopback(name) || /^(?:169\.254(?:\.\d+){2}|fd00:ec2::.*)$/.test(name)) return true;
  return exceptions.some((exception) => {
    const [, exceptionHost = "", exceptionPort] = /^(.*?)(?::(\d+))?$/.exec(exception.toLowerCase()) ?? [];
    if (exceptionPort !== undefined && Number(exceptionPort) !== port) return false;
    const suffix = exceptionHost.replace(/^\*?\./, "");
    return exceptionHost === "*" || name === suffix || name.endsWith(`.${suffix}`);
  });
}

function firstOf(env: (name: string) => string | undefined, names: string[]) {
  for (const source of names) {
    const value = env(source)?.trim();
    if (value) return { value, source };
  }
  return undefined;
}

function proxyUrl(text: string, source: string): URL {
  // A host and a port are enough, as for curl.
  const url = /^[a-z]+:\/\//i.test(text) ? text : `http://${text}`;
  const problem = url === "none" ? "is not a URL" : proxyProblem(url);
  if (problem === undefined) return new URL(url);
  throw new Fault(FAULT_CODES.requestFailed, `the proxy in ${source} ${problem}`, {
    symptom: "proxy-refuses",
    uncertain: true,
    remedy: `set ${source} to a URL of the form http://HOST:PORT`,
  });
}

function certificatesIn(file: string, source: string): string[] {
  let text: string;
  try {
    text = Deno.readTextFileSync(file);
  } catch (error) {
    throw new Fault(
      FAULT_CODES.requestFailed,
      `the CA file ${file} (set in ${source}) can't be read: ${error instanceof Error ? error.message : error}`,
      {
        symptom: "certificate-untrusted",
        uncertain: true,
        cause: error,
        remedy: `correct ${source}, or create the file`,
      },
    );
  }
  const found = text.match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g) ?? [];
  if (found.length > 0) return found;
  throw new Fault(FAULT_CODES.requestFailed, `${file} (set in ${source}) contains no PEM certificate`, {
    symptom: "certificate-untrusted",
    uncertain: true,
    remedy: "put the CA certificates in that file, each from BEGIN CERTIFICATE to END CERTIFICATE",
  });
}
