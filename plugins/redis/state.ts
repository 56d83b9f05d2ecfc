/**
 * Reads the state of a Redis, and reads and writes the *stamp*: a key with the time at which the data was last current,
 * and the server that was then the primary. Redis forgets its replication offset when it restarts from an append-only
 * file, so only a value inside the data can show how new that data is.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { Send } from "./client.ts";
import { ErrorReply } from "./connection.ts";

const STAMP_KEY = "baton:stamp";
/** The last of the 16 default databases, where the key is least likely to be in an application's way. */
const STAMP_DATABASE = "15";

/** The fields of `INFO` that Baton uses. */
export interface Info {
  /** Changes with each start of Redis. */
  runId: string;
  pid: string;
  configFile: string;
  isPrimary: boolean;
  isLoading: boolean;
  isSyncing: boolean;
  isLinked: boolean;
  /** The host that a replica replicates from. */
  source: string;
  /** The replication ID, and the one before the latest promotion. */
  history: string;
  formerHistory: string;
  /** The position in that history; 0 if it is unknown. */
  offset: number;
  hasKeys: boolean;
  /** True at `maxclients`. */
  isFull: boolean;
  /** The number of changes since the latest snapshot. */
  changes: number;
}

export interface State extends Info {
  /** In milliseconds since the Unix epoch; 0 if there is none, or if it can't be read. */
  stampMs: number;
  /** The server that wrote the stamp. */
  writer?: string | undefined;
}

export async function readInfo(send: Send): Promise<Info> {
  const text = await send("INFO");
  const field = (name: string): string => new RegExp(`^${name}:(.*)`, "m").exec(text)?.[1] ?? "";
  if (field("role") === "") {
    throw new Fault(FAULT_CODES.requestFailed, "Redis reports no replication role", { symptom: "answer-wrong" });
  }
  const isPrimary = field("role") === "master";
  const offset = Number(field(isPrimary ? "master_repl_offset" : "slave_repl_offset"));
  return {
    runId: field("run_id"),
    pid: field("process_id"),
    configFile: field("config_file"),
    isPrimary,
    isLoading: field("loading") === "1" || field("async_loading") === "1",
    isSyncing: field("master_sync_in_progress") === "1",
    isLinked: field("master_link_status") === "up",
    source: field("master_host"),
    history: field("master_replid"),
    formerHistory: field("master_replid2"),
    // A replica without a position reports 1.
    offset: offset > 1 ? offset : 0,
    hasKeys: /^db\d+:keys=[1-9]/m.test(text),
    isFull: Number(field("connected_clients")) + Number(field("connected_slaves")) >= parseInt(field("maxclients")),
    changes: Number(field("rdb_changes_since_last_save")),
  };
}

export async function readState(send: Send): Promise<State> {
  const info = await readInfo(send);
  if (info.isLoading) return { ...info, stampMs: 0 };
  await selectStampDatabase(send);
  const stamp = await send("GET", STAMP_KEY).catch(ignoreRefusal);
  const [, ms = 0, writer] = /^(\d{1,15})(?: (.+))?$/.exec(stamp ?? "") ?? [];
  return { ...info, stampMs: Number(ms), writer };
}

/** Writes and returns a stamp that is later than `afterMs`, even if the clock is behind. */
export async function writeStamp(send: Send, writer: string, afterMs: number): Promise<number> {
  const stampMs = Math.max(Date.now(), afterMs + 1);
  await selectStampDatabase(send);
  await send("SET", STAMP_KEY, `${stampMs} ${writer}`);
  return stampMs;
}

/** Returns a setting of Redis; undefined if Baton may not read it. */
export function readSetting(send: Send, name: string): Promise<string | undefined> {
  return send("CONFIG", "GET", name).catch(ignoreRefusal);
}

/** With fewer databases, the connection stays in database 0. */
async function selectStampDatabase(send: Send): Promise<void> {
  await send("SELECT", STAMP_DATABASE).catch(ignoreRefusal);
}

/** Ignores an error reply, unless it is temporary. */
function ignoreRefusal(thrown: unknown): undefined {
  if (!(thrown instanceof ErrorReply) || thrown.symptom === "starting" || thrown.symptom === "overloaded") throw thrown;
}
