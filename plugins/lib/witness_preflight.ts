/**
 * The preflight that all witnesses share. A witness is an additional quorum vote, stored in S3, DynamoDB or etcd.
 *
 * @module
 */
import { lacksPermissions } from "../../core/aws/failure.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext, PreflightContext, WitnessPlugin } from "../../core/plugin/contract.ts";
import { errorFinding, type Finding, findingOfThrown, okFinding } from "../../core/plugin/finding.ts";

/** A key that no group has. It is only read, so such a record never exists. */
const NO_RECORD = "~preflight";

/**
 * Checks that the store is reachable and readable. If an operator runs the preflight (`thorough`), also checks that it
 * is writable and enforces conditional writes. That leaves a small record behind, so a scheduled preflight skips it.
 */
export async function witnessPreflight<Options>(
  plugin: WitnessPlugin<Options>,
  context: PreflightContext<Options>,
): Promise<Finding[]> {
  const { name } = context;
  try {
    if (!context.thorough) {
      await plugin.read(context, NO_RECORD);
      return [okFinding(name, "the witness is reachable")];
    }
    const { honoured, message } = await probeConditions(plugin, context);
    if (honoured) {
      return [okFinding(
        name,
        "the witness is reachable. " +
          `Its store enforces conditional writes: ${message}`,
      )];
    }
    return [errorFinding(
      name,
      FAULT_CODES.conditions,
      "the witness is unsafe. " +
        `Its store failed a test of conditional writes: ${message}. ` +
        "In a network partition, both sides could obtain this vote",
      "use a store that supports conditional writes: Amazon S3, DynamoDB, or etcd 3.4 or later",
    )];
  } catch (thrown) {
    context.signal.throwIfAborted();
    const denied = lacksPermissions(thrown);
    return [findingOfThrown(name, thrown, denied)];
  }
}

// Tests whether a store really implements compare-and-swap. Some accept a condition and ignore it, and a witness on
// such a store gives its vote to both sides of a partition. Ordinary responses don't reveal that.

/** The result of the test. */
interface ConditionsVerdict {
  honoured: boolean;
  /** The behaviour of the store: one sentence without its full stop. */
  message: string;
}

/** Returns the key of the test record. No cluster name contains this character. */
function scratchKey(): string {
  return `~probe/${crypto.randomUUID()}`;
}

/**
 * Makes writes that must succeed and writes that must not, and checks the result. Leaves one small record in the store
 * each time. Throws the plugin's `Fault` when the store can't be reached.
 */
export async function probeConditions<Options>(
  plugin: WitnessPlugin<Options>,
  context: PluginContext<Options>,
  key = scratchKey(),
): Promise<ConditionsVerdict> {
  const broken = (message: string): ConditionsVerdict => ({ honoured: false, message });
  const first = await plugin.write(context, key, null, "first");
  if (first === "conflict") return broken("the store reported a write conflict for a record that did not exist yet");
  if (await plugin.write(context, key, null, "second") !== "conflict") {
    return broken("the store overwrote an existing record with a create-only write");
  }
  const second = await plugin.write(context, key, first.version, "third");
  if (second === "conflict") {
    return broken("the store rejected a conditional write that specified the record's current version");
  }
  if (second.version === first.version) {
    return broken("an update did not change the record's version, so the store can't detect conflicting writes");
  }
  if (await plugin.write(context, key, first.version, "fourth") !== "conflict") {
    return broken("the store accepted a write that was conditional on an outdated version");
  }
  const left = await plugin.read(context, key);
  if (left?.text !== "third" || left.version !== second.version) {
    return broken(
      "the test record that was read back does not match the last write that the store accepted",
    );
  }
  return {
    honoured: true,
    message: "a record can be created only once, and replaced only by a write that specifies its current version",
  };
}
