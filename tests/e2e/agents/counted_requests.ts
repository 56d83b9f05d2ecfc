/**
 * An HTTP service that replaces the demo's service, and a client that counts the requests that get no response.
 *
 * @module
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { sleep } from "../../kit/wait.ts";

const SERVICE = fileURLToPath(new URL("./http_service.ts", import.meta.url));
/** The time between two requests of the client, and the longest one may take, in milliseconds. */
const EVERY_MS = 20;
const ANSWER_MS = 20_000;

/** Replaces a machine's service with one that responds to HTTP requests, and lets a monitor see whether it runs. */
export async function serveHttp(machine: Machine): Promise<void> {
  const path = join(machine.directory, "cluster.yaml");
  const app = join(machine.directory, "app");
  await Deno.mkdir(app);
  const run = `"${Deno.execPath()}" run -A -q "${SERVICE}" "${app}/port" </dev/null >/dev/null 2>&1 &`;
  const start = `test -e "${app}/pid" && exit 0; rm -f "${app}/port"; ${run} echo $! >"${app}/pid"; ` +
    `while ! test -e "${app}/port"; do sleep 0.05; done`;
  const monitor = `  appw1:
    type: script
    command: ${JSON.stringify(["sh", "-c", `kill -0 "$(cat '${app}/pid')"`])}
    interval: 1s
    timeout: 20s
    recovery: { target: app1 }
`;
  const yaml = await Deno.readTextFile(path);
  await Deno.writeTextFile(
    path,
    yaml.replace(JSON.stringify(machine.appCommand("start")), JSON.stringify(["sh", "-c", start]))
      .replace("monitors:\n", `monitors:\n${monitor}`),
  );
}

/**
 * Sends requests to the service of a machine until it is stopped. Returns how many were sent, and how many got no
 * answer.
 */
export function countRequests(machine: Machine): () => Promise<{ sent: number; lost: number }> {
  const port = Deno.readTextFileSync(join(machine.directory, "app", "port"));
  let stopped = false;
  const counts = { sent: 0, lost: 0 };
  const loop = (async () => {
    while (!stopped) {
      counts.sent += 1;
      await request(port).catch(() => counts.lost += 1);
      await sleep(EVERY_MS);
    }
  })();
  return async () => {
    stopped = true;
    await loop;
    return counts;
  };
}

/** Rejects unless the service at this port answers. */
export async function request(port: string): Promise<void> {
  const connection = await Deno.connect({ hostname: "127.0.0.1", port: Number(port) });
  const timer = setTimeout(() => connection.close(), ANSWER_MS);
  try {
    await connection.write(new TextEncoder().encode("GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"));
    const answer = new Uint8Array(64);
    const length = await connection.read(answer) ?? 0;
    assert.match(new TextDecoder().decode(answer.subarray(0, length)), /^HTTP\/1\.1 200 /);
    connection.close();
  } finally {
    clearTimeout(timer);
  }
}
