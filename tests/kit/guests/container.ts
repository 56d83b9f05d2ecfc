/**
 * A guest that is a container: real systemd at native speed, on this machine's kernel.
 *
 * It has its own user namespace, in which root is an account without rights on this machine (`FIRST_ID`). Its
 * capabilities count only for its own namespaces, so it can't change this machine, and `reboot(2)` ends only itself.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { run, signalTo } from "../commands.ts";
import { happensWithin } from "../wait.ts";
import { CGROUP, removeCgroup } from "./cgroup.ts";
import { containerImage, FIRST_ID } from "./container_image.ts";
import { type Ending, Guest } from "./guest.ts";
import { Guests } from "./guests.ts";
import { BRIDGES, hardwareAddress, LINKS, port } from "./network.ts";

const BOOT = fileURLToPath(new URL("container_boot.sh", import.meta.url));
const UNSHARE_MS = 20_000;
/** The files of a cgroup that its owner needs to manage the cgroups below it. */
const DELEGATED = [".", "cgroup.procs", "cgroup.subtree_control", "cgroup.threads"];
/** `lab-graceful.service` writes this file at the end of a graceful shutdown. */
const GRACEFUL = "/graceful";

/** Starts containers, and waits until they are up. */
export async function startContainers(count = 1): Promise<Guests<Container>> {
  const [image, cgroup] = [await containerImage(), Deno.env.get(CGROUP)];
  if (cgroup === undefined) throw new Error("containers need a writable cgroup v2, which the lab's task provides");
  return await Guests.start(count, "own", (number, directory) => new Container(number, directory, image, cgroup));
}

/** One container. */
export class Container extends Guest {
  readonly #cgroup: string;
  /** The directory with its changes to the image. */
  readonly #home: string;
  #status: Promise<Deno.CommandStatus> | undefined;

  constructor(number: number, directory: string, private readonly image: string, cgroups: string) {
    super(number, directory);
    this.#cgroup = `${cgroups}/${this.name}`;
    this.#home = `${directory}/../${this.name}`;
  }

  protected async boot(console: string): Promise<Deno.ChildProcess> {
    await Deno.mkdir(this.#cgroup);
    for (const name of DELEGATED) await Deno.chown(`${this.#cgroup}/${name}`, FIRST_ID, FIRST_ID);
    // This process only holds the namespaces until the container has entered them.
    const holder = new Deno.Command("unshare", { args: ["--user", "--net", "cat"], stdin: "piped" }).spawn();
    try {
      const isHolding = async () => await Deno.readTextFile(`/proc/${holder.pid}/comm`) === "cat\n";
      if (!await happensWithin(UNSHARE_MS, isHolding, 5)) throw new Error("unshare has not created the namespaces");
      for (const map of ["uid_map", "gid_map"]) {
        await Deno.writeTextFile(`/proc/${holder.pid}/${map}`, `0 ${FIRST_ID} 65536\n`);
      }
      const cards = LINKS.map((link, index) =>
        `link add ${port(link, this.number)} master ${BRIDGES[link]} up type veth ` +
        `peer name vec${index} address ${hardwareAddress(link, this.number)} netns ${holder.pid}\n`
      );
      await run(["ip", "-batch", "-"], cards.join(""));
      const process = new Deno.Command("unshare", {
        args: ["--mount", "sh", BOOT],
        clearEnv: true,
        env: {
          PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
          ...{ console, image: this.image, home: this.#home, shared: this.directory, cgroup: this.#cgroup },
          ...{ holder: String(holder.pid), owner: String(FIRST_ID), name: this.name, number: String(this.number) },
        },
        stdin: "null",
        detached: true,
      }).spawn();
      this.#status = process.status;
      const namespaceOf = (pid: number) => Deno.readLink(`/proc/${pid}/ns/net`).catch(() => undefined);
      if (
        !await happensWithin(
          UNSHARE_MS,
          async () => await namespaceOf(process.pid) === await namespaceOf(holder.pid),
          5,
        )
      ) {
        throw new Error(`${this.name} does not boot: ${await this.console(30)}`);
      }
      return process;
    } finally {
      await holder.stdin.close();
      await holder.status;
    }
  }

  protected async kill(): Promise<void> {
    // A machine without power does not close its connections, so detach its ports first. Only the lab's shell sees the
    // close.
    await this.#changePorts((port) => `link set ${port} nomaster`, ["interconnect", "mirror"]);
    await removeCgroup(this.#cgroup);
    await this.#changePorts((port) => `link delete ${port}`, LINKS);
  }

  /** The ports vanish with the container's network namespace, at any time after the container has exited. */
  async #changePorts(line: (port: string) => string, links: readonly typeof LINKS[number][]): Promise<void> {
    await run(["ip", "-force", "-batch", "-"], links.map((link) => `${line(port(link, this.number))}\n`).join(""))
      .catch((error: Error) => {
        if (!/Cannot find device|No such device/.test(error.message)) throw error;
      });
  }

  /** Sends a signal to the processes of a service whose command line has `text`. It works during a shutdown too. */
  async signal(service: string, text: string, signal: Deno.Signal): Promise<void> {
    const read = (path: string): Promise<string> => Deno.readTextFile(path).catch(() => "");
    for (
      const pid of (await read(`${this.#cgroup}/system.slice/${service}.service/cgroup.procs`)).match(/\d+/g) ?? []
    ) {
      if ((await read(`/proc/${pid}/cmdline`)).replaceAll("\0", " ").includes(text)) signalTo(Number(pid), signal);
    }
  }

  /** Returns where this machine can read a file that the container has created or changed. */
  pathOf(path: string): string {
    return `${this.#home}/disk${path}`;
  }

  async ending(): Promise<Ending> {
    // The kernel reports a reboot in a PID namespace as SIGHUP, and a shutdown as SIGINT.
    const reboots = (await this.#status)?.signal === "SIGHUP";
    return { reboots, forced: !await Deno.stat(this.pathOf(GRACEFUL)).then(() => true, () => false) };
  }

  /** Returns whether it asked the kernel for a shutdown, and did not merely crash. Call this while it is off. */
  async hasShutDown(): Promise<boolean> {
    return (await this.#status)?.signal === "SIGINT";
  }

  /** The page cache is this machine's, and outlives the container. */
  sync(): Promise<void> {
    return Promise.resolve();
  }
}
