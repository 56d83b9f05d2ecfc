/**
 * A PostgreSQL client that writes numbered rows, and remembers each acknowledged one. It writes to both servers, over
 * the network that is never cut. That is a harder test than a client of a floating address: a replaced active server
 * gets every chance to acknowledge one more row.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";
import { createInterface } from "node:readline";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { Client, type Timed } from "../../kit/client.ts";
import { nowMs } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { addressOf } from "../../kit/guests/network.ts";

const PORT = 5432;
/** The interval between two rows. */
const ROW_INTERVAL_MS = 100;
/** The delay between two connection attempts. Each attempt spawns processes in a database that is starting. */
const RECONNECT_DELAY_MS = 400;
/** Without probes, a connection to a server that has lost its power would wait for ever. */
const CONNECTION = "user=postgres connect_timeout=20 keepalives_idle=1 keepalives_interval=1 keepalives_count=120";

/** The acknowledgement of a row. */
interface AcknowledgedRow extends Timed {
  id: number;
  by: Guest;
}

/** Sends a statement and returns the line of its answer; undefined if the connection has ended. */
type Query = (statement: string) => Promise<string | undefined>;

/** The client of both servers. */
export class DatabaseClient extends Client<AcknowledgedRow> {
  /** Acknowledged rows that a database did not have. */
  readonly lost = new Set<number>();
  /** How often a database began to serve without a row that was acknowledged before. */
  staleFailovers = 0;
  /** How often it has begun to write on a new connection. */
  connections = 0;
  #next = 1;

  constructor(guests: readonly Guest[]) {
    super();
    for (const guest of guests) {
      this.loops.repeat(RECONNECT_DELAY_MS, async () => {
        if (guest.isOn && await listens(guest)) await this.#connected(guest, (ask) => this.#write(guest, ask));
      });
    }
  }

  /** Checks that the database on `guest` has all acknowledged rows. Throws if it can't be read. */
  async audit(guest: Guest): Promise<void> {
    await this.#connected(guest, async (ask) => {
      if (await this.#findLost(ask) === undefined) throw new Error(`the rows on ${guest.name} can't be read`);
    });
  }

  async #write(by: Guest, ask: Query): Promise<void> {
    if (await ask("create table if not exists orders (id integer);") === undefined) return;
    if (await this.#findLost(ask)) this.staleFailovers++;
    this.connections++;
    for (;; await sleep(ROW_INTERVAL_MS)) {
      const id = this.#next++;
      if (await ask(`insert into orders values (${id});`) !== "INSERT 0 1") return;
      this.answers.push({ id, by, atMs: nowMs() });
    }
  }

  /** Returns how many acknowledged rows are missing; undefined if there is no answer. */
  async #findLost(ask: Query): Promise<number | undefined> {
    const expected = this.answers.map(({ id }) => id);
    const answer = await ask("select string_agg(id::text, ',') from orders;");
    if (answer === undefined) return undefined;
    const present = new Set(answer.split(",").map(Number));
    const missing = expected.filter((id) => !present.has(id));
    for (const id of missing) this.lost.add(id);
    return missing.length;
  }

  async #connected(guest: Guest, work: (ask: Query) => Promise<void>): Promise<void> {
    const host = `host=${addressOf(guest.number, "shell")} port=${PORT} ${CONNECTION}`;
    const psql = spawn("psql", ["-XAt", "-v", "ON_ERROR_STOP=1", host], { stdio: ["pipe", "pipe", "ignore"] });
    const closed = once(psql, "close");
    // The end of psql's output signals the same failure.
    psql.stdin.on("error", () => {});
    const watch = setInterval(() => (this.loops.signal.aborted || !guest.isOn) && psql.kill(), ROW_INTERVAL_MS);
    const lines = createInterface({ input: psql.stdout })[Symbol.asyncIterator]();
    try {
      await work(async (statement) => {
        psql.stdin.write(`${statement}\n`);
        return (await lines.next()).value;
      });
    } finally {
      clearInterval(watch);
      psql.kill();
      await closed;
    }
  }
}

async function listens({ number }: Guest): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(1_000);
    (await connectTcp(addressOf(number, "shell"), PORT, signal)).close();
    return true;
  } catch {
    return false;
  }
}
