/**
 * Calls the service manager of a guest. Each argument is a call, "VERB NAME", and gets one line of output. One runtime
 * makes many calls, because it starts slowly in user-mode Linux.
 */
import { atMost, delay, until, withDeadline } from "../../../../core/base/deadline.ts";
import { exec } from "../../../../core/os/exec.ts";
import { Systemd } from "../../../../core/os/linux/systemd.ts";
import { removeBars } from "../../../../core/os/linux/unit_bar.ts";

const systemd = new Systemd();
const run = async (command: readonly [string, ...string[]], signal: AbortSignal) => {
  const { status, stdout, stderr } = await exec(command, { signal });
  return `${status} ${stdout}${stderr}`;
};
/** Runs a command as the supervisor of the dead man's switches does. */
const asSwitch = async (name: string, command: readonly [string, ...string[]], signal: AbortSignal) => {
  const { status, stderr } = await Systemd.withoutAgent(fenceOf(name).file).runServiceCommand(command, signal)!;
  return `${status} ${stderr}`;
};
const fenceOf = (name: string) => systemd.serviceFence(name, ":lab:");
const holds = new Map<string, { abort: AbortController; reason: Promise<string | undefined> }>();

const VERBS: Record<string, (name: string, signal: AbortSignal) => Promise<unknown>> = {
  start: (name, signal) => systemd.startService(name, signal),
  stop: (name, signal) => systemd.stopService(name, signal),
  stopWithin6s: (name, signal) => withDeadline(signal, 6_000, (within) => systemd.stopService(name, within)),
  stopToRestart: (name, signal) => systemd.stopService(name, signal, { isRestart: true }),
  stopToRestartWithin12s: (name, signal) =>
    withDeadline(signal, 12_000, (within) => VERBS.stopToRestart!(name, within)),
  stopAndKeep: (name, signal) => systemd.stopService(name, signal, { keepsLeftovers: true }),
  switchStop: (name, signal) => asSwitch(name, systemd.stopServiceCommand(name), signal),
  switchStopWithin3s: (name, signal) =>
    withDeadline(signal, 3_000, (within) => asSwitch(name, systemd.stopServiceCommand(name), within)),
  switchKill: (name, signal) => asSwitch(name, systemd.killServiceCommand(name), signal),
  switchFence: (name) => Promise.resolve(Systemd.withoutAgent(fenceOf(name).file).adoptedFence?.kill()),
  members: (name, signal) => systemd.serviceMembers(name, signal),
  knownPids: (name) => systemd.knownServicePids(name),
  boot: async (name, signal) => `by ${(await systemd.selfStarts(name, signal)).by}`,
  async health(name, signal) {
    const { state, unit, detail } = await systemd.serviceHealth(name, signal);
    return `${state} ${unit} ${detail}`;
  },
  work: async (name, signal) => (await systemd.serviceHealth(name, signal)).work ?? "none",
  log: (name, signal) => systemd.serviceLog(name, signal),
  async untilDown(name, signal) {
    while ((await systemd.serviceHealth(name, signal)).state !== "down") await delay(100, signal);
  },
  /** Checks a service, as its monitor does, until a condition of `sh` holds. */
  async watch(words, signal) {
    const [name, ...script] = words.split(" ");
    do await Promise.all([systemd.serviceHealth(name!, signal), delay(100, signal)]); while (
      (await exec(["sh", "-c", script.join(" ")], { signal })).status !== 0
    );
  },
  /** Runs a command while the service is watched, and returns whether a crash was reported. */
  async crashes(words, signal) {
    const [name, ...script] = words.split(" ");
    await systemd.prepareFence(name!, signal);
    const ended = new AbortController();
    const crash = systemd.serviceCrashes(name!, ended.signal).next();
    await run(["sh", "-c", `sleep 0.2; ${script.join(" ")}`], signal);
    await atMost(4_000, crash);
    ended.abort();
    return !(await crash).done;
  },
  starting: (name, signal) => fenceOf(name).refresh("starting", signal),
  async activate(name, signal) {
    await fenceOf(name).refresh("starting", signal);
    await systemd.startService(name, signal);
    await fenceOf(name).refresh("running", signal);
  },
  async pause(name, signal) {
    fenceOf(name).freeze();
    await fenceOf(name).confirm(signal);
    await VERBS.hold!(name, signal);
  },
  freeze: (name) => Promise.resolve(fenceOf(name).freeze()),
  hold(name) {
    const abort = new AbortController();
    holds.set(name, { abort, reason: fenceOf(name).hold(abort.signal).catch(() => undefined) });
    return Promise.resolve();
  },
  held: async (name, signal) => await until(holds.get(name)!.reason, signal),
  /** Resumes a paused service. Returns the reason if its pause had already ended. */
  async resume(name) {
    holds.get(name)!.abort.abort();
    fenceOf(name).thaw();
    return await holds.get(name)!.reason;
  },
  kill: (name) => Promise.resolve(fenceOf(name).kill()),
  killAndCleanUp: (name) => Promise.resolve(fenceOf(name).kill({ cleansUp: true })),
  holdTwice: async (name, signal) => void await Promise.all([1, 2].map(() => systemd.holdAtShutdown(name, signal))),
  removeBars,
  sh: (script, signal) => run(["sh", "-c", script], signal),
};

for (const call of Deno.args) {
  const [verb, ...rest] = call.split(" ");
  const output = await VERBS[verb!]!(rest.join(" "), AbortSignal.timeout(90_000)).catch((error) =>
    `threw ${error.message}`
  );
  console.log(String(output ?? "done").trim().replaceAll("\n", " "));
}
// Paused services stay paused, as after the death of an agent.
Deno.exit();
