/**
 * `baton allow-start`: lets an administrator start a systemd unit that Baton manages on a standby, where systemd would
 * otherwise skip the start.
 *
 * @module
 */
import { FAULT_CODES } from "../../base/fault.ts";
import { type Command, UsageError, WorkError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, readOptions } from "../../cli/options.ts";
import { printDone } from "../../cli/result.ts";
import { createOs } from "../../os/mod.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import { list } from "../../messages/format.ts";

const SYSTEMD_TIMEOUT_MS = 30_000;

/** `baton allow-start`. */
export const allowStart: Command = {
  help: `baton allow-start NAME [--undo] [-c FILE] [--json]

Lets systemd start the units of a group or resource on this server, although
the group is not active here. Otherwise, systemd skips such a start. Run this
command as root. It lasts until you undo it, the group runs on this server, or
the agent restarts.

While the group is active on another server, a service that you start here is a
second copy. Make sure that it touches no shared data.

  --undo             make systemd skip such starts again
${CONFIG_HELP}
${JSON_HELP}

Exit status: 0 success, 1 failure, 2 usage error.`,
  options: { string: ["config"], boolean: ["undo"], args: ["NAME"] },

  async run(argv) {
    const options = readOptions("allow-start", argv, allowStart.options);
    const [name, isLifted] = [options.args[0]!, !options.boolean("undo")];
    const { groups } = await openConfig(options.string("config"));
    const services = new Set(
      groups.flatMap(({ resources }) => resources).filter((one) => one.name === name || one.group === name)
        .flatMap((one) => [...one.options.keys()].map((server) => traitsOf(one, server).occupies))
        .flatMap((occupies) => occupies?.kind === "service" ? [occupies.name] : []),
    );
    if (services.size === 0) {
      throw new UsageError(`${name} is neither a service resource nor a group with one (see baton help allow-start)`);
    }
    const os = await createOs();
    if (os.liftStartPolicy && Deno.uid() !== 0) {
      throw new WorkError("only root may allow a start; use sudo", FAULT_CODES.refused);
    }
    const signal = AbortSignal.timeout(SYSTEMD_TIMEOUT_MS);
    const units: string[] = [];
    for (const service of services) units.push(...await os.liftStartPolicy?.(service, isLifted, signal) ?? []);
    const text = units.length === 0
      ? `Baton does not block the start of ${name} on this server`
      : isLifted
      ? `systemd may now start ${list(units)} on this server; afterwards, run: baton allow-start ${name} --undo`
      : `systemd skips the start of ${list(units)} on this server again`;
    printDone(options, { about: name, state: "done", text });
    return 0;
  },
};
