/**
 * Two servers with real kernels, set up as docs/mirror.md says: Baton under systemd, and one group of a mirror disk and
 * PostgreSQL, with its data and its log on two volumes.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { GroupView } from "../../../core/cluster/view.ts";
import type { WhyReport } from "../../../core/features/history/outage/report.ts";
import { Etcd } from "../../interop/independent/etcd.ts";
import { happensWithin, until } from "../../kit/wait.ts";
import { install } from "../../kit/guests/baton.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { type Kernel, startKernels } from "../../kit/guests/kernel.ts";
import { addressOf, type GuestNetwork, OUTSIDE } from "../../kit/guests/network.ts";
import { exposeAgent, queryAgent, STATUS_PORT } from "../services/agent.ts";
import { DatabaseClient } from "./client.ts";
import { Observer } from "./observer.ts";
import { serverFiles } from "./units.ts";

/** The third vote. */
export type Vote = "witness" | "tie-breaker";

/** The detection time of `timing: standard`, in milliseconds. */
export const DETECTION_MS = 10_000;
/** The partition with the data. Its disk has room to let it grow. */
export const PARTITION = "/dev/ubdb1";

/** The partition with the log of the database. */
export const LOG_PARTITION = "/dev/ubdc1";

/** The longest wait for anything, in milliseconds. */
const WAIT_MS = 120_000;
const POLL_INTERVAL_MS = 250;
/** The last console output of a kernel that its agent has rebooted. */
const REBOOTED = /reboot: Restarting system|sysrq: Resetting/;
const SHUT_DOWN = /reboot: (?:Power down|System halted)/;

function clusterFile(guests: readonly Guest[], vote: Vote, etcd: Etcd): string {
  const paths = ({ name, number, ip }: Guest) => `${name}: { interconnect: [${ip}, ${addressOf(number, "mirror")}] }`;
  const third = vote === "witness"
    ? `{ type: etcd, endpoints: ["${etcd.url}"] }`
    : `{ type: tcp, host: ${addressOf(OUTSIDE)}, port: ${etcd.port} }`;
  return `cluster: lab
key: baton.key
state: /var/lib/baton
timing: standard
servers: { ${guests.map(paths).join(", ")} }
quorum: { third: ${third} }
groups:
  orders:
    resources:
      md:
        type: mirror-disk
        dataPartition: [${PARTITION}, ${LOG_PARTITION}]
        mountPoint: [/data, /data/log]
        interconnect: 2
      db: { type: service, service: db }
`;
}

/** The cluster, with its client and its observer. */
export class MirrorCluster implements AsyncDisposable {
  readonly client: DatabaseClient;
  readonly observer: Observer;
  /** How often a server has turned itself off or rebooted, because it could not stop the group in time. */
  shutdowns = 0;

  private constructor(
    private readonly guests: Guests<Kernel>,
    private readonly etcd: Etcd,
    readonly vote: Vote,
    private readonly parts: AsyncDisposableStack,
  ) {
    this.client = parts.use(new DatabaseClient(guests.all));
    this.observer = parts.use(new Observer(guests.all));
  }

  /** Starts the servers. Nothing is installed yet. */
  static async start(vote: Vote): Promise<MirrorCluster> {
    await using parts = new AsyncDisposableStack();
    const guests = parts.use(await startKernels({ guests: 2, init: "systemd", disksMb: [256, 128] }));
    const etcd = parts.use(await Etcd.start(undefined, addressOf(OUTSIDE)));
    return new MirrorCluster(guests, etcd, vote, parts.move());
  }

  get network(): GuestNetwork {
    return this.guests.network;
  }

  get servers(): readonly Kernel[] {
    return this.guests.all;
  }

  /** Installs everything, starts the agents, and creates the mirror. `executable` replaces the tested one. */
  async install(executable?: string): Promise<void> {
    const { guests, servers } = this;
    await Promise.all(servers.map(async (guest) => {
      await guest.partition(0, 160);
      await guest.partition(1, 100);
      await guest.writeAll(serverFiles());
      await install(guests, guest, clusterFile(servers, this.vote, this.etcd));
      await this.replaceExecutable(guest, executable);
      await guest.run(`mkdir /data && systemd-tmpfiles --create disks.conf &&
        systemctl mask -q systemd-networkd-wait-online --no-reload`);
      // A running agent opens the partitions now and then, which fails a mount at that moment.
      if (guest === servers[0]) await this.#fill(guest);
      await exposeAgent(guest);
      await guest.run("systemctl enable -q --now --no-block look.socket baton && sync");
      await this.until(`the agent of ${guest.name} answers`, async () => await this.group(guest) !== undefined);
    }));
    await this.#adopt(servers[0]!, servers[1]!);
  }

