/**
 * A guest that is a Windows server: Wine with a prefix, a network and processes of its own. Its commands are those of
 * bash, and begin in the root of the drive `C:`. There, `bin` is in their `PATH`, and `host` is the lab's directory.
 *
 * @module
 */
import { dirname } from "node:path";
import { CGROUP, removeCgroup } from "../../../kit/guests/cgroup.ts";
import { type Ending, Guest } from "../../../kit/guests/guest.ts";
import { Guests } from "../../../kit/guests/guests.ts";
import { addressOf, BRIDGES, hardwareAddress, port } from "../../../kit/guests/network.ts";
import type { Answer } from "../../../kit/guests/shell.ts";
import { run } from "../../../kit/commands.ts";
import { happensWithin } from "../../../kit/wait.ts";
import { inRoot, PREFIX, QUIET, wineRoot, WORK } from "./root.ts";

const LINKS = ["interconnect", "shell"] as const;
const [UNSHARE_MS, BOOT_MS, COMMAND_MS] = [20_000, 120_000, 60_000];
const PATH = "/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * It begins when the network is ready. The first program starts Wine's services, and `--persistent` keeps them running.
 * Then the file `startup` on the drive runs, if there is one.
 */
const INIT = `read -r _
cd "$WINEPREFIX/drive_c"
rm -f ../wineserver
wineserver --persistent
wine cmd /c exit
touch ../booted
[ ! -e startup ] || bash startup
exec sleep infinity`;

/** Programs and libraries never change, so links will do. They hold only in the root. */
const COPY =
  `cp -as ${PREFIX} "$0" && cd ${PREFIX} && cp -a --remove-destination *.reg .update-timestamp dosdevices "$0"`;

/** Starts servers, and waits until they are up. `registry` is added to the `system.reg` of each. */
export async function startWindowsServers(count: number, registry: string): Promise<Guests<WindowsServer>> {
  const [root, cgroup] = [await wineRoot(), Deno.env.get(CGROUP)];
  if (cgroup === undefined) throw new Error("servers need a writable cgroup v2, which the lab's task provides");
  return await Guests.start(
    count,
    "own",
    (number, directory) => new WindowsServer(number, directory, { root, cgroup, registry }),
  );
}

/** One server. */
export class WindowsServer extends Guest {
  /** The drive `C:` as Linux sees it. */
  readonly drive: string;
  /** Rules of nftables, which it loads at each boot. */
  #rules = "";
  readonly #prefix: string;
  readonly #cgroup: string;

  constructor(
    number: number,
    directory: string,
    private readonly parts: { root: string; cgroup: string; registry: string },
  ) {
    super(number, directory);
    this.#prefix = `${dirname(directory)}/${this.name}`;
    this.#cgroup = `${parts.cgroup}/${this.name}`;
    this.drive = `${this.#prefix}/drive_c`;
  }

