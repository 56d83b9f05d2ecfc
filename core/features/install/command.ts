/**
 * `baton install` and `baton uninstall`.
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { Discovery } from "../../agent/discovery.ts";
import { identify } from "../../agent/identity.ts";
import { readKeys } from "../../agent/keys/key.ts";
import { createImds } from "../../aws/imds_client.ts";
import { FORM, ownCommand } from "../../base/own_command.ts";
import { SERVICE_ACCOUNT } from "../../base/ownership.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { createOs } from "../../os/mod.ts";
import { SERVICE_NAME, SERVICE_STOP_MS } from "../../os/service_manager.ts";
import { SYSTEMD } from "../../os/linux/systemd_unit.ts";
import { WINDOWS_SERVICE } from "../../os/windows/service_install.ts";
import { type Command, UsageError } from "../../cli/command.ts";
import { configPath, openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, SYSTEM_FILE } from "../../cli/options.ts";
import { printDone } from "../../cli/result.ts";
import { trustFile } from "../../cli/trust.ts";
import { Waiting } from "../../cli/waiting.ts";
import { closeFirewall, openFirewall } from "./firewall.ts";
import { placeExecutable, placeFile } from "./places.ts";

const INSTALLER = Deno.build.os === "windows" ? WINDOWS_SERVICE : SYSTEMD;
/** The time for the service manager, in milliseconds. */
const INSTALL_MS = 120_000;

/** `baton install`. */
export const install: Command = {
  help: `baton install [-c FILE] [--now] [--server NAME] [--no-power] [--json]

Makes the agent a service of this machine: a unit of systemd, or a service of
Windows. It starts at each boot, and again after a failure. Type it as root or
an administrator.

The command checks cluster.yaml and its key, and says how to start the service,
which uses them and this program where they are. Type it again to change the
options; they apply at the next start.

${CONFIG_HELP}
  --now              do it all: copy the file, its key and this executable to
                     their places with the right owner and rights, open the
                     ports in the firewall of Windows, and start the service.
                     Without -c the file and its key are moved, so that later
                     commands in this folder find the ones in force
  --server NAME      as for baton run
  --no-power         as for baton run
${JSON_HELP}

Exit status: 0 success, 1 failure, 2 usage error.`,
  options: { string: ["config", "server"], boolean: ["now", "no-power"] },

  async run(argv) {
    const options = readOptions("install", argv, install.options);
    needExecutable("install");
    const [now, signal] = [options.boolean("now"), AbortSignal.timeout(INSTALL_MS)];
    const given = resolve(await configPath(options.string("config")));
    const originals = now ? await placeFile(given) : [];
    const path = now ? SYSTEM_FILE : given;
    const program = now && FORM === "executable" ? await placeExecutable() : Deno.execPath();
    // The service runs them with all rights, and does not trust the account that types this.
    const scripts = FORM === "package" ? [fileURLToPath(Deno.mainModule)] : [];
    for (const file of [program, ...scripts, path]) await trustFile(file, SERVICE_ACCOUNT);
    const config = await openConfig(path);
    await readKeys(config.keyFile, SERVICE_ACCOUNT);
    const [server, names] = [options.string("server"), config.servers.map(({ name }) => name)];
    if (server !== undefined && !names.includes(server)) {
      throw new UsageError(`${path} has no server ${server}; name one of ${names.join(", ")}`);
    }
    const more = [
      ...server === undefined ? [] : ["--server", server],
      ...options.boolean("no-power") ? ["--no-power"] : [],
    ];
    await INSTALLER.install(ownCommand(["run", "-c", path, ...more], program), signal);
    if (now) await start(config, server, signal);
    const moved = options.string("config") === undefined ? originals : [];
    for (const file of moved) await Deno.remove(file);
    const whence = moved.length === 0 ? "" : ` (moved there from ${dirname(given)})`;
    const text = now
      ? `the service ${SERVICE_NAME} runs ${path}${whence}, now and after each boot; next: baton status`
      : `the service ${SERVICE_NAME} starts at each boot; to start it now: ${INSTALLER.startCommand}`;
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
    if (Deno.build.os === "windows") await closeFirewall(signal);
    const text = found ? `the service ${SERVICE_NAME} is stopped and removed` : `there is no service ${SERVICE_NAME}`;
    printDone(options, { about: SERVICE_NAME, state: "done", text });
    return 0;
  },
};

/** Says first what would keep the agent from starting, because the service manager would not say why. */
async function start(config: ClusterConfig, server: string | undefined, signal: AbortSignal): Promise<void> {
  const os = await createOs();
  const addresses = (await os.nics(signal)).flatMap((nic) => nic.addresses.map(({ ip }) => ip));
  const me = identify(config.servers, { hostname: os.hostname(), addresses }, server);
  await new Discovery(me, createImds({ endpoint: config.aws.way?.instead?.imds })).find(config, false);
  if (Deno.build.os === "windows") await openFirewall(config, signal);
  await os.startService(SERVICE_NAME, signal);
}

function needExecutable(command: string): void {
  if (FORM === "source") {
    throw new UsageError(`baton ${command} needs the executable, or the package of npm; see README.md`);
  }
}
