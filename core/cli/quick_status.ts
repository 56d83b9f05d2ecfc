/**
 * Gets the local agent's status without loading the configuration, which takes longer than the rest of `baton status`.
 * The address is guessed from the text of `cluster.yaml`. The answer counts only if that agent runs exactly this text,
 * so the result is the same as that of `agent_client.ts`, which handles every other case.
 *
 * @module
 */
import type { AgentStatus } from "../agent/operations.ts";
import { onAbort } from "../base/callbacks.ts";
import { DEFAULT_STATUS_PORT } from "../base/default_port.ts";
import { plainValue } from "../base/plain_text.ts";
import { type Options, SYSTEM_FILE } from "./options.ts";

/** A slower agent is queried again by `agent_client.ts`, with a progress line and a longer timeout. */
const TIMEOUT_MS = 500;
/** Both are far above the usual size. */
const [MAX_CONFIG_BYTES, MAX_ANSWER_BYTES] = [1 << 18, 1 << 24];

/** Returns the status, or undefined unless the agent that runs this configuration responded. Never rejects. */
export async function quickStatus(options: Options): Promise<AgentStatus | undefined> {
  if (options.string("url") !== undefined || Deno.env.has("BATON_TOKEN")) return undefined;
  try {
    const bytes = readConfiguration(options.string("config"));
    const port = bytes && loopbackPortIn(new TextDecoder().decode(bytes));
    if (!bytes || !port) return undefined;
    const [status, digest] = await Promise.all([fetchStatus(port), crypto.subtle.digest("SHA-256", bytes)]);
    return status?.file?.running === new Uint8Array(digest).toHex() ? status : undefined;
  } catch {
    return undefined;
  }
}

function readConfiguration(named: string | undefined): Uint8Array<ArrayBuffer> | undefined {
  for (const path of named === undefined ? ["cluster.yaml", SYSTEM_FILE] : [named]) {
    try {
      const { isFile, size } = Deno.statSync(path);
      return isFile && size <= MAX_CONFIG_BYTES ? Deno.readFileSync(path) : undefined;
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }
  return undefined;
}

/** Returns the port of the status endpoint, if the text plainly puts it on 127.0.0.1. */
export function loopbackPortIn(text: string): number | undefined {
  const code = text.replace(/(?:^|\s)#.*/gm, "");
  if (!/\bstatus["']?\s*:/.test(code)) return DEFAULT_STATUS_PORT;
  const [, port] = /^status: +["']?(?:127\.0\.0\.1|0\.0\.0\.0):(\d+)["']?\s*$/m.exec(code) ?? [];
  return port === undefined ? undefined : Number(port);
}

/** Implements HTTP directly, because the runtime's clients take as long to load as the request takes. */
async function fetchStatus(port: number): Promise<AgentStatus | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  using connection = await Deno.connect({ hostname: "127.0.0.1", port, signal });
  const off = onAbort("the timeout of a status request", signal, () => connection.close());
  try {
    const request = `GET /api/v1/status HTTP/1.0\r\nHost: 127.0.0.1:${port}\r\nUser-Agent: baton\r\n\r\n`;
    await connection.write(new TextEncoder().encode(request));
    const [decoder, buffer] = [new TextDecoder(), new Uint8Array(65_536)];
    let answer = "";
    for (let length; answer.length < MAX_ANSWER_BYTES && (length = await connection.read(buffer)) !== null;) {
      answer += decoder.decode(buffer.subarray(0, length), { stream: true });
    }
    if (!/^HTTP\/1\.\d 200 /.test(answer)) return undefined;
    return plainValue(JSON.parse(answer.slice(answer.indexOf("\r\n\r\n")))) as AgentStatus;
  } finally {
    off();
  }
}
