/**
 * Stores the data records that this server knows, as a voter and as a candidate, and merges in those of its peers. A
 * data record lists the current replicas of a mirrored group. `replicas.ts` has the rules and their proof. Two stored
 * flags qualify the records: `forgot` means that this server may have lost a record of the group, and `lacking` that
 * its own replica has failed and may lack writes.
 *
 * @module
 */
import { isInForce } from "../freeze/pin.ts";
import type { Pins } from "../freeze/pins.ts";
import type { AdmittedHeartbeat } from "../protocol/message.ts";
import type { Condition } from "../reasons/why.ts";
import type { ClusterSpec } from "../spec.ts";
import type { DurableState } from "../votes/durable.ts";
import { type DataRecord, isLater, latest, type OwnReplica } from "./data_record.ts";

/** The part of `LocalContext` that `DataRecords` needs. */
export interface DataOwner {
  readonly spec: Pick<ClusterSpec, "groups">;
  readonly me: string;
  readonly durable: Pick<DurableState, "data" | "lacking" | "volumes" | "failures" | "forgot">;
  /** Marks the durable state as changed. */
  markDirty(): void;
}

/** The data records that this server knows. */
export class DataRecords {
  constructor(private readonly local: DataOwner) {}

  /** Returns a group's latest record, persisted or not; undefined if it has none. */
  of(group: string): DataRecord | undefined {
    return this.local.durable.data[group];
  }

  /** Merges in the records from a peer's heartbeat. */
  receive({ groups }: AdmittedHeartbeat): void {
    for (const { name, mirrored, servers } of this.local.spec.groups) {
      const report = mirrored ? groups[name] : undefined;
      if (report?.data === undefined) continue;
      this.learn(name, report.data);
      const { current } = report.data;
      if (report.status === "online" && servers.every((server) => current[server] !== undefined)) this.trust(name);
    }
  }

  /** Adopts a record from a peer or the witness, if it is later than the known one. */
  learn(group: string, theirs: DataRecord | undefined): void {
    const mine = this.of(group);
    const known = latest(mine, theirs);
    if (known !== undefined && known !== mine) this.write(group, known);
  }

  /** Notes that this server may have lost a record of `group`, or by default of every group. */
  doubt(group?: string): void {
    for (const { name, mirrored } of this.local.spec.groups) {
      if (!mirrored || (group !== undefined && name !== group)) continue;
      this.local.durable.forgot[name] = true;
      this.local.markDirty();
    }
  }

  /**
   * If the sender has lost its state, doubts the records of the groups that are frozen (in maintenance mode) there,
   * according to `pins`. Only the sender could have known whether it continued alone (`replicas.ts`). The end of its pin
   * says the same (`freeze/pins.ts`), but not if it runs 0.4.0 or earlier.
   */
  doubtFrozen({ from, groups }: AdmittedHeartbeat, pins: Pins): void {
    for (const { name, mirrored } of this.local.spec.groups) {
      if (!mirrored || !groups[name]?.forgot || this.local.durable.forgot[name]) continue;
      if (isInForce(pins.of(name, from))) this.doubt(name);
    }
  }

  /** Ends the doubt: all replicas are current now, so lost records no longer matter. */
  trust(group: string): void {
    if (!this.local.durable.forgot[group]) return;
    delete this.local.durable.forgot[group];
    this.local.markDirty();
  }

  /** Stores a record. Only the active server creates new ones. */
  write(group: string, record: DataRecord): void {
    const { data, volumes } = this.local.durable;
    data[group] = record;
    volumes[group] = { ...volumes[group], ...record.current };
    this.local.markDirty();
  }

  /** Returns whether the local replica has had a failure that the latest record does not count yet. */
  isLacking(group: string): boolean {
    const { lacking, failures } = this.local.durable;
    const record = this.of(group);
    return lacking[group] !== undefined && record !== undefined &&
      (record.failures?.[this.local.me] ?? 0) < failures[group]!;
  }

  /** Returns why the replica on `server` is known to lack acknowledged writes; undefined if it is not. */
  whyBehind(group: string, server: string, replica: OwnReplica | undefined): Condition | undefined {
    const record = this.of(group);
    // An empty record is treated like no record: the replicas must then connect first (`replica_fitness.ts`).
    if (record === undefined || Object.keys(record.current).length === 0) return undefined;
    if (replica?.discards !== undefined && !isLater(record, replica.discards)) return undefined;
    const volume = record.current[server];
    if (volume !== undefined && volume === replica?.volume) return undefined;
    const { epoch, current, since } = record;
    return {
      kind: "copy-behind",
      current: Object.keys(current),
      epoch,
      replaced: volume !== undefined,
      ...(since === undefined ? {} : { since }),
    };
  }
}
