/** Checks that the local Redis is set up as the data rules (`data_rules.ts`) assume. */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PreflightContext } from "../../core/plugin/contract.ts";
import { type Finding, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { asFault, clientOf } from "./client.ts";
import type { RedisOptions } from "./options.ts";
import { standbyFault } from "./standby.ts";
import { readInfo, readSetting } from "./state.ts";
import { showUnit } from "./unit.ts";

/** The settings that must keep their default of `yes`, and what happens otherwise. */
const SETTINGS = {
  "replica-read-only": "a standby accepts writes",
  "replica-serve-stale-data": "Baton can't tell how new a replica's data is",
};

export async function preflight(context: PreflightContext<RedisOptions>): Promise<Finding[]> {
  const { name, signal, thorough, below = [], options: { replicaOf, port, service } } = context;
  const findings: Finding[] = [];
  const warn = (message: string, remedy: string): void =>
    void findings.push(warningFinding(name, FAULT_CODES.requestFailed, message, remedy));
  if (below.some(({ options }) => options.ip === replicaOf)) {
    warn(`the address ${replicaOf} starts before Redis is promoted`, `list it after the resource "${name}"`);
  }
  const client = clientOf(context);
  const own = await client.use(signal, readInfo).catch(asFault);
  // The agent reports passing states within seconds, whereas a finding of its periodic preflight would linger.
  if (own instanceof Fault) {
    if (thorough) warn(own.message, `start ${service}, and check the resource's \`port\` and \`password\``);
    return findings;
  }
  for (const [setting, harm] of Object.entries(SETTINGS)) {
    const value = await client.use(signal, (send) => readSetting(send, setting)).catch(asFault);
    if (value === "no") warn(`Redis has ${setting} turned off, so ${harm}`, `set \`${setting} yes\``);
  }
  const file = await context.files.read(own.configFile).catch(() => null);
  if (file !== null && !/^\s*(replicaof|slaveof|include)\s/im.test(file)) {
    warn(
      "Redis would restart as a primary, and could then overwrite newer data on its replicas",
      `add \`replicaof ${replicaOf} ${port}\` to ${own.configFile}; CONFIG REWRITE on a primary removes that line`,
    );
  }
  if ((await showUnit(context).catch(() => undefined))?.pid !== own.pid) {
    warn(
      `Redis is not the main process of the unit ${service}, so Baton can't end it if it hangs`,
      "set the resource's `service` to the systemd unit of Redis",
    );
  }
  if (thorough && !own.isPrimary) {
    const primary = await clientOf(context, replicaOf).use(signal, readInfo).catch(asFault);
    const fault = await standbyFault(context, primary instanceof Fault ? undefined : replicaOf);
    if (fault) warn(fault, "wait until Redis has caught up; if it does not, check its log and its `masterauth`");
  }
  return findings.length > 0 ? findings : [okFinding(name, `${client.label} is set up for failover`)];
}
