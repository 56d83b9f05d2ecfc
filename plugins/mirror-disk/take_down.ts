import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { DeactivateContext } from "../../core/plugin/contract.ts";
import { type MirrorDiskOptions, volumesIn } from "./options.ts";
import { systemOf } from "./system_of.ts";

/** Takes the data from this server. The mirror goes on, so that this copy gets the writes of the next carrier. */
export async function takeDown(context: DeactivateContext<MirrorDiskOptions>): Promise<void> {
  const { name, options, reason, exec, log } = context;
  const system = systemOf(context);
  const { status, stderr } = await exec(system.wayOut(context, reason));
  if (status === 0) return log.info(`this server does not use the data of ${name}`);
  const devices = volumesIn(options).map(({ device }) => device);
  throw new Fault(
    FAULT_CODES.mirror,
    `${devices.join(" or ")} is still in use: ${stderr.trim().split("\n").at(-1) ?? ""}`,
    {
      symptom: "command-failed",
      remedy: `see who uses it: ${system.findUsers(context)}`,
    },
  );
}
