/**
 * The `aws-instance-event` monitor: checks whether AWS has announced an interruption of this instance, so that its
 * groups can move beforehand. The paths and formats are those of the EC2 User Guide: "Spot Instance interruption
 * notices", "EC2 instance rebalance recommendations", "View scheduled events", and Auto Scaling's "Retrieve the target
 * lifecycle state".
 *
 * @module
 */
import { duration } from "../core/base/durations.ts";
import { Fault, FAULT_CODES } from "../core/base/fault.ts";
import { plainText } from "../core/base/plain_text.ts";
import type { MonitorPlugin } from "../core/plugin/contract.ts";
import { normal, unknownVerdict, type Verdict } from "../core/plugin/verdict.ts";

/** Options of `aws-instance-event`. */
export interface InstanceEventOptions {
  /** How long before a scheduled event the warning becomes an error, in milliseconds. */
  ahead: number;
  rebalance: "error" | "warning";
}

/** Parses the text at one metadata path into a verdict for each notice. Throws if the text can't be parsed. */
type Reader = (text: string, options: InstanceEventOptions) => Verdict[];

/** The states of Auto Scaling in which an instance does not run. */
const NOT_RUNNING_STATES = /^(?:Terminated|Warmed:(?:Stopped|Hibernated|Terminated))$/;

const READERS: Readonly<Record<string, Reader>> = {
  "spot/instance-action"(text) {
    const { action, time } = JSON.parse(text);
    return [notice("error", `AWS will ${action} this Spot Instance at ${time}`)];
  },
  "autoscaling/target-lifecycle-state": (state) =>
    NOT_RUNNING_STATES.test(state)
      ? [notice("error", `Auto Scaling is moving this instance to the state ${state}`)]
      : [],
  "events/recommendations/rebalance": (_, { rebalance }) => [
    notice(rebalance, "AWS expects to interrupt this Spot Instance soon"),
  ],
  "events/maintenance/scheduled": (text, { ahead }) =>
    (JSON.parse(text) as { Code: string; State: string; NotBefore: string }[])
      .filter(({ State }) => State !== "completed" && State !== "canceled")
      .map(({ Code, NotBefore }) => {
        const message = `AWS has scheduled ${Code} of this instance for ${NotBefore}`;
        // A time that can't be parsed counts as imminent.
        return Date.parse(NotBefore) - Date.now() > ahead
          ? notice("warning", `${message}; this warning becomes an error ${duration(ahead)} before that time`)
          : notice("error", message);
      }),
};

const awsInstanceEvent: MonitorPlugin<InstanceEventOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description: "Checks for AWS notices that this instance will be interrupted: Spot interruptions, scheduled " +
    "maintenance and Auto Scaling.",
  options: {
    ahead: {
      type: "duration",
      default: "1h",
      min: 0,
      max: 14 * 24 * 3_600_000,
      description: "how long before a scheduled AWS event the monitor reports an error instead of a warning",
    },
    rebalance: {
      type: "string",
      oneOf: ["error", "warning"],
      default: "error",
      description: "how to report a rebalance recommendation for a Spot Instance",
    },
  },
  // A Spot Instance has two minutes after its notice. A notice is never transient, so there are no retries.
  defaults: { intervalMs: 2_000, timeoutMs: 5_000, retries: 0, startDelayMs: 0, timing: "always" },

  async check({ options, imds, signal }) {
    const results = await Promise.allSettled(
      Object.entries(READERS).map(async ([path, read]) => {
        const text = await imds.optional!(path, { signal });
        return text === null ? [] : noticesIn(path, () => read(text, options));
      }),
    );
    signal.throwIfAborted();
    const notices = results.flatMap((result) => result.status === "fulfilled" ? result.value : []);
    // A failure to read one path must not hide an interruption that another path announces.
    const errorNotice = notices.find(({ status }) => status === "error");
    const failed = results.find((result) => result.status === "rejected");
    if (!errorNotice && failed) return unknownVerdict(failed.reason);
    return errorNotice ?? notices[0] ?? normal("AWS has announced no interruption or maintenance for this instance");
  },
};

export default awsInstanceEvent;

function noticesIn(path: string, read: () => Verdict[]): Verdict[] {
  try {
    return read();
  } catch (cause) {
    throw new Fault(FAULT_CODES.requestFailed, `the instance metadata at ${path} can't be read`, {
      symptom: "answer-strange",
      remedy: "check that no proxy or other service intercepts requests to the instance metadata service",
      uncertain: true,
      cause,
    });
  }
}

function notice(status: "error" | "warning", message: string): Verdict {
  return { status, code: FAULT_CODES.requestFailed, symptom: "instance-ends", message: plainText(message, 400) };
}
