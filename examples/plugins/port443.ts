/**
 * A custom monitor: checks that the regional EC2 endpoint accepts connections on port 443.
 *
 * Put this file in a `plugins` directory next to `cluster.yaml`, and add to the configuration:
 *
 *     monitors:
 *       endpoint:
 *         type: port443
 *
 * The file has no imports, so it works in any location. Its name determines the name of the type.
 */

interface Context {
  options: { region?: string; host?: string; port: number; connectTimeout: number };
  signal: AbortSignal;
  imds: { region(options: { signal: AbortSignal }): Promise<string> };
  tcp: { connect(host: string, port: number, options: { signal: AbortSignal }): Promise<number> };
}

export default {
  kind: "monitor" as const,
  description: "Checks that the regional EC2 endpoint accepts connections on port 443.",
  options: {
    region: {
      type: "string" as const,
      description: "region of the endpoint, such as ap-northeast-1; default: the region of this server",
      pattern: { test: /^[a-z]{2}(-[a-z]+)+-\d+$/, expected: "the name of a region, such as ap-northeast-1" },
    },
    host: {
      type: "string" as const,
      description: "another endpoint, such as the name of a VPC endpoint; region is then ignored",
    },
    port: { type: "integer" as const, default: 443, min: 1, max: 65_535, description: "TCP port of the endpoint" },
    connectTimeout: {
      type: "duration" as const,
      default: "5s",
      min: 10,
      max: 60_000,
      description: "time limit for connecting",
    },
  },
  defaults: { intervalMs: 60_000, timeoutMs: 30_000, retries: 1, timing: "always" as const },

  async check({ options, signal, imds, tcp }: Context) {
    const host = options.host ?? endpointOf(options.region ?? await imds.region({ signal }));
    const deadline = new AbortController();
    const timer = setTimeout(
      () => deadline.abort(new DOMException("no response", "TimeoutError")),
      options.connectTimeout,
    );
    try {
      const connectMs = await tcp.connect(host, options.port, { signal: AbortSignal.any([signal, deadline.signal]) });
      const message = `port ${options.port} of ${host} accepts connections`;
      return { status: "normal" as const, message, measurements: { connectMs } };
    } catch (error) {
      // If the whole check was cancelled, the error says nothing about the endpoint.
      signal.throwIfAborted();
      // If this server could not even try to connect (for example, DNS is down), rethrow, so the result is "unknown".
      if ((error as { uncertain?: boolean }).uncertain) throw error;
      const message = `port ${options.port} of ${host} is unreachable: ${(error as Error).message}`;
      return { status: "error" as const, code: 6, message };
    } finally {
      clearTimeout(timer);
    }
  },
};

function endpointOf(region: string): string {
  const domains: Record<string, string> = { cn: "amazonaws.com.cn", eusc: "amazonaws.eu" };
  return `ec2.${region}.${domains[region.split("-")[0]!] ?? "amazonaws.com"}`;
}
