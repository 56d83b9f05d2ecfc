import { FAULT_CODES } from "../../core/base/fault.ts";
import type { PreflightContext } from "../../core/plugin/contract.ts";
import { broken, doubtful, type Finding, findingOfThrown, fine } from "../../core/plugin/finding.ts";
import { readState } from "./commands.ts";
import { judge } from "./judgement.ts";
import type { MirrorDiskOptions } from "./options.ts";
import { eachVolume } from "./system.ts";
import { systemOf } from "./system_of.ts";

/** Checks whether this server could use the mirrored data: programs, partition, folder, and the copy itself. */
export async function mirrorPreflight(context: PreflightContext<MirrorDiskOptions>): Promise<Finding[]> {
  const { name, options, signal } = context;
  const findings: Finding[] = [];
  const wrong = (message: string, remedy: string) =>
    findings.push(broken(name, FAULT_CODES.mirror, message, remedy, "not-on-server"));
  const system = systemOf(context);
  try {
    for (const lack of await system.lacks(context)) wrong(...lack);
    for (const each of context.mirror?.servers ?? []) {
      if (each.addresses[options.interconnect - 1] !== undefined) continue;
      wrong(
        `${each.name} has no interconnect address number ${options.interconnect}, which the mirror is to use`,
        "correct the option interconnect, or give the server another address in servers",
      );
    }
    if (findings.length > 0) return findings;
    const state = await readState(context);
    const { status, message } = judge(state);
    const found = status === "normal"
      ? fine(name, message)
      : doubtful(name, FAULT_CODES.mirror, `the mirror is ${status}: ${message}`, "see baton mirror status");
    const volume = { sizeKiB: 0, usedKiB: state?.sizeKiB ?? 0 };
    for (const each of eachVolume(context)) volume.sizeKiB += await system.partitionKiB(each);
    return [volume.sizeKiB > 0 ? { ...found, volume } : found, ...await system.otherUsers(context)];
  } catch (thrown) {
    signal.throwIfAborted();
    return [...findings, findingOfThrown(name, thrown)];
  }
}
