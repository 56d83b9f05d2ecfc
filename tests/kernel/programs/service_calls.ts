/**
 * Calls the service manager of a guest. Each argument is a call, "VERB NAME", and gets one line of output. One runtime
 * makes many calls, because it starts slowly in a guest.
 */
import { pause, withDeadline } from "../../../core/base/deadline.ts";
import { exec } from "../../../core/os/exec.ts";
import { Systemd } from "../../../core/os/linux/systemd.ts";

const systemd = new Systemd();
const run = async (command: readonly [string, ...string[]], signal: AbortSignal) => {
  const { status, stdout, stderr } = await exec(command, { signal });
  return `${status} ${stdout}${stderr}`;
};

const VERBS: Record<string, (name: string, signal: AbortSignal) => Promise<unknown>> = {
  start: (name, signal) => systemd.startService(name, signal),
  stop: (name, signal) => systemd.stopService(name, signal),
  stopWithin6s: (name, signal) => withDeadline(signal, 6_000, (within) => systemd.stopService(name, within)),
  stopAndKeep: (name, signal) => systemd.stopService(name, signal, { keepsLeftovers: true }),
  switchStop: (name, signal) => run(systemd.stopServiceCommand(name), signal),
  switchStopWithin3s: (name, signal) =>
    withDeadline(signal, 3_000, (within) => run(systemd.stopServiceCommand(name), within)),
  switchKill: (name, signal) => run(systemd.killServiceCommand(name), signal),
  members: (name, signal) => systemd.serviceMembers(name, signal),
  boot: async (name, signal) => `by ${(await systemd.selfStarts(name, signal)).by}`,
  async health(name, signal) {
    const { state, unit, detail } = await systemd.serviceHealth(name, signal);
    return `${state} ${unit} ${detail}`;
  },
  async untilDown(name, signal) {
    while ((await systemd.serviceHealth(name, signal)).state !== "down") await pause(100, signal);
  },
  sh: (script, signal) => run(["sh", "-c", script], signal),
};

for (const call of Deno.args) {
  const [verb, ...rest] = call.split(" ");
  const said = await VERBS[verb!]!(rest.join(" "), AbortSignal.timeout(90_000)).catch((error) =>
    `threw ${error.message}`
  );
  console.log(String(said ?? "done").trim().replaceAll("\n", " "));
}
