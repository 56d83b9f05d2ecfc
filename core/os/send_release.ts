/**
 * The hidden command that a dead man's switch runs after all of its stop commands have succeeded. It verifies that the
 * group is really down, and then sends the other servers the *release*: a message that lets them take over without
 * waiting for the detection time (`core/cluster/votes/switch_release.ts`). The agent has signed it in advance, because
 * this process has no cluster key.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { delay } from "../base/deadline.ts";
import type { CommandLine } from "./exec.ts";
import { marked } from "./marked_processes.ts";
import { RELEASE_TIMEOUT_MS } from "./switch_lines.ts";

/** The release for one network path to another server. */
export interface ReleasePacket {
  /** The local source address. */
  from: string;
  host: string;
  port: number;
  /** In Base64. */
  bytes: string;
}

/** The standard input of the hidden command, as JSON. */
export interface ReleaseRequest {
  /** Nothing is sent while this machine has one of these addresses, or a process with the mark. */
  addresses: readonly string[];
  mark: string;
  packets: readonly ReleasePacket[];
}

/** A release is not acknowledged, so it is sent several times. */
const SEND_COUNT = 3;
const INTERVAL_MS = 20;
/** How often to check for remaining processes; those that were just killed may not have exited yet. */
const MAX_PROCESS_CHECKS = 10;

/** Runs the hidden command. Its argument lists commands that must succeed first, as JSON. Returns the exit status. */
export async function main([checks = "[]"]: readonly string[]): Promise<number> {
  const signal = AbortSignal.timeout(RELEASE_TIMEOUT_MS);
  const request: ReleaseRequest = await new Response(Deno.stdin.readable).json();
  const passed = await Promise.all((JSON.parse(checks) as CommandLine[]).map((check) => succeeds(check, signal)));
  return passed.every(Boolean) && await sendRelease(request, signal) ? 0 : 1;
}

async function succeeds([program, ...args]: CommandLine, signal: AbortSignal): Promise<boolean> {
  const options = { args, signal, stdin: "null", stdout: "null", stderr: "null" } as const;
  return (await new Deno.Command(program, options).spawn().status).success;
}

/** Sends the packets, unless something of the group is left. Returns whether it did. */
async function sendRelease({ addresses, mark, packets }: ReleaseRequest, signal: AbortSignal): Promise<boolean> {
  if (Deno.networkInterfaces().some(({ address }) => addresses.includes(address))) return false;
  for (let attempt = 1; (await marked(mark, signal)).length > 0; attempt++) {
    if (attempt === MAX_PROCESS_CHECKS) return false;
    await delay(INTERVAL_MS, signal);
  }
  for (let copy = 0; copy < SEND_COUNT; copy++) {
    if (copy > 0) await delay(INTERVAL_MS, signal);
    // One path may be down.
    await Promise.allSettled(packets.map(send));
  }
  return true;
}

async function send({ from, host, port, bytes }: ReleasePacket): Promise<void> {
  const socket = Deno.listenDatagram({ transport: "udp", hostname: from, port: 0 });
  try {
    await socket.send(Buffer.from(bytes, "base64"), { transport: "udp", hostname: host, port });
  } finally {
    socket.close();
  }
}
