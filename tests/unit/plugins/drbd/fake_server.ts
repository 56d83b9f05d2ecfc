/**
 * A fake server with a mirror: its files, the state of its DRBD, and the effect of each command on that state.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { TIMING_PRESETS } from "../../../../core/cluster/timing.ts";
import { createContext } from "../../../../core/plugin/context.ts";
import type { PluginContext } from "../../../../core/plugin/contract.ts";
import type { PluginMemory } from "../../../../core/plugin/helpers.ts";
import { parseOptions } from "../../../../core/plugin/option_values.ts";
import { MIRROR_DISK_OPTIONS, type MirrorDiskOptions } from "../../../../plugins/mirror-disk/options.ts";

/** The directory of the mirror. */
export const DIRECTORY = "/var/lib/baton/mirrors/md";

/** The state of the fake DRBD, in DRBD's own terms. */
export interface FakeDrbdState {
  role: string;
  suspended: string;
  disk: string;
  connection: string;
  peerRole: string;
  peerDisk: string;
  protocol: string;
  differingKiB: number;
  sizeKiB: number;
  /** Applies only while connected. */
  replication: string;
}

/** The result of a fake program. By default it succeeds without output. */
export interface FakeResult {
  status?: number;
  stdout?: string;
  stderr?: string;
}

/** A fake server. Initially both replicas are connected, in sync and unused. */
export class FakeMirrorServer {
  state: FakeDrbdState | undefined = {
    role: "Secondary",
    suspended: "no",
    disk: "UpToDate",
    connection: "Connected",
    peerRole: "Secondary",
    peerDisk: "UpToDate",
    protocol: "C",
    differingKiB: 0,
    sizeKiB: 131_032,
    replication: "Established",
  };
  /** The output of the programs that inspect the partition. */
  disk = { superblock: "00".repeat(96), signatures: "", tree: "vdb disk \n" };
  version = "8.4.11";
  /** Recorded output of `events2`, which replaces `state`. */
  events: string | undefined;
  /** Path -> text. */
  readonly files = new Map<string, string>();
  /** The mutating commands that were run, in order. */
  readonly commands: string[] = [];
  /** Command -> its effect. Other commands do nothing and succeed. */
  readonly handlers: Record<string, () => FakeResult | void> = {};
  /** The delay of each step. On a fake clock it must be a timer, because that clock waits for nothing else. */
  delay: () => Promise<unknown> = () => setImmediate();
  #lock = Promise.resolve();
  readonly #memory: PluginMemory = new Map();

  constructor(private readonly written: Record<string, unknown> = {}) {}

  /** Changes the state that DRBD reports. */
  setState(changed: Partial<FakeDrbdState>): void {
    assert.ok(this.state);
    this.state = { ...this.state, ...changed };
  }

  context(): PluginContext<MirrorDiskOptions> {
    const raw = { dataPartition: "/dev/vdb", mountPoint: "/data", ...this.written };
    const { values, problems } = parseOptions(MIRROR_DISK_OPTIONS, raw, { baseDir: "/" });
    assert.deepEqual(problems, []);
    const server = (name: string, address: string) => ({ name, hostname: name, addresses: [address], options: values });
    const log = { debug: () => {}, info: () => {}, warn: () => {} };
    let busy = false;
    // The steps of one call depend on each other, so none may begin before the last one has ended.
    const step = async <Result>(work: () => Result) => {
      assert.ok(!busy, "a step was not waited for");
      busy = true;
      await this.delay();
      busy = false;
      return work();
    };
    return {
      ...createContext<MirrorDiskOptions>({
        name: "md",
        server: "server1",
        options: values as unknown as MirrorDiskOptions,
        signal: new AbortController().signal,
        log,
        os: {} as PluginContext["os"],
        ec2: () => Promise.reject(new Error("a mirror needs no AWS")),
        imds: {} as PluginContext["imds"],
        memory: this.#memory,
        mirror: {
          folder: DIRECTORY,
          secret: "0123",
          exclusively: (_, work) => this.#lock = this.#lock.then(work, work),
          timing: TIMING_PRESETS.standard,
          servers: [server("server1", "10.0.0.1"), server("server2", "10.0.0.2")],
        },
      }),
      files: {
        read: (path) => step(() => path === "/proc/drbd" ? this.#proc() : this.files.get(path) ?? null),
        stat: (path) =>
          step(() => {
            if (path === "/data") return { kind: "folder", size: 0, modifiedMs: 0 };
            const exists = path === "/proc/drbd" || path === "/dev/vdb" || this.files.has(path);
            return exists ? { kind: "file", size: 0, modifiedMs: 0 } : null;
          }),
        write: (path, text) => step(() => void this.files.set(path, text)),
      },
      exec: (command) =>
        step(() => ({ status: 0, stdout: "", stderr: "", truncated: false, elapsedMs: 1, ...this.#run(command) })),
    };
  }

  #run([program, ...args]: readonly string[]): FakeResult {
    if (program === "drbdsetup" && args[0] === "events2") return { stdout: this.events ?? this.#events() };
    if (args[2] === "baton-metadata") return { stdout: this.disk.superblock };
    if (program === "wipefs" && args[0] === "--no-act") return { stdout: this.disk.signatures };
    if (program === "lsblk" && args.includes("--raw")) return { stdout: this.disk.tree };
    if (program === "blockdev" && !(`${program} ${args.join(" ")}` in this.handlers)) return {};
    if (program === "drbdadm" && args[0] === "sh-nop") return this.handlers["drbdadm sh-nop"]?.() ?? {};
    if (program === "uname" || (program === "lsblk" && !args.includes("--paths"))) return { stdout: "server1\n" };
    if (program === "rm" && !(`rm ${args.join(" ")}` in this.handlers)) {
      this.files.delete(args.at(-1)!);
      return {};
    }
    // This command only moves marker files.
    if (args[2] === "baton-marks") return {};
    const command = [program, ...args].join(" ");
    if (!args.includes("--dry-run") && command !== "drbdadm --version") this.commands.push(command);
    return this.handlers[command]?.() ?? {};
  }

  /** Formats the state as `drbdsetup events2` of DRBD 8.4 does. */
  #events(): string {
    if (this.state === undefined) return "exists -\n";
    const { role, suspended, disk, connection, peerRole, peerDisk, differingKiB } = this.state;
    const replication = connection === "Connected" ? this.state.replication : "Off";
    return `exists resource name:md role:${role} suspended:${suspended} write-ordering:flush
exists connection name:md peer-node-id:0 conn-name:peer connection:${connection} role:${peerRole} congested:no
exists device name:md volume:0 minor:0 disk:${disk} size:${this.state.sizeKiB} read:374 written:143749 al-writes:12
exists peer-device name:md peer-node-id:0 conn-name:peer volume:0 replication:${replication} peer-disk:${peerDisk} resync-suspended:no out-of-sync:${differingKiB}
exists -
`;
  }

  #proc(): string {
    const head = `version: ${this.version} (api:1/proto:86-101)\nsrcversion: 059B1B470318F053F5077D5 \n`;
    if (this.state === undefined || this.version.startsWith("9")) return head;
    const { role, disk, peerRole, peerDisk, connection, protocol } = this.state;
    return `${head} 0: cs:${connection} ro:${role}/${peerRole} ds:${disk}/${peerDisk} ${protocol} r-----
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
`;
  }
}
