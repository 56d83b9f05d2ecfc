import type { PluginContext } from "../../core/plugin/contract.ts";
import { withDeadline } from "../../core/base/deadline.ts";
import { faultVerdict, normal, type Verdict } from "../../core/plugin/verdict.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";

/** Options of a TCP probe, which the `tcp` monitor and the `tcp` tie-breaker share. */
export interface TcpOptions {
  host: string;
  port: number;
  connectTimeout: number;
}

/** Returns the declaration of these options. */
export function tcpOptions(what: string, connectTimeout: string): OptionSpecs {
  return {
    host: { type: "string", required: true, description: `host name or IP address of ${what}` },
    port: { type: "integer", required: true, min: 1, max: 65_535, description: "TCP port to connect to" },
    connectTimeout: {
      type: "duration",
      default: connectTimeout,
      min: 10,
      max: 60_000,
      description: "timeout for the TCP connection",
    },
  };
}

/**
 * Connects and closes the connection. Returns normal with `connectMs`; an error if the connection is refused or times
 * out; unknown if it could not be attempted.
 */
export async function tcpProbe(context: PluginContext<TcpOptions>): Promise<Verdict> {
  const { options: { host, port, connectTimeout }, signal, tcp } = context;
  try {
    const connectMs = await withDeadline(
      signal,
      connectTimeout,
      (both) => tcp.connect(host, port, { signal: both }),
    );
    return normal(`port ${port} of ${host} accepts connections`, { connectMs });
  } catch (error) {
    signal.throwIfAborted();
    return faultVerdict(error);
  }
}
