/**
 * Parses the state of a DRBD mirror from the output of `drbdsetup events2 --now --statistics`, which has the same
 * format in versions 8.4 and 9.
 *
 * DRBD has a state for each volume. A replica is only as good as its worst volume, so they are combined into one state.
 *
 * @module
 */

/** The state of a mirror on one server, in DRBD's terms. */
export interface MirrorState {
  /** `Primary` or `Secondary`. */
  role: string;
  /** Why writes are suspended: `fencing`, `quorum`, `no-data`, `user`. Empty if they are not. */
  suspended: readonly string[];
  /** `UpToDate`, `Outdated`, `Inconsistent`, `Consistent`, `Diskless` and others. */
  disk: string;
  sizeKiB: number;
  /** The number of the first device: 0 for `/dev/drbd0`. */
  minor: number | undefined;
  /** Each device, if there are several. */
  volumes?: readonly Pick<MirrorState, "minor" | "disk">[];
  peer: PeerState;
}

/** The state of the other replica, as this server sees it. */
export interface PeerState {
  /** `Connected`, `Connecting`, `StandAlone` and others. */
  connection: string;
  role: string;
  disk: string;
  /** `Established`, `SyncSource`, `SyncTarget` and others; `Off` without a connection. */
  replication: string;
  /** True if resynchronization is suspended. */
  paused: boolean;
  /** The amount that is out of sync, as far as this server knows. */
  differingKiB: number;
}

const NO_PEER: PeerState = {
  connection: "StandAlone",
  role: "Unknown",
  disk: "DUnknown",
  replication: "Off",
  paused: false,
  differingKiB: 0,
};

/**
 * Returns the state in the output of `events2`, or undefined if the mirror is not running. Missing fields get the most
 * pessimistic value.
 */
export function parseState(events: string): MirrorState | undefined {
  const lines = events.split("\n");
  const volumeOf = (line: string) => / volume:(\d+)/.exec(line)?.[1];
  const volumes = [...new Set(lines.flatMap((line) => volumeOf(line) ?? []))];
  if (volumes.length <= 1) return parseVolume(lines);
  return combineVolumes(volumes.map((one) => parseVolume(lines.filter((line) => (volumeOf(line) ?? one) === one))!));
}

/** The disk states, from worst to best. An unlisted state ranks worst. */
const DISKS = [
  ...["Diskless", "Failed", "Detaching", "Attaching", "Negotiating"],
  ...["Inconsistent", "DUnknown", "Outdated", "Consistent", "UpToDate"],
];
/**
 * The replication states, in order of precedence for the combined state. An unlisted state takes precedence over all.
 */
const REPLICATIONS = ["Off", "VerifyS", "VerifyT", "Established"];

/** Returns the state of a mirror from those of its volumes. */
export function combineVolumes(volumes: readonly MirrorState[]): MirrorState {
  const first = volumes[0]!;
  if (volumes.length === 1) return first;
  const least = (order: readonly string[], states: string[]) =>
    states.reduce((a, b) => order.indexOf(b) < order.indexOf(a) ? b : a);
  const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b);
  const peers = volumes.map(({ peer }) => peer);
  const disks = volumes.map(({ disk }) => disk);
  // Volumes from different points in time (say, data and its log) are not a usable older state, so can't be forced.
  const mixed = disks.includes("Outdated") && disks.includes("UpToDate") ? ["Inconsistent"] : [];
  return {
    ...first,
    role: volumes.some(({ role }) => role === "Primary") ? "Primary" : first.role,
    disk: least(DISKS, [...disks, ...mixed]),
    sizeKiB: sum(volumes.map(({ sizeKiB }) => sizeKiB)),
    volumes: volumes.map(({ minor, disk }) => ({ minor, disk })),
    peer: {
      connection: (peers.find(({ connection }) => connection !== "Connected") ?? first.peer).connection,
      role: peers.some(({ role }) => role === "Primary") ? "Primary" : first.peer.role,
      disk: least(DISKS, peers.map(({ disk }) => disk)),
      replication: least(REPLICATIONS, peers.map(({ replication }) => replication)),
      paused: peers.some(({ paused }) => paused),
      differingKiB: sum(peers.map(({ differingKiB }) => differingKiB)),
    },
  };
}

/** Returns the numbers of the devices. */
export function minorsOf(state: MirrorState | undefined): number[] {
  return (state?.volumes ?? [state]).flatMap((one) => one?.minor ?? []);
}

function parseVolume(lines: readonly string[]): MirrorState | undefined {
  let state: MirrorState | undefined;
  const known = () =>
    state ??= { role: "Unknown", suspended: [], disk: "Diskless", sizeKiB: 0, minor: undefined, peer: NO_PEER };
  for (const line of lines) {
    const [verb, kind, ...words] = line.trim().split(/\s+/);
    if (verb !== "exists" || kind === undefined || kind === "-") continue;
    const fields = new Map(words.map((word) => [word.split(":", 1)[0]!, word.slice(word.indexOf(":") + 1)]));
    const number = (key: string, other: number) =>
      Number.isFinite(Number(fields.get(key) ?? NaN)) ? Number(fields.get(key)) : other;
    if (kind === "resource") {
      const suspended = (fields.get("suspended") ?? "no").split(",").filter((why) => why !== "no");
      state = { ...known(), role: fields.get("role") ?? "Unknown", suspended };
    } else if (kind === "device") {
      state = {
        ...known(),
        disk: fields.get("disk") ?? "DUnknown",
        sizeKiB: number("size", 0),
        minor: fields.has("minor") ? number("minor", 0) : undefined,
      };
    } else if (kind === "connection") {
      const { peer } = known();
      const { connection = peer.connection, role = peer.role } = Object.fromEntries(fields);
      state = { ...known(), peer: { ...peer, connection, role } };
    } else if (kind === "peer-device") {
      const { peer } = known();
      state = {
        ...known(),
        peer: {
          ...peer,
          disk: fields.get("peer-disk") ?? "DUnknown",
          replication: fields.get("replication") ?? "Off",
          paused: /^Paused/.test(fields.get("replication") ?? "") || (fields.get("resync-suspended") ?? "no") !== "no",
          differingKiB: number("out-of-sync", 0),
        },
      };
    }
  }
  return state;
}

/** Returns whether one replica is being resynchronized from the other, or is about to be. */
export function isResyncing({ peer: { replication } }: MirrorState): boolean {
  return /^(?:Paused)?Sync|^WF(?:BitMap|SyncUUID)|^StartingSync/.test(replication);
}

/** Returns whether both replicas are connected and have every write. */
export function isInSync(state: MirrorState): boolean {
  const { disk, peer } = state;
  return disk === "UpToDate" && peer.connection === "Connected" && peer.disk === "UpToDate" &&
    peer.differingKiB === 0 &&
    /^(?:Established|Verify[ST])$/.test(peer.replication) && state.suspended.length === 0;
}
