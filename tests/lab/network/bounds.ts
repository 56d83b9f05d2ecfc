/**
 * Upper bounds on the client's outages in the network lab, derived from the timing settings. The measured outages must
 * stay below them.
 *
 * @module
 */
import { switchMs } from "../../../core/cluster/stopping/stop_budget.ts";
import { CLOCK_DRIFT, ROUND_TRIP_MS, TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { EC2_LATENCY_MS } from "./kinds.ts";

const TIMING = TIMING_PRESETS.fast;

/** From `start` to "ready": the service takes a tenth of a second. In milliseconds. */
const SERVICE_MS = 100;
/** Calls to EC2 that a failover makes one after the other, at most. */
const CALLS = 4;
/** The allowance for two shared cores: starting programs, handling packets, and a delayed step of the engine. */
const BUSY_MS = 600;
/** The timeout of one request to the witness: a quarter of the lease. */
const WITNESS_TIMEOUT_MS = TIMING.leaseMs / 4;
/**
 * The time until an agent reads the witness again: a third of the lease, or an interval after a request that was lost.
 */
const WITNESS_READ_MS = Math.max(TIMING.leaseMs / 3, WITNESS_TIMEOUT_MS + TIMING.intervalMs);

/** A failover after a single fault in a healthy cluster. */
export const FAILOVER_MS = TIMING.detectionMs + CALLS * EC2_LATENCY_MS + BUSY_MS;

/**
 * A failover after a dead man's switch has stopped the group and notified the other servers: the switch's stop time
 * replaces the detection time. It is shorter than any failover that waits for the detection time.
 */
export const RELEASED_MS = switchMs(TIMING.stopMs, "shutdown") + CALLS * EC2_LATENCY_MS + BUSY_MS;

/** A failover that needs the witness: the wait for the next read, plus the round trips of a read and a write. */
export const WITNESS_FAILOVER_MS = FAILOVER_MS + WITNESS_READ_MS + 2 * ROUND_TRIP_MS;

/**
 * The longest outage, whatever happened before, while one server is able to run the group: its agent runs, and it has a
 * two-way connection to the other server or the witness. The sum of:
 *
 * - the detection time on a slow clock, counted from the last message that was received from the old active server;
 * - if the witness received that message: the time until the next read sees the version from which the silence counts;
 * - two intervals: one that preferred servers get to settle, and one until the next heartbeat reports the result;
 * - the claim: the wait for the next read, and the round trip of the write;
 * - the failover itself: the service, and the calls to EC2.
 */
export const RECOVERY_MS = Math.ceil(
  TIMING.detectionMs / (1 - CLOCK_DRIFT) + (WITNESS_READ_MS + ROUND_TRIP_MS) + 2 * TIMING.intervalMs +
    (WITNESS_READ_MS + 2 * ROUND_TRIP_MS) + SERVICE_MS + CALLS * EC2_LATENCY_MS + BUSY_MS,
);

/** A shorter gap between responses does not count as an outage: it is a stall that the timing tolerates. */
export const OUTAGE_MS = TIMING.pauseMs;

/** The longest stall of a whole machine that the timing tolerates. */
export const TOLERATED_STALL_MS = TIMING.pauseMs;