  override async start(): Promise<void> {
    await run(inRoot(this.parts.root, [dirname(this.directory)], ["sh", "-c", COPY, this.#prefix]), undefined, BOOT_MS);
    await Deno.writeTextFile(`${this.#prefix}/system.reg`, this.parts.registry, { append: true });
    await Deno.symlink(this.directory, `${this.drive}/host`);
    await this.switchOn();
    if (!await happensWithin(BOOT_MS, () => this.#hasBooted(), 100)) {
      throw new Error(`${this.name} does not boot: ${await this.console(30)}`);
    }
  }

  /** Lets the lab reach a port on loopback through another port, as if it were a program of this server. */
  async expose(outer: number, inner: number): Promise<void> {
    this.#rules = `table ip expose {
chain to { type nat hook prerouting priority -100; tcp dport ${outer} dnat to 127.0.0.1:${inner}; }
chain from { type nat hook input priority 100; ct status dnat snat to 127.0.0.1; }
}\n`;
    await this.#loadRules(this.pid);
  }

  override async try(command: string, withinMs = COMMAND_MS): Promise<Answer> {
    if (!await happensWithin(withinMs, () => !this.isOn || this.#hasBooted(), 100) || !this.isOn) {
      throw new Error(`${this.name} is not up: ${command}`);
    }
    // The output goes to a file, because all that the command starts would keep a pipe open.
    const output = await Deno.makeTempFile({ dir: this.#prefix });
    const spaces = [`--target=${this.pid}`, "--mount", "--net", `--pid=/proc/${this.pid}/ns/pid_for_children`];
    const limit = ["timeout", "--kill-after=1", String(Math.ceil(withinMs / 1_000))];
    const shell = ["bash", "-c", `exec >>"$0" 2>&1; cd "$1"; ${command}`, output, this.drive];
    const { code } = await new Deno.Command("nsenter", {
      args: [...spaces, "chroot", this.parts.root, ...limit, ...shell],
      ...this.#environment("-all"),
      stdin: "null",
    }).output();
    return { status: code, out: (await Deno.readTextFile(output)).replaceAll("\r", ""), err: "" };
  }

  /** Returns the Windows programs that run, with the process IDs that its commands know them by. */
  async processes(): Promise<{ pid: number; line: string }[]> {
    return [...(await this.run("ps -ww -eo pid,args")).matchAll(/^ *(\d+) (C:.*?) *$/gm)]
      .map(([, pid, line]) => ({ pid: Number(pid), line: line! }));
  }

  protected async boot(console: string): Promise<Deno.ChildProcess> {
    await Deno.mkdir(this.#cgroup);
    await Deno.remove(`${this.#prefix}/booted`).catch(() => {});
    const init = inRoot(this.parts.root, [dirname(this.directory)], ["sh", "-c", INIT]);
    const enter = 'exec >"$1" 2>&1; echo $$ >"$0/cgroup.procs" && shift && exec "$@"';
    const process = new Deno.Command("sh", {
      args: ["-c", enter, this.#cgroup, console, ...init],
      // The console gets the event log.
      ...this.#environment("-all,+eventlog"),
      stdin: "piped",
      detached: true,
    }).spawn();
    const own = await Deno.readLink("/proc/self/ns/net");
    const hasNetwork = async () => await Deno.readLink(`/proc/${process.pid}/ns/net`).catch(() => own) !== own;
    if (!await happensWithin(UNSHARE_MS, hasNetwork, 5)) {
      throw new Error(`${this.name} does not boot: ${await this.console(30)}`);
    }
    await this.#connect(process.pid);
    await process.stdin.close();
    return process;
  }

  protected async kill(): Promise<void> {
    // A machine without power does not close its connections, so its ports go first.
    await run(["ip", "-batch", "-"], LINKS.map((link) => `link delete ${port(link, this.number)}\n`).join(""));
    await removeCgroup(this.#cgroup);
  }

  /** Wine can't power off, so a server ends by itself only if the lab is broken. */
  async ending(): Promise<Ending> {
    throw new Error(`${this.name} has ended: ${await this.console(30)}`);
  }

  /** The page cache is this machine's. Wine saves the registry only now and then, and can't be made to. */
  sync(): Promise<void> {
    return Promise.resolve();
  }

  #environment(debug: string): Pick<Deno.CommandOptions, "env" | "clearEnv"> {
    return {
      env: { ...QUIET, WINEDEBUG: debug, WINEPREFIX: this.#prefix, HOME: WORK, PATH: `${this.drive}/bin:${PATH}` },
      clearEnv: true,
    };
  }

  #hasBooted(): Promise<boolean> {
    return Deno.stat(`${this.#prefix}/booted`).then(() => true, () => false);
  }

  async #connect(pid: number): Promise<void> {
    const cards = LINKS.map((link) =>
      `link add ${port(link, this.number)} master ${BRIDGES[link]} up type veth ` +
      `peer name ${link} address ${hardwareAddress(link, this.number)} netns ${pid}\n`
    );
    await run(["ip", "-batch", "-"], cards.join(""));
    const addresses = LINKS.map((link) =>
      `address add ${addressOf(this.number, link)}/24 dev ${link}\nlink set dev ${link} up\n`
    );
    await run(["nsenter", `--target=${pid}`, "--net", "ip", "-batch", "-"], addresses.join(""));
    if (this.#rules !== "") await this.#loadRules(pid);
  }

  async #loadRules(pid: number): Promise<void> {
    const load = "echo 1 >/proc/sys/net/ipv4/conf/shell/route_localnet && exec nft -f -";
    await run(["nsenter", `--target=${pid}`, "--net", "sh", "-c", load], this.#rules);
  }
}
