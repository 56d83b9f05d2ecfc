/** Makes the agent of a guest observable from outside, without the cost of its command line. */
import type { Guest } from "../../kit/guests/guest.ts";
import { addressOf } from "../../kit/guests/network.ts";

/** This port leads to the status endpoint, which gives details only to its own machine. */
export const STATUS_PORT = 2224;
const ANSWER_MS = 10_000;
const UNITS = "/etc/systemd/system";

/** Opens the status endpoint to the lab, and sends the agent's log to `NAME.log`, where it survives a loss of power. */
export async function exposeAgent(guest: Guest): Promise<void> {
  await guest.writeAll({
    [`${UNITS}/baton.service.d/log.conf`]: `[Service]\nStandardOutput=append:/host/${guest.name}.log\n`,
    [`${UNITS}/status.socket`]: `[Socket]\nListenStream=${STATUS_PORT}\n`,
    [`${UNITS}/status.service`]: "[Service]\nExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:7711\n",
  });
  await guest.enable("status.socket");
}

/** Returns the answer of an agent to `GET /api/v1/PATH`. */
export async function queryAgent<Answer>({ number }: Guest, path: string, withinMs = ANSWER_MS): Promise<Answer> {
  const url = `http://${addressOf(number, "shell")}:${STATUS_PORT}/api/v1/${path}`;
  const response = await fetch(url, { signal: AbortSignal.timeout(withinMs) });
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  return await response.json();
}
