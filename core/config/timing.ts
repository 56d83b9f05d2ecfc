/**
 * Parses and validates the `timing` key of `cluster.yaml`: a preset, or a detection time. The other times are derived
 * from it, unless they are set explicitly.
 *
 * @module
 */
import {
  checkTiming,
  CLOCK_DRIFT,
  MAX_DETECTION_MS,
  MIN_DETECTION_MS,
  type Timing,
  TIMING_PRESETS,
  timingFor,
} from "../cluster/timing.ts";
import { timingText } from "../messages/timing.ts";
import { duration } from "../base/durations.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { readSection, readValue, wrongForm } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, WordOrSectionShape } from "./shape/shape.ts";

const KEYS = {
  detection: {
    type: "duration",
    min: MIN_DETECTION_MS,
    max: MAX_DETECTION_MS,
    description: "how long the active server must be unreachable before another server may take over; the other " +
      "times are derived from this one by default",
  },
  interval: { type: "duration", min: 50, max: 60_000, description: "time between two heartbeats" },
  lease: {
    type: "duration",
    min: 100,
    max: MAX_DETECTION_MS,
    description:
      "how long a server may keep running its groups without renewed quorum, counted from when it sent the last " +
      "heartbeat that a majority acknowledged",
  },
  pause: {
    type: "duration",
    min: 10,
    max: MAX_DETECTION_MS,
    description: "longest stall of the agent process that Baton tolerates",
  },
  stop: {
    type: "duration",
    min: 100,
    max: MAX_DETECTION_MS,
    description: "time that a server has to stop its groups after its lease (permission to run) expires. Part of " +
      "this time is reserved for a last resort, such as a shutdown, in case a group does not stop (see emergencyStop)",
  },
} as const satisfies ShapeKeys;

/**
 * For each time that violates a safety inequality, the keys that may have caused it, the likeliest first. The problem
 * is reported at the first one that is set.
 */
const CULPRITS: Readonly<Record<keyof Timing, readonly (keyof typeof KEYS)[]>> = {
  detectionMs: ["detection", "lease", "stop", "pause"],
  intervalMs: ["interval"],
  leaseMs: ["lease", "interval", "detection"],
  pauseMs: ["pause"],
  stopMs: ["stop"],
};

const DEFAULT_PRESET = "standard";

const SECTION: SectionShape<typeof KEYS> = {
  form: "section",
  description: "how quickly a failed server is detected (`detection`). Baton calculates the other keys " +
    "(`interval`, `lease`, `pause` and `stop`) from `detection`, unless you set them",
  keys: KEYS,
};

export const TIMING_SHAPE = {
  form: "word-or-section",
  description: "how quickly a failed server is detected: fast (3 s), standard (10 s), relaxed (30 s), or individual " +
    `times; default: ${DEFAULT_PRESET}`,
  word: {
    type: "string",
    oneOf: ["fast", "standard", "relaxed"],
    description: "detection time: fast 3 s, standard 10 s, relaxed 30 s",
  },
  section: SECTION,
} as const satisfies WordOrSectionShape;

/**
 * Returns the time that the detection time leaves for stopping. Undefined when that is less than a fifth of it, which
 * can't be intended.
 */
function restForStopping({ detectionMs, leaseMs, pauseMs }: Timing): number | undefined {
  const restMs = Math.floor(detectionMs * (1 - CLOCK_DRIFT) / (1 + CLOCK_DRIFT)) - leaseMs - pauseMs;
  return restMs >= detectionMs / 5 ? restMs : undefined;
}

/** Reads `timing`, and checks the inequalities that the safety of the cluster depends on. */
export function readTiming(at: Cursor | undefined, context: FileContext): Timing {
  const standard = TIMING_PRESETS[DEFAULT_PRESET];
  if (at === undefined) return standard;
  if (at.form === "scalar") {
    const word = readValue(at, TIMING_SHAPE.word, context) as keyof typeof TIMING_PRESETS | undefined;
    return word === undefined ? standard : TIMING_PRESETS[word];
  }
  if (at.form !== "map") {
    wrongForm(at, "a preset (fast, standard or relaxed), or a map such as { detection: 8s }", context);
    return standard;
  }
  const { values, written } = readSection(at, SECTION, context);
  if ([...written.keys()].some((key) => values[key as keyof typeof KEYS] === undefined)) return standard;
  const derived = values.detection === undefined ? standard : timingFor(values.detection);
  const timing: Timing = {
    detectionMs: derived.detectionMs,
    intervalMs: values.interval ?? derived.intervalMs,
    leaseMs: values.lease ?? derived.leaseMs,
    pauseMs: values.pause ?? derived.pauseMs,
    stopMs: values.stop ?? derived.stopMs,
  };
  const shifted = values.lease !== undefined || values.pause !== undefined;
  if (shifted && values.stop === undefined) timing.stopMs = restForStopping(timing) ?? derived.stopMs;
  for (const problem of checkTiming(timing)) {
    const culprit = CULPRITS[problem.key].find((key) => written.has(key));
    context.problems.add((culprit && written.get(culprit) || at).place, timingText(problem), FAULT_CODES.fileTimes);
  }
  return timing;
}

/** DRBD pings its peer at most once a second, and must notice the loss of the peer within the detection time. */
const MIN_MIRROR_DETECTION_MS = 1_500;

/** Reports a detection time that is too short for a mirror. */
export function checkMirrorTiming(
  at: Cursor | undefined,
  { detectionMs }: Timing,
  groups: readonly { name: string; mirrored?: true }[],
  context: FileContext,
): void {
  const group = groups.find(({ mirrored }) => mirrored);
  if (at === undefined || group === undefined || detectionMs >= MIN_MIRROR_DETECTION_MS) return;
  context.problems.add(
    at.place,
    `the mirror disk of ${group.name} needs more than ${duration(detectionMs)} to detect a failed peer; ` +
      `set a detection time of at least ${duration(MIN_MIRROR_DETECTION_MS)}`,
    FAULT_CODES.fileTimes,
  );
}
