/**
 * Tests a configuration before its commit: each server runs the preflight of the resources that change, and the checks
 * that change. Nothing starts or stops.
 *
 * A failure is a *certain* mistake, which refuses the apply, only if the same test passes with the running
 * configuration, and the change would take down a healthy group. Everything else is a warning.
 *
 * @module
 */
import { dirname, join, parse } from "node:path";
import { Contexts } from "../../agent/contexts.ts";
import { checkOnce } from "../../agent/monitors/monitor_runner.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import { openConfig, SILENT_LOG } from "../../cli/config_file.ts";
import { trustDropIn } from "../../cli/trust.ts";
import { serves } from "../../cluster/reconfiguration/undo.ts";
import type { ConfigMistake } from "../../cluster/reasons/configuration.ts";
import { isRefusal } from "../../cluster/recovery/evidence.ts";
import { groupOf } from "../../cluster/recovery/grace.ts";
import type { EngineState } from "../../cluster/state.ts";
import type { View } from "../../cluster/view.ts";
import { isSameCheck, isSameResource, runsTheSame, unchangedCount } from "../../config/change.ts";
import type { ClusterConfig, GroupConfig, MonitorConfig, ResourceConfig } from "../../config/config.ts";
import { DropInsOnDemand } from "../../drop_ins/drop_ins_on_demand.ts";
import type { Os } from "../../os/os.ts";
import type { Finding } from "../../plugin/finding.ts";
import { syntaxErrors } from "../../cli/script_syntax.ts";
import { resourceFindings } from "../preflight/plugins.ts";
import type { ConfigContent } from "./config_store.ts";
import { differingTypes, type DropInFiles, writeDropIns } from "./drop_in_files.ts";
import { PRETEST_TIMEOUT_MS, type PretestResult } from "./rpcs.ts";
import { sameNamedResource } from "./watch_plan.ts";

/** A check must fail this many times in a row, with this delay between the attempts. */
const [TRIES, RETRY_DELAY_MS] = [2, 250];

/** The parts of the agent that the test uses. */
export interface PretestHost {
  server: string;
  os: Os;
  running(): ClusterConfig;
  state(): EngineState;
  view(): View;
}

type Found = PretestResult["found"][number];

/** Tests `next` on this server. `committed`: the drop-ins that the cluster has now. Throws if it is invalid. */
export async function pretest(
  host: PretestHost,
  next: ConfigContent,
  committed: DropInFiles,
  signal: AbortSignal,
): Promise<Pick<PretestResult, "found" | "serving">> {
  const { path, stateDir } = host.running();
  await using stack = new AsyncDisposableStack();
  const dir = await Deno.makeTempDir({ dir: stateDir, prefix: "pretest-" });
  stack.defer(() => Deno.remove(dir, { recursive: true }).catch(() => {}));
  await writeDropIns(dir, next.dropIns);
  const types = await differingTypes(path, dir, next.dropIns);
  const dropIns = new DropInsOnDemand({ log: () => SILENT_LOG, trust: trustDropIn });
  stack.defer(() => dropIns.close());
  const after = await openConfig(path, dropIns, { text: next.text, staged: { dir, types } });
  const within = AbortSignal.any([signal, AbortSignal.timeout(PRETEST_TIMEOUT_MS)]);
  const misplacedTypes = types.length > 0 && await hasOtherFiles(path, next.dropIns) ? types : [];
  const test = new Pretest(host, after, types, misplacedTypes, within);
  stack.defer(() => test.close());
  const changed = Object.keys(next.dropIns).filter((file) => next.dropIns[file] !== committed[file]);
  const scripts = (await syntaxErrors(after.monitors)).map(({ type, message }): Found => ({
    mistake: { kind: "script", server: host.server, name: type, message },
    isCertain: changed.some((file) => parse(file).name === type),
  }));
  return { found: scripts.length > 0 ? scripts : await test.run(), serving: servingGroups(host) };
}

/**
 * Returns whether `plugins` has files that are not sent with the configuration. A drop-in that is tested from a
 * temporary directory may fail because it lacks them.
 */
async function hasOtherFiles(configPath: string, files: DropInFiles): Promise<boolean> {
  const entries = await Array.fromAsync(Deno.readDir(join(dirname(configPath), "plugins"))).catch(() => []);
  return entries.some(({ name }) => !Object.hasOwn(files, name));
}

/** Returns the groups that are online here and pass their checks. */
function servingGroups({ running, state }: PretestHost): string[] {
  const { groups, monitors } = running();
  return groups.filter(({ name: group, resources }) => {
    const affected = monitors.filter((one) => groupOf(one) === group && one.timing === "active").map(({ name }) =>
      name
    );
    return serves({ group, size: resources.length, affected }, state());
  }).map(({ name }) => name);
}

class Pretest {
  readonly #before: ClusterConfig;
  /** Its own contexts, so that no state is shared with the running plugins, and no call has a lease. */
  readonly #contexts: Contexts;

  /**
   * `edited`: the types whose drop-in plugin has changed. `misplaced`: those that may fail only because they run from a
   * temporary directory.
   */
  constructor(
    private readonly host: PretestHost,
    private readonly after: ClusterConfig,
    private readonly edited: readonly string[],
    private readonly misplaced: readonly string[],
    private readonly signal: AbortSignal,
  ) {
    this.#before = host.running();
    this.#contexts = new Contexts(host.server, host.os, after.aws, () => SILENT_LOG, () => 0);
  }

