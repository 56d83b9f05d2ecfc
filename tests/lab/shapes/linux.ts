/** The back end for Linux: containers with systemd, and a floating address for each group. */
import { install, signalAgent } from "../../kit/guests/baton.ts";
import { type Container, startContainers } from "../../kit/guests/container.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { run } from "../../kit/commands.ts";
import type { Release } from "../../e2e/releases/releases.ts";
import { exposeAgent } from "../services/agent.ts";
import { journalCopy } from "../services/journal.ts";
import { overdueAction } from "../services/sysrq.ts";
import { attempt, type Backend, everywhere } from "./backend.ts";
import { DAEMON, filesOf, filled, type Group, unitOf, VIP } from "./groups.ts";
import type { Step } from "./plan.ts";

export const CONFIGURATION = "/etc/baton/cluster.yaml";
const CREATE_ACTS = "install -m 666 /dev/null /host/acts";
const INVENTORY = `ps -eo args | sed -nE 's/^shape (\\S+ \\S+) *$/the process \\1/p
  s/.*[d]eadmans-switch\\W+([a-z0-9-]+).*/the switch of \\1/p'
ip -4 -o address show vec0 | grep -oE '10\\.77\\.0\\.1[0-9]{2}|${VIP}' | sed 's/^/the address /'
find /sys/fs/cgroup -name cgroup.freeze -exec grep -ls 1 {} + | sed 's/^/the frozen cgroup /'
find -L /run/baton-fencing/barred /run/*.lock -maxdepth 1 ! -name barred ! -type l -printf 'the file %p\\n' 2>/dev/null
systemctl list-jobs --no-legend | sed -E 's/^ *[0-9]+/the job/'`;

export class Linux implements Backend {
  readonly configuration = CONFIGURATION;
  readonly overdueAction = overdueAction;
  #isAlone = false;

  private constructor(
    readonly guests: Guests<Container>,
    private readonly groups: readonly Group[],
    private readonly release: Release | undefined,
  ) {}

  /** Boots the servers. `release` is that of the executable, unless it is the current build. */
  static async start(servers: number, groups: readonly Group[], release?: Release): Promise<Linux> {
    return new Linux(await startContainers(servers), groups, release);
  }

  async install(yaml: string): Promise<void> {
    const { guests, release } = this;
    const unit = release &&
      await run(["git", "-C", import.meta.dirname!, "show", `${release.commit}:examples/baton.service`]);
    await guests.guest(1).run(CREATE_ACTS);
    await Promise.all(guests.all.map(async (guest) => {
      await install(guests, guest, yaml);
      if (unit) await guest.write("/etc/systemd/system/baton.service", unit);
      await this.#installShapes(guest);
      await exposeAgent(guest);
    }));
    await Promise.all(guests.all.map((guest) => guest.enable("journal-copy baton")));
  }

  /** Gives the only server all addresses and services, and no Baton. */
  async installAlone(): Promise<void> {
    const [guest, { groups }] = [this.guests.guest(1), this];
    this.#isAlone = true;
    await guest.run(
      [CREATE_ACTS, ...groups.map(({ address }) => `ip address add ${address}/32 dev vec0`)].join(" && "),
    );
    await this.#installShapes(guest);
    await guest.enable(`journal-copy ${groups.map(unitOf).join(" ")}`);
  }

  async take({ verb, group: name, server }: Step): Promise<void> {
    const { guests } = this;
    const guest = guests.all.find((guest) => guest.name === server)!;
    const group = this.groups.find((group) => group.name === name)!;
    const app = `-fx 'shape ${name} app'`;
    switch (verb) {
      case "agent-kill":
      case "agent-hang":
        return await signalAgent(guest, verb === "agent-kill" ? "SIGKILL" : "SIGSTOP");
      case "crash": {
        if (group.shape.recoversInPlace) return await everywhere(guests, `pkill -USR1 ${app}`);
        await everywhere(guests, `pkill -KILL ${app}`);
        if (!this.#isAlone) return;
        // Unless systemd restarts it, the administrator does so at once.
        const unit = unitOf(group);
        return await everywhere(
          guests,
          `systemctl show -P Restart ${unit} | grep -qvx no || systemctl restart ${unit}`,
        );
      }
      case "hang":
        return await everywhere(guests, `pkill -STOP ${app}`);
      case "stall":
        return await everywhere(guests, `pkill -USR2 ${app}`);
      case "daemon-reload":
      case "daemon-reexec":
        return void await attempt(guest, `systemctl ${verb}`);
      case "service-restart":
        return await everywhere(guests, `systemctl try-restart ${unitOf(group)}`);
      case "manual-start": {
        const start = filled(group, "systemctl stop NAME && su - svc -c 'DAEMON --fork'");
        // Only the active server may resume: a standby would end the suspension too early.
        return await everywhere(guests, `pgrep ${app} && { baton suspend ${name} && ${start}; baton resume ${name}; }`);
      }
      default:
        throw new Error(`Linux has no step ${verb}`);
    }
  }

  heal(guest: Container): Promise<void> {
    return signalAgent(guest, "SIGCONT");
  }

  addressesOf({ address }: Group): string[] {
    return [address!];
  }

  async acts(): Promise<string[]> {
    return (await this.guests.read("acts")).split("\n").slice(0, -1);
  }

  async inventory(guest: Guest): Promise<string[]> {
    return (await guest.run(INVENTORY)).split("\n").filter(Boolean);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.guests.close();
  }

  async #installShapes(guest: Guest): Promise<void> {
    await guest.writeAll({
      [DAEMON]: await Deno.readTextFile(new URL("daemon.pl", import.meta.url)),
      "/etc/tmpfiles.d/shape.conf": "d /run/shape 777\nd /var/lib/shape 777\n",
      ...journalCopy(guest),
      ...Object.assign({}, ...this.groups.map(filesOf)),
    });
    const setups = this.groups.flatMap((group) => [
      ...group.shape.setup ? [filled(group, group.shape.setup)] : [],
      ...group.shape.failsOnce && group.servers[0] !== guest.name ? [`touch /var/lib/shape/${group.name}.dies`] : [],
    ]);
    await guest.run(
      ["useradd -m svc", "systemd-tmpfiles --create shape.conf", "systemctl daemon-reload", ...setups].join(" && "),
    );
  }
}
