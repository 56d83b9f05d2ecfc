/**
 * `baton install` and `baton uninstall`.
 *
 * @module
 */
import { resolve } from "node:path";
import { readKeys } from "../../agent/keys/key.ts";
import { SERVICE_ACCOUNT } from "../../base/ownership.ts";
import { SERVICE_NAME, SERVICE_STOP_MS } from "../../os/service_manager.ts";
import { SYSTEMD } from "../../os/linux/systemd_unit.ts";
import { WINDOWS_SERVICE } from "../../os/windows/service_install.ts";
import { type Command, UsageError } from "../../cli/command.ts";
import { configPath, openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, readOptions } from "../../cli/options.ts";
import { printDone } from "../../cli/result.ts";
import { trustFile } from "../../cli/trust.ts";
import { Waiting } from "../../cli/waiting.ts";

const INSTALLER = Deno.build.os === "windows" ? WINDOWS_SERVICE : SYSTEMD;
/** The time for the service manager, in milliseconds. */
const INSTALL_MS = 120_000;

/** `baton install`. */
export const install: Command = {
  help: `baton install [-c FILE] [--server NAME] [--no-power] [--json]

Makes the agent a service of this machine: a unit of systemd, or a service of
Windows. It starts at each boot, and again after a failure. It runs this very
file, so put the file in its place first. Type it as root or an administrator.

The command checks cluster.yaml and its key, and says how to start the service.
Type it again to change the options; they apply at the next start.

${CONFIG_HELP}
  --server NAME      as for baton run
  --no-power         as for baton run
${JSON_HELP}

Exit status: 0 success, 1 failure, 2 usage error.`,
  options: { string: ["config", "server"], boolean: ["no-power"] },

  async run(argv) {
    const options = readOptions("install", argv, install.options);
    needExecutable("install");
    const path = resolve(await configPath(options.string("config")));
    // The service runs both with all rights, and does not trust the account that types this.
    for (const file of [Deno.execPath(), path]) await trustFile(file, SERVICE_ACCOUNT);
    const { keyFile, servers } = await openConfig(path);
    await readKeys(keyFile, SERVICE_ACCOUNT);
    const [server, names] = [options.string("server"), servers.map(({ name }) => name)];
    if (server !== undefined && !names.includes(server)) {
      throw new UsageError(`${path} has no server ${server}; name one of ${names.join(", ")}`);
    }
    const more = [
      ...server === undefined ? [] : ["--server", server],
      ...options.boolean("no-power") ? ["--no-power"] : [],
    ];
    await INSTALLER.install([Deno.execPath(), "run", "-c", path, ...more], AbortSignal.timeout(INSTALL_MS));
    const text = `the service ${SERVICE_NAME} starts at each boot; to start it now: ${INSTALLER.startCommand}`;
    printDone(options, { about: SERVICE_NAME, state: "done", text });
    return 0;
  },
};

/** `baton uninstall`. */
export const uninstall: Command = {
  help: `baton uninstall [--json]

Stops the service of baton install in order, so that another server takes its
groups, and removes it. The executable, cluster.yaml and the state folder stay.

${JSON_HELP}

Exit status: 0 success, also if there is no service; 1 failure; 2 usage error.`,
  options: {},

  async run(argv) {
    const options = readOptions("uninstall", argv, uninstall.options);
    needExecutable("uninstall");
    const signal = AbortSignal.timeout(SERVICE_STOP_MS + INSTALL_MS);
    const found = await new Waiting(options.boolean("json")).for("the service", () => INSTALLER.uninstall(signal));
    const text = found ? `the service ${SERVICE_NAME} is stopped and removed` : `there is no service ${SERVICE_NAME}`;
    printDone(options, { about: SERVICE_NAME, state: "done", text });
    return 0;
  },
};

function needExecutable(command: string): void {
  if (!Deno.build.standalone) {
    throw new UsageError(`baton ${command} needs the executable; make it with deno task build`);
  }
}
