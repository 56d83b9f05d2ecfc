/**
 * A cluster of containers that runs the groups of a plan with default settings, and is observed all the time.
 *
 * @module
 */
import type { Brief } from "../../../core/status/brief.ts";
import { clusterFile, install } from "../../guests/baton.ts";
import { type Container, startContainers } from "../../guests/container.ts";
import type { Guest } from "../../guests/guest.ts";
import type { Guests } from "../../guests/guests.ts";
import { addressOf, OUTSIDE } from "../../guests/network.ts";
import { Etcd } from "../../independent/etcd.ts";
import { run } from "../../lab/commands.ts";
import { exposeAgent } from "../agent.ts";
import { journalCopy } from "../journal.ts";
import { DETECTION_MS } from "../manager.ts";
import { Power } from "../power.ts";
import { releaseOfControl, SINGLE } from "./controls.ts";
import { DAEMON, entryOf, filesOf, filled, type Group, groupsOf, unitOf } from "./groups.ts";
import type { Plan } from "./plan.ts";
import type { Prediction } from "./record.ts";
import { Watch } from "./watch.ts";

const CREATE_ACTS = "install -m 666 /dev/null /host/acts";

/** The cluster. */
export class Cluster implements AsyncDisposable {
  readonly power: Power;
  readonly watch: Watch;

  private constructor(
    readonly guests: Guests<Container>,
    readonly groups: readonly Group[],
    /** Three servers have none. */
    readonly witness: Etcd | undefined,
    /** The control that it plays, if any. */
    readonly control: string | undefined,
    private readonly parts: AsyncDisposableStack,
  ) {
    this.power = parts.use(new Power(guests));
    this.watch = parts.use(new Watch(guests, groups, control !== SINGLE));
  }

  /** Boots the servers and starts their agents. */
  static async start(plan: Plan, control?: string): Promise<Cluster> {
    if (control === SINGLE) return await Cluster.#startSingle(plan);
    const release = releaseOfControl(control);
    const unit = release &&
      await run(["git", "-C", import.meta.dirname!, "show", `${release.commit}:examples/baton.service`]);
    await using parts = new AsyncDisposableStack();
    const guests = parts.use(await startContainers(plan.servers));
    const witness = plan.servers === 2 ? parts.use(await Etcd.start(undefined, addressOf(OUTSIDE))) : undefined;
    const groups = groupsOf(plan);
    const quorum = witness ? `quorum: { witness: { type: etcd, endpoints: ["${witness.url}"] } }\n` : "";
    const rest = `${quorum}emergencyStop: reboot\ngroups:\n${groups.map(entryOf).join("")}`;
    await guests.guest(1).run(CREATE_ACTS);
    await Promise.all(guests.all.map(async (guest) => {
      await install(guests, guest, clusterFile(guests.all, rest, `${DETECTION_MS}ms`));
      if (unit) await guest.write("/etc/systemd/system/baton.service", unit);
      await installShapes(guest, groups);
      await exposeAgent(guest);
    }));
    await Promise.all(guests.all.map((guest) => guest.enable("journal-copy baton")));
    return new Cluster(guests, groups, witness, control, parts.move());
  }

  /** Boots one server without Baton, which has all addresses and services. */
  static async #startSingle(plan: Plan): Promise<Cluster> {
    await using parts = new AsyncDisposableStack();
    const guests = parts.use(await startContainers());
    const [guest, groups] = [guests.guest(1), groupsOf(plan)];
    await guest.run(
      [CREATE_ACTS, ...groups.map(({ address }) => `ip address add ${address}/32 dev vec0`)].join(" && "),
    );
    await installShapes(guest, groups);
    await guest.enable(`journal-copy ${groups.map(unitOf).join(" ")}`);
    return new Cluster(guests, groups, undefined, SINGLE, parts.move());
  }

  server(name: string): Container {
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
    return Object.fromEntries(this.groups.map(({ name }) => [name, predictionOf(name, output, agents)]));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.parts.disposeAsync();
  }
}

async function installShapes(guest: Guest, groups: readonly Group[]): Promise<void> {
  await guest.writeAll({
    [DAEMON]: await Deno.readTextFile(new URL("daemon.pl", import.meta.url)),
    "/etc/tmpfiles.d/shape.conf": "d /run/shape 777\nd /var/lib/shape 777\n",
    ...journalCopy(guest),
    ...Object.assign({}, ...groups.map(filesOf)),
  });
  const setups = groups.flatMap((group) => [
    ...group.shape.setup ? [filled(group, group.shape.setup)] : [],
    ...group.shape.failsOnce && group.servers[0] !== guest.name ? [`touch /var/lib/shape/${group.name}.dies`] : [],
  ]);
  await guest.run(
    ["useradd -m svc", "systemd-tmpfiles --create shape.conf", "systemctl daemon-reload", ...setups].join(" && "),
  );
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
