/**
 * A set of guests (containers or user-mode Linux kernels that act as servers) and the network between them, in the
 * namespace that a lab's task creates for them (`namespace.ts`).
 *
 * @module
 */
import { run } from "../commands.ts";
import type { Tools } from "../tools.ts";
import type { Guest } from "./guest.ts";
import { GuestNetwork, type Ports } from "./network.ts";

/** The programs that all guests need on this machine. */
export const GUEST_TOOLS: Tools = { ip: "iproute2", nft: "nftables", mmdebstrap: "mmdebstrap" };

/** The timeout for copying a runtime of 100 MB on a busy machine. */
const COPY_MS = 120_000;

/** Guests that run. */
export class Guests<Kind extends Guest = Guest> {
  readonly #brought = new Map<string, Promise<void>>();

  private constructor(
    /** The directory that the guests see at `/host`. */
    readonly directory: string,
    readonly network: GuestNetwork,
    readonly all: readonly Kind[],
    private readonly top: string,
  ) {}

  /**
   * Starts guests and waits until they are up. They may keep files beside their directory, where no guest sees them.
   */
  static async start<Kind extends Guest>(
    count: number,
    ports: Ports,
    make: (number: number, directory: string) => Kind,
  ): Promise<Guests<Kind>> {
    const numbers = Array.from({ length: count }, (_, index) => index + 1);
    const network = await GuestNetwork.make(numbers, ports);
    const top = await Deno.makeTempDir({ prefix: "guests-" });
    const directory = `${top}/host`;
    await Deno.mkdir(directory);
    const made = new Guests(directory, network, numbers.map((number) => make(number, directory)), top);
    const boots = await Promise.allSettled(made.all.map((guest) => guest.start()));
    const failed = boots.find((boot) => boot.status === "rejected");
    if (failed === undefined) return made;
    await made.close();
    throw failed.reason;
  }

  /** The guest `n1`, `n2` or `n3`. */
  guest(number: number): Kind {
    return this.all[number - 1]!;
  }

  /** Copies a file or directory of this machine to `/host/NAME`, once. It belongs to the guests' root. */
  bring(path: string, name: string): Promise<void> {
    return this.#once(name, (target) => run(["cp", "--recursive", "--dereference", path, target], undefined, COPY_MS));
  }

  /** Writes the program `/host/NAME`, once. */
  bringScript(text: string, name: string): Promise<void> {
    return this.#once(name, (target) => Deno.writeTextFile(target, text, { mode: 0o755 }));
  }

  async #once(name: string, create: (target: string) => Promise<unknown>): Promise<void> {
    const place = async () => {
      const [target, { uid, gid }] = [`${this.directory}/${name}`, await Deno.stat(this.directory)];
      await create(target);
      await run(["chown", "--recursive", `${uid}:${gid}`, target]);
    };
    if (!this.#brought.has(name)) this.#brought.set(name, place());
    await this.#brought.get(name);
  }

  /** Returns a file that the guests have written to `/host`, or nothing. */
  read(name: string): Promise<string> {
    return Deno.readTextFile(`${this.directory}/${name}`).catch(() => "");
  }

  /** Kills all guests and removes their files and network. */
  async close(): Promise<void> {
    await Promise.all(this.all.map((guest) => guest.pullPower()));
    await this.network.remove();
    await Deno.remove(this.top, { recursive: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
