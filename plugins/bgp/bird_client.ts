/**
 * Queries and configures the BIRD routing daemon through `birdc`, for the `bgp` resource and monitor. `birdc` exits
 * with 0 whatever BIRD replies, so the numeric reply codes decide (BIRD's `doc/reply_codes`).
 *
 * @module
 */
import { join } from "node:path";
import { isTimeout, withDeadline } from "../../core/base/deadline.ts";
import { duration } from "../../core/base/durations.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { plainText } from "../../core/base/plain_text.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { filesOf, hostRoute, includeLine, sessionOf } from "./bird_config.ts";
import type { AnnouncementOptions, BgpOptions } from "./options.ts";

type Context = Pick<PluginContext<AnnouncementOptions>, "options" | "exec" | "signal">;

/** A session with a peer. */
export interface Session {
  peer: string;
  /**
   * BIRD's description, such as `Established` or `Active Socket: Connection refused`; null if it has no such session.
   */
  state: string | null;
  isUp: boolean;
}

/**
 * A BIRD that does not respond for this long has failed, because its peers have withdrawn the route by then. If the
 * monitor merely timed out, its result would be unknown, and the group would not fail over.
 */
const RESPONSE_TIMEOUT_MS = 8_000;

/** Reply codes from 8000 on are errors. */
const ERROR = /^[89]\d{3} (.*)$/m;

/** Returns the sessions with all peers. Throws a `Fault` if BIRD does not respond. */
export async function sessionsOf(context: Context): Promise<Session[]> {
  const rows = (await birdc(context, "show", "protocols")).split("\n")
    .map((line) => line.replace(/^\d{4}[- ]/, "").trim().split(/\s+/));
  return context.options.peers.map((peer) => {
    // The name, the protocol, the table, the state, and a time of one or two words come first.
    const words = rows.find(([name]) => name === sessionOf(peer))?.slice(4).filter((word) => !/^[\d:.-]+$/.test(word));
    return { peer, state: words ? plainText(words.join(" ")) || "down" : null, isUp: words?.[0] === "Established" };
  });
}

/** Returns the peers to which the route is currently exported. */
export async function announcedTo(context: Context, sessions: readonly Session[]): Promise<string[]> {
  const route = hostRoute(context.options.ip);
  const peers = await Promise.all(
    sessions.filter(({ isUp }) => isUp).map(async ({ peer }) => {
      const shown = await birdc(context, "show", "route", route, "export", sessionOf(peer));
      return shown.includes(route) ? [peer] : [];
    }),
  );
  return peers.flat();
}

/** Returns the peers for which BFD is configured but not up. */
export async function peersWithBfdDown(context: Context): Promise<string[]> {
  const rows = (await birdc(context, "show", "bfd", "sessions")).split("\n")
    .map((line) => line.replace(/^\d{4}[- ]/, "").trim().split(/\s+/));
  // The columns are address, interface and state.
  return context.options.peers.filter((peer) => rows.some(([ip, , state]) => ip === peer && state !== "Up"));
}

/** Returns the names of the configuration files whose content does not match the options. */
export async function outdatedFiles({ options, files }: PluginContext<BgpOptions>): Promise<string[]> {
  const names: string[] = [];
  for (const [name, text] of Object.entries(filesOf(options))) {
    if (await files.read(join(options.folder, name)) !== text) names.push(name);
  }
  return names;
}

/**
 * Writes the files, and makes BIRD reload them. Sessions that have not changed stay up. Throws a `Fault` if that fails.
 */
export async function configure(context: PluginContext<BgpOptions>): Promise<void> {
  const { options } = context;
  for (const name of await outdatedFiles(context)) await write(context, name, filesOf(options)[name]!);
  const [, refusal] = ERROR.exec(await birdc(context, "configure")) ?? [];
  if (refusal !== undefined) {
    const remedy = "fix the file that BIRD reports, and test it with: birdc configure check";
    throw birdFault(`BIRD rejected its configuration: ${plainText(refusal)}`, remedy);
  }
  if ((await sessionsOf(context)).some(({ state }) => state === null)) throw notIncluded(options.folder);
}

/**
 * Writes a file atomically, because BIRD may reload at any moment for another resource. The file is world-readable,
 * because BIRD runs as a separate user; no file contains a secret.
 */
async function write(
  { options: { folder: directory }, files, name: resource }: PluginContext<BgpOptions>,
  name: string,
  text: string,
) {
  if (await files.stat(directory) === null) {
    await Deno.mkdir(directory, { recursive: true });
    await Deno.chmod(directory, 0o755);
  }
  const draft = join(directory, `${name}.of-${resource}.new`);
  await files.write(draft, text);
  await Deno.chmod(draft, 0o644);
  await Deno.rename(draft, join(directory, name));
}

/** Returns the fault for a BIRD configuration that does not include Baton's files. */
export function notIncluded(directory: string): Fault {
  return birdFault(
    `BIRD's configuration does not include the files in ${directory}`,
    `add this line to bird.conf: ${includeLine(directory)}`,
  );
}

/** Returns the fault of sessions that are down. */
export function sessionsDown(sessions: readonly Session[]): Fault {
  const down = sessions.filter(({ isUp }) => !isUp).map(({ peer, state }) => `${peer} (${state ?? "not configured"})`);
  return new Fault(FAULT_CODES.bgp, `no BGP session with ${down.join(", ")}`, {
    symptom: "session-down",
    remedy: "check that asn and peerAsn match the peer's configuration, and allow TCP port 179 and, for BFD, UDP " +
      "ports 3784 and 4784",
  });
}

async function birdc({ options: { socket }, exec, signal }: Context, ...words: string[]): Promise<string> {
  const run = (within: AbortSignal) => exec(["birdc", "-v", "-s", socket, ...words], { signal: within });
  const { status, stdout, stderr } = await withDeadline(signal, RESPONSE_TIMEOUT_MS, run).catch((thrown) => {
    if (signal.aborted || !isTimeout(thrown)) throw thrown;
    throw birdFault(
      `BIRD did not respond within ${duration(RESPONSE_TIMEOUT_MS)}`,
      "restart BIRD: systemctl restart bird",
    );
  });
  if (status === 0) return stdout;
  throw birdFault(`BIRD is not responding: ${plainText(stderr.trim())}`, "start BIRD: systemctl enable --now bird");
}

function birdFault(message: string, remedy: string): Fault {
  return new Fault(FAULT_CODES.bgp, message, { symptom: "bird-unusable", remedy });
}