  /** Puts a database on the partitions, and leaves them mounted. */
  async #fill(first: Kernel): Promise<void> {
    await first.run(
      `mkfs.ext4 -q ${PARTITION} && mount ${PARTITION} /mnt &&
      mkfs.ext4 -q ${LOG_PARTITION} && mkdir /mnt/log && mount ${LOG_PARTITION} /mnt/log &&
      cp -a /var/lib/postgresql/15/main /mnt/db && mv /mnt/db/pg_wal /mnt/log && ln -s ../log/pg_wal /mnt/db &&
      echo before | tee /mnt/kept /mnt/log/kept`,
      WAIT_MS,
    );
  }

  /** Creates the mirror from a volume that already has a database, following the advice of each refusal on the way. */
  async #adopt(first: Kernel, second: Kernel): Promise<void> {
    const refuses = (flags: string, why: RegExp) =>
      assert.rejects(this.baton(first, `mirror create --yes ${flags}`), why);
    await refuses("--keep-data", /mounted on \/mnt/);
    await first.run("umount /mnt/log /mnt");
    await refuses("", /160 MiB,\s+ext4\)\s+contains\s+data/);
    await refuses("--keep-data", /enlarge\s+the\s+volume/);
    for (const guest of [first, second]) await guest.partition(0, 164);
    await refuses("--keep-data", /enlarge\s+the\s+volume/);
    for (const guest of [first, second]) await guest.partition(1, 104);
    await this.baton(first, "mirror create --yes --keep-data");
    await this.baton(second, "mirror create --yes");
    await this.recover();
    await this.baton(first, `move orders ${second.name}`);
    assert.equal(await second.run("cat /data/kept /data/log/kept"), "before\nbefore\n");
  }

  /** Runs a Baton command on a server, and returns what it printed. Throws if it fails. */
  baton(guest: Guest, command: string): Promise<string> {
    return guest.run(`baton ${command}`, WAIT_MS);
  }

  /** Asks a server's agent to recover its replica, and returns the agent's message. Throws if it refuses. */
  async recoverMirror(guest: Guest, dryRun: boolean): Promise<string> {
    const token = (await guest.run("cat /var/lib/baton/operator.token")).trim();
    const response = await fetch(
      `http://${addressOf(guest.number, "shell")}:${STATUS_PORT}/api/v1/operations/recover-mirror`,
      {
        method: "POST",
        headers: { Authorization: `Bearer ${token}` },
        body: JSON.stringify({ group: "orders", dryRun }),
        signal: AbortSignal.timeout(WAIT_MS),
      },
    );
    const { text, error } = await response.json();
    assert.ok(response.ok, error);
    return text;
  }

  /** Returns the group as a server sees it; undefined if its agent does not answer. */
  async group(guest: Guest): Promise<GroupView | undefined> {
    const status = await queryAgent<{ view: { groups: GroupView[] } }>(guest, "status").catch(() => undefined);
    return status?.view.groups[0];
  }

  /** Returns how long the start of the mirror disk took in the latest failover, in milliseconds. */
  async mirrorStartMs(guest: Guest): Promise<number> {
    const { story }: WhyReport = JSON.parse(await this.baton(guest, "why --last --json"));
    const phases = story!.phases.filter(({ kind, resource }) => kind === "start" && resource === "md");
    assert.notEqual(phases.length, 0, "the story has no start of the mirror disk");
    return Math.round(phases.at(-1)!.toMs - phases[0]!.fromMs);
  }

  /** Gives a server a new file of an executable, by default the tested one, which it shares with no other server. */
  async replaceExecutable(guest: Guest, executable = `${this.guests.directory}/baton-executable`): Promise<void> {
    const [copy, own] = [`baton-${crypto.randomUUID()}`, `/host/baton-${guest.name}`];
    await this.guests.bring(executable, copy);
    await guest.run(`mv /host/${copy} ${own} && ln -sf ${own} /usr/local/bin/baton`);
  }

  /** Waits until something is true. Throws with `what` if that takes too long. */
  async until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, isTrue, { withinMs: WAIT_MS, everyMs: POLL_INTERVAL_MS });
  }

  /** Waits until a volume of a server is in a state. */
  async drbd(guest: Guest, state: RegExp): Promise<void> {
    const isSo = () => this.observer.of(guest)?.drbd.some((volume) => state.test(volume)) ?? false;
    await this.until(`DRBD on ${guest.name} is ${state}`, isSo);
  }

  /**
   * Waits until a server has acknowledged some more rows. A guest that reboots itself only exits, so this restarts it.
   */
  async serves(guest: Guest): Promise<void> {
    const { answers } = this.client;
    const before = answers.length;
    await this.until(`${guest.name} serves`, async () => {
      if (!guest.isOn && REBOOTED.test(await guest.console(5))) await this.#switchOn(guest);
      return answers.slice(before).filter(({ by }) => by === guest).length > 3;
    });
  }

  /** Asserts that a server refuses the group for a reason of this kind, for longer than a failover needs. */
  async waits(guest: Guest, kind: RegExp): Promise<void> {
    const refuses = async () => {
      const own = (await this.group(guest))?.servers.find(({ name }) => name === guest.name);
      return kind.test(own?.why?.kind ?? "");
    };
    await this.until(`${guest.name} waits with ${kind}`, refuses);
    const isMounted = () => this.observer.of(guest)?.mounted === true;
    const hasMounted = await happensWithin(1.5 * DETECTION_MS, isMounted, POLL_INTERVAL_MS);
    assert.ok(!hasMounted, `${guest.name} has mounted its copy`);
    assert.ok(await refuses(), `${guest.name} does not wait with ${kind} any more`);
  }

  /** Heals all links, and switches on what is off. Returns when one server serves and the other one could. */
  async recover(): Promise<{ activeServer: Kernel; standby: Kernel }> {
    await this.network.heal();
    const { servers, observer } = this;
    const isReady = async (guest: Guest) => {
      const group = await this.group(guest);
      return group?.servers.every(({ ready }) => ready) && group.servers.some(({ status }) => status === "online");
    };
    await this.until("both copies are current, and the group is online", async () => {
      await Promise.all(servers.filter(({ isOn }) => !isOn).map((guest) => this.#switchOn(guest)));
      return servers.every((guest) => observer.all(guest, /Connected.*UpToDate\/UpToDate/)) &&
        (await Promise.all(servers.map(isReady))).every(Boolean) &&
        servers.some((guest) => observer.of(guest)?.mounted);
    });
    const activeServer = servers.find((guest) => observer.of(guest)?.mounted)!;
    await this.serves(activeServer);
    await this.until("the observer sees the active server", () => observer.of(activeServer)?.active === true);
    return { activeServer, standby: servers.find((guest) => guest !== activeServer)! };
  }

  async #switchOn(guest: Guest): Promise<void> {
    const lastOutput = await guest.console(5);
    if (REBOOTED.test(lastOutput) || SHUT_DOWN.test(lastOutput)) {
      this.shutdowns++;
      console.log(`${guest.name} has shut down:\n${await this.#lastLines(guest)}`);
    }
    await guest.pullPower();
    await guest.start();
  }

  /** Returns all that the agents of a server have logged. */
  log({ name }: Guest): Promise<string> {
    return this.sharedFile(`${name}.log`);
  }

  /** Returns the text of a file that the servers see in `/host`. */
  sharedFile(name: string): Promise<string> {
    return this.guests.read(name);
  }

  async #lastLines(guest: Guest): Promise<string> {
    return (await this.log(guest)).split("\n").slice(-25).join("\n");
  }

  /** Returns the last output of the agents and kernels, for a failed trial. */
  async evidence(): Promise<string> {
    const ofEach = await Promise.all(this.servers.map(async (guest) => {
      const look = "dmesg | grep -v -e EXT4 -e 'I/O error' | tail -n 25; drbdsetup events2 --now all; " +
        "grep -s ') D ' /proc/[0-9]*/stat | cut -d' ' -f1,2; grep drbd /proc/mounts; baton health";
      const inside = await guest.try(look, 30_000).then(({ out }) => out, () => guest.console(30));
      return `--- ${guest.name}\n${await this.#lastLines(guest)}${inside}`;
    }));
    return ofEach.join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.parts.disposeAsync();
  }
}
