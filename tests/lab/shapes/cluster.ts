/**
 * A cluster that runs the groups of a plan with default settings, and is observed all the time.
 *
 * @module
 */
import type { Brief } from "../../../core/status/brief.ts";
import { clusterFile } from "../../kit/guests/baton.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { addressOf, OUTSIDE } from "../../kit/guests/network.ts";
import { Etcd } from "../../interop/independent/etcd.ts";
import type { Release } from "../../e2e/releases/releases.ts";
import { DETECTION_MS } from "../services/manager.ts";
import { Power } from "../services/power.ts";
import type { Backend } from "./backend.ts";
import { SINGLE } from "./controls.ts";
import { entryOf, type Group, groupsOf } from "./groups.ts";
import { Linux } from "./linux.ts";
import { isWindows, type Plan } from "./plan.ts";
import type { Prediction } from "./record.ts";
import { BUCKET, Region } from "./region.ts";
import { Watch } from "./watch.ts";
import { Windows } from "./windows/backend.ts";

/** The cluster. */
export class Cluster implements AsyncDisposable {
  readonly guests: Guests;
  readonly power: Power;
  readonly watch: Watch;

  private constructor(
    readonly backend: Backend,
    readonly groups: readonly Group[],
    /** The witness of two servers outside AWS. */
    private readonly etcd: Etcd | undefined,
    readonly region: Region | undefined,
    /** The control that it plays, if any. */
    readonly control: string | undefined,
    private readonly parts: AsyncDisposableStack,
  ) {
    this.guests = backend.guests;
    this.power = parts.use(new Power(this.guests, (guest, sinceMs) => backend.overdueAction(guest, sinceMs)));
    this.watch = parts.use(new Watch(backend, groups, control !== SINGLE, region));
  }

  /** Boots the servers and starts their agents. `release` is that of the executable, unless it is the current build. */
  static async start(plan: Plan, control?: string, release?: Release): Promise<Cluster> {
    await using parts = new AsyncDisposableStack();
    const groups = groupsOf(plan);
    if (control === SINGLE) {
      const single = parts.use(await Linux.start(1, groups));
      await single.installAlone();
      return new Cluster(single, groups, undefined, undefined, SINGLE, parts.move());
    }
    const backend: Backend = parts.use(
      isWindows(plan) ? await Windows.start(plan, groups) : await Linux.start(plan.servers, groups, release),
    );
    const region = plan.aws && parts.use(await Region.start(plan.aws, backend.guests.all));
    const etcd = plan.servers === 2 && !region ? parts.use(await Etcd.start(undefined, addressOf(OUTSIDE))) : undefined;
    const witness = region ? `type: s3, bucket: ${BUCKET}` : etcd && `type: etcd, endpoints: ["${etcd.url}"]`;
    const quorum = witness ? `quorum: { witness: { ${witness} } }\n` : "";
    const entries = groups.map((group) => entryOf(group, release?.name));
    const rest = `${quorum}emergencyStop: reboot\ngroups:\n${entries.join("")}`;
    await backend.install(clusterFile(backend.guests.all, rest, `${DETECTION_MS}ms`));
    return new Cluster(backend, groups, etcd, region, control, parts.move());
  }

  /** Returns the port at which a server reaches the witness. Three servers have none. */
  witnessPortOf(guest: Guest): number | undefined {
    return this.region?.portOf("s3", guest) ?? this.etcd?.port;
  }

  server(name: string): Guest {
    return this.guests.all.find((guest) => guest.name === name)!;
  }

  group(name: string): Group {
    return this.groups.find((group) => group.name === name)!;
  }

  /** Returns what `baton check` and the status predict for each group. */
  async predictions(agents: readonly Brief[]): Promise<Record<string, Prediction>> {
    const isWarned = agents.some(({ problems }) => problems.some(({ kind }) => kind === "group-unpausable"));
    const checks = `baton check 2>&1${isWarned ? " && { baton check --here 2>&1; true; }" : ""}`;
    const output = (await this.guests.guest(1).run(checks)).replaceAll(/\s+/g, " ");
    // The output names only the first few of the groups that respond alike.
    return Object.fromEntries(
      this.groups.map(({ name, copyOf }) => [name, predictionOf(copyOf ?? name, output, agents)]),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.parts.disposeAsync();
  }
}

/**
 * Reads a prediction from the output of `baton check`, on one line. A warning about `stopTime` means that the group is
 * not paused.
 */
function predictionOf(group: string, check: string, agents: readonly Brief[]): Prediction {
  const heading = `Groups? (?:[\\w-]+, )*${group}, `;
  const [, tolerated, then] = new RegExp(`${heading}.*? runs for ([\\d.]+) s without quorum, then (is paused)?`)
    .exec(check) ?? [];
  if (tolerated === undefined) throw new Error(`baton check predicts nothing for ${group}: ${check}`);
  const warnings = check.split(/Groups? /)[0]!.split("warning: ").filter((text) => text.includes(`groups.${group}:`));
  const warnsOfPower = warnings.some((text) => text.includes("stopTime")) ||
    agents.some(({ problems }) =>
      problems.some(({ kind, what }) => kind === "group-unpausable" && what.includes(group))
    );
  const here = new RegExp(`the group ${group} can't count on a pause .*? run for only ([\\d.]+) s`).exec(check)?.[1];
  return { toleratesMs: 1_000 * Number(here ?? tolerated), pauses: then !== undefined && !warnsOfPower, warnsOfPower };
}
