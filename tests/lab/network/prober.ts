/**
 * The lab's client, as a program in its own namespace. It connects to addresses repeatedly, and prints a line for each
 * response: the time, the target, the number that it sent, and the server's reply (`app.pl`). A failed request prints
 * nothing. Each request to the VIP carries a new number for the service to count; the servers' own addresses are only
 * probed.
 *
 * It reports its own stalls as `TIME pause MILLISECONDS`.
 *
 *     prober.ts PORT NAME=ADDRESS=EVERY_MS ...
 */
import { connect } from "node:net";
import { nowMs } from "../../kit/commands.ts";

/** The timeout of a request. */
const TIMEOUT_MS = 100;
/** The greatest number of requests in flight for each address. */
const MAX_IN_FLIGHT = 40;
/** A timer that is later than this means that the program was stalled. */
const LATE_MS = 40;
const TICK_MS = 20;
/** The target whose requests carry numbers to count. */
const COUNTED = "vip";

const [port = "0", ...targets] = Deno.args;
const lines: string[] = [];
let numbers = 0;

function probe(name: string, address: string, done: () => void): void {
  const socket = connect({ host: address, port: Number(port) });
  const number = name === COUNTED ? ++numbers : 0;
  let output = "";
  socket.setTimeout(TIMEOUT_MS, () => socket.destroy());
  socket.on("error", () => {});
  socket.on("data", (bytes: Uint8Array) => {
    output += new TextDecoder().decode(bytes);
    if (!output.endsWith("\n")) return;
    lines.push(`${nowMs().toFixed(1)} ${name} ${number} ${output.trim()}`);
    socket.destroy();
  });
  socket.on("close", done);
  socket.write(name === COUNTED ? `add ${number}\n` : "who\n");
}

for (const target of targets) {
  const [name = "", address = "", everyMs = "5"] = target.split("=");
  let inFlight = 0;
  setInterval(() => {
    if (inFlight >= MAX_IN_FLIGHT) return;
    inFlight += 1;
    probe(name, address, () => inFlight -= 1);
  }, Number(everyMs));
}

const out = Deno.stdout.writable.getWriter();
let tickMs = nowMs();
setInterval(() => {
  const atMs = nowMs();
  if (atMs - tickMs - TICK_MS > LATE_MS) lines.push(`${atMs.toFixed(1)} pause ${(atMs - tickMs).toFixed(1)}`);
  tickMs = atMs;
  if (lines.length > 0) {
    out.write(new TextEncoder().encode(`${lines.splice(0).join("\n")}\n`)).catch(() => Deno.exit(0));
  }
}, TICK_MS);