  async run(): Promise<Found[]> {
    const { after, host: { server } } = this;
    await this.#contexts.discovery.find(after, false);
    const found = await Promise.all([
      ...after.groups.filter(({ servers }) => servers.includes(server))
        .flatMap((group) => group.resources.map((resource) => this.#testResource(group, resource))),
      ...after.monitors.map((monitor) => this.#testCheck(monitor)),
    ]);
    return found.filter((one) => one !== undefined);
  }

  close(): void {
    this.#contexts.close();
  }

  async #testResource(group: GroupConfig, resource: ResourceConfig): Promise<Found | undefined> {
    const { server } = this.host;
    const former = this.#formerOf(group);
    const old = sameNamedResource(former, resource);
    if (isSameResource(old, resource, server) && former?.servers.includes(server)) return undefined;
    // The running group can stand in for the resources that start before this one only if they are unchanged.
    const areEarlierUnchanged = former && unchangedCount(former, group, server) >= group.resources.indexOf(resource);
    const isOnline = this.host.view().groups.some(({ name, status }) => name === group.name && status === "online");
    const [error] = await this.#errorsOf(this.after, resource, isOnline && areEarlierUnchanged === true);
    if (error === undefined) return undefined;
    const isCertain = former?.servers.includes(server) === true && resource.activateFinalAction !== "continue" &&
      !this.misplaced.includes(resource.type) &&
      (old === undefined || (await this.#errorsOf(this.#before, old, isOnline)).length === 0);
    const message = error.remedy === "" ? error.message : `${error.message} (${error.remedy})`;
    return { mistake: { kind: "preflight", server, name: resource.name, message }, isCertain, group: group.name };
  }

  async #errorsOf(config: ClusterConfig, resource: ResourceConfig, isOnline: boolean): Promise<Finding[]> {
    const findings = await resourceFindings({
      config,
      server: this.host.server,
      isOnline: () => isOnline,
      context: (subject, signal) => this.#contexts.preflight(subject, true, signal),
      bounded: (ms, work) => bounded(this.signal, ms, work),
    }, resource);
    return findings.filter(({ status }) => status === "error");
  }

  async #testCheck(monitor: MonitorConfig): Promise<Found | undefined> {
    const { server } = this.host;
    const { name, type, servers, timing, companion } = monitor;
    const old = this.#before.monitors.find((one) => one.name === name);
    const isSame = isSameCheck(old, monitor, server) && !this.edited.includes(type) &&
      JSON.stringify(old?.recovery) === JSON.stringify(monitor.recovery);
    if (isSame || companion || servers?.includes(server) === false || !monitor.options.has(server)) return undefined;
    const targets = this.after.groups.filter((group) => group.name === (groupOf(monitor) ?? group.name));
    const online = this.host.view().groups.filter(({ status }) => status === "online").map(({ name }) => name);
    if (timing === "active" && !targets.some(({ name }) => online.includes(name))) return undefined;
    const failure = await this.#failureOf(monitor);
    if (failure === undefined) return undefined;
    const serving = servingGroups(this.host);
    const harmed = targets.find((group) => serving.includes(group.name) && this.#isUnchangedFor(group, monitor));
    const isSuspended = this.host.view().monitors.some((one) => one.name === name && one.suspended);
    const isCertain = failure.counts && harmed !== undefined && !isSuspended && !this.misplaced.includes(type);
    const mistake: ConfigMistake = { kind: "check", server, name, message: failure.message };
    return { mistake, isCertain, ...harmed && { group: harmed.name } };
  }

  /** Returns undefined if the check passes. `counts`: each of its failures would lead to a recovery. */
  async #failureOf(monitor: MonitorConfig): Promise<{ message: string; counts: boolean } | undefined> {
    const { name, options, recovery: { onUnknown, onTimeout = onUnknown } } = monitor;
    const group = groupOf(monitor);
    const isRequired = this.after.groups.some(({ healthy }) => healthy?.monitors.includes(name));
    let failure = { message: "the check did not finish in time for this test", counts: false };
    for (let tries = 0; tries < TRIES; tries++) {
      if (tries > 0) await elapsed(RETRY_DELAY_MS, this.signal);
      const { verdict, timedOut } = await checkOnce(
        monitor,
        (signal) => this.#contexts.of({ name, options, ...group && { group } }, signal),
        this.signal,
      );
      if (this.signal.aborted) return { ...failure, counts: false };
      if (verdict.status === "normal" || verdict.status === "warning") return undefined;
      const isError = verdict.status === "error" || (timedOut ? onTimeout : onUnknown) === "recover";
      const isOnlyRefused = isRefusal(verdict) && onUnknown !== "recover" && !isRequired;
      failure = { message: verdict.message, counts: isError && !isOnlyRefused && (isRequired || interrupts(monitor)) };
      if (!failure.counts) break;
    }
    return failure;
  }

  /** Returns whether the resource of a check, and those before it, will answer as they do now. */
  #isUnchangedFor(group: GroupConfig, { checks, recovery: { target } }: MonitorConfig): boolean {
    const former = this.#formerOf(group);
    const resource = checks?.resource ?? ("resource" in target ? target.resource : group.resources.at(-1)?.name);
    const index = group.resources.findIndex(({ name }) => name === resource);
    return former !== undefined &&
      group.resources.slice(0, index + 1).every((one, at) => runsTheSame(former.resources[at], one, this.host.server));
  }

  #formerOf(group: GroupConfig): GroupConfig | undefined {
    return this.#before.groups.find(({ name }) => name === group.name);
  }
}

/** Returns whether the recovery of a monitor does more than report. */
function interrupts({ recovery: { target, maxReactivations, maxFailovers, finalAction } }: MonitorConfig): boolean {
  return finalAction !== "none" || (target.kind !== "local-server" && maxReactivations + maxFailovers > 0);
}
