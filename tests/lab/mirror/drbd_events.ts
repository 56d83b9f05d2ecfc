/**
 * Follows the output of `drbdsetup events2` for one resource, on DRBD 8.4 and 9. It shares no code with Baton's own
 * parser, whose results it has to judge.
 *
 * @module
 */

/** The state that the events so far add up to. */
export class DrbdEvents {
  readonly #objects = new Map<string, Record<string, string>>();

  add(line: string): void {
    const [verb, kind, ...words] = line.split(" ");
    const fields = Object.fromEntries(words.map((word) => word.split(":")));
    const key = `${kind}${fields.volume ?? ""}`;
    if (verb === "destroy") this.#objects.delete(key);
    else this.#objects.set(key, { ...this.#objects.get(key), ...fields });
  }

  /** Describes each volume: `cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate running`, or `… suspended`. */
  volumes(): string[] {
    const { role, suspended } = this.#objects.get("resource") ?? {};
    const { connection = "StandAlone", role: peerRole = "Unknown" } = this.#objects.get("connection") ?? {};
    return [...this.#objects].filter(([key]) => key.startsWith("device")).map(([, { volume, disk }]) => {
      const { replication = "Off", "peer-disk": peerDisk = "DUnknown" } = this.#objects.get(`peer-device${volume}`) ??
        {};
      const link = connection !== "Connected" || replication === "Established" ? connection : replication;
      return `cs:${link} ro:${role}/${peerRole} ds:${disk}/${peerDisk} ${suspended === "no" ? "running" : "suspended"}`;
    });
  }
}

/** A volume without a disk and a connection, which is not in use. */
export const OUT_OF_USE: RegExp = /cs:StandAlone ro:Secondary\S* ds:Diskless/;
