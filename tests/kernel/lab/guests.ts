/**
 * A lab: guests and the network between them, in the namespace that `deno task lab:kernel` makes for its tests.
 *
 * @module
 */
import type { Tools } from "../../lab/tools.ts";
import { Guest, type Init } from "./guest.ts";
import { type Recipe, rootImage } from "./image.ts";
import { GuestNetwork } from "./network.ts";

/** The programs that guests need on this machine. */
export const GUEST_TOOLS: Tools = {
  ip: "iproute2",
  nft: "nftables",
  "linux.uml": "user-mode-linux",
  mmdebstrap: "mmdebstrap",
  "mkfs.ext4": "e2fsprogs",
};

/** The guests that a test wants. */
export interface Wanted {
  /** How many; default 1. */
  guests?: number;
  /** Default `script`. */
  init?: Init;
  /** Default 512: the executable of Baton needs 100. */
  memoryMb?: number;
  /** The sizes of the empty disks of each, in megabytes; default none. */
  disksMb?: readonly number[];
  /** Default: that of the small image. */
  recipe?: Recipe;
}

/** Guests that run. */
export class Guests {
  private constructor(
    /** The folder that the guests see at `/host`. */
    readonly folder: string,
    readonly network: GuestNetwork,
    readonly all: readonly Guest[],
  ) {}

  /** Starts guests and waits until they are up. */
  static async start({ guests = 1, init = "script", memoryMb = 512, disksMb = [], recipe }: Wanted): Promise<Guests> {
    const image = await rootImage(recipe);
    const numbers = Array.from({ length: guests }, (_, index) => index + 1);
    const network = await GuestNetwork.make(numbers);
    const folder = await Deno.makeTempDir({ prefix: "guests-" });
    const all = numbers.map((number) => new Guest({ number, init, memoryMb, folder, image, disksMb }));
    const made = new Guests(folder, network, all);
    try {
      await Promise.all(all.map((guest) => guest.start()));
    } catch (error) {
      await made.close();
      throw error;
    }
    return made;
  }

  /** The guest `n1`, `n2` or `n3`. */
  guest(number: number): Guest {
    return this.all[number - 1]!;
  }

  /** Copies a file of this machine to `/host/NAME`. */
  async bring(path: string, name: string): Promise<void> {
    await Deno.copyFile(path, `${this.folder}/${name}`);
  }

  /** Ends all guests and removes what was made for them. */
  async close(): Promise<void> {
    await Promise.all(this.all.map((guest) => guest.pullPower()));
    await this.network.remove();
    await Deno.remove(this.folder, { recursive: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
