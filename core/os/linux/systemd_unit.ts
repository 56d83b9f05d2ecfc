/**
 * Generates, installs and removes the systemd unit of the agent.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { rename } from "../../base/held_files.ts";
import { checked, exec } from "../exec.ts";
import { readIfThere } from "../machine_files.ts";
import {
  type ForeignService,
  SERVICE_NAME,
  SERVICE_RESTART_MS,
  SERVICE_STOP_MS,
  type ServiceInstaller,
} from "../service_manager.ts";
import { removeBars } from "./unit_bar.ts";

const PATH = `/etc/systemd/system/${SERVICE_NAME}.service`;
/** The transient units that the agent starts. */
const HELPERS = ["baton-mirror-*.service", "held-for-baton-*.service"];
const FIRST_LINE = "# Written by baton install, which replaces this file. For your own settings: systemctl edit baton";

/** SELinux gives the programs in these directories the type `bin_t`. */
const BIN_PROGRAM = /^\/usr\/(?:local\/)?s?bin\/[^/]+$/;

/**
 * Returns the text of a unit that runs `command`. Under SELinux, systemd runs only a `bin_t` unconfined. Any other
 * program, such as the runtime in npm's `lib`, would stay in systemd's own domain, where V8 can't make memory
 * executable. `env` is a `bin_t`, and passes its domain and its process ID on.
 */
export function unitText(command: readonly string[], hasSelinux = false): string {
  const needsEnv = hasSelinux && !BIN_PROGRAM.test(command[0]!);
  const line = (words: readonly string[]): string =>
    [...needsEnv ? ["/usr/bin/env"] : [], ...words].map(quoted).join(" ");
  return `${FIRST_LINE}
[Unit]
Description=Baton
Wants=network-online.target
# At shutdown, Baton stops its groups while the network and remote file systems are still available.
After=network-online.target remote-fs.target
# Keep retrying, no matter how often the start fails.
StartLimitIntervalSec=0

[Service]
Type=notify
ExecStart=${line(command)}
ExecReload=${line(reloadCommand(command))}${needsEnv ? `\nSyslogIdentifier=${SERVICE_NAME}` : ""}
TimeoutStartSec=5min
# Restart a hung agent, so that the server rejoins as a standby. The dead man's switch stops its groups much earlier.
WatchdogSec=2min
# Signal only the agent, not the stop scripts that it runs. With an agent that runs as root, the dead man's switch is
# outside this service's cgroup, so it survives a kill of the agent (systemctl kill) and stops the groups.
KillMode=process
# If one program of a group runs out of memory, keep the agent and the other groups running.
OOMPolicy=continue
Restart=always
RestartSec=${SERVICE_RESTART_MS / 1_000}
# Do not restart after the final action stop-service (status 3): an operator must investigate first. Status 2 (invalid
# configuration) is retried, because a mount or configuration management may deliver the file late. See docs/setup.md.
RestartPreventExitStatus=3
# Allow time for the groups to stop gracefully.
TimeoutStopSec=${SERVICE_STOP_MS / 60_000}min
# Programs that the groups' scripts start inherit these limits. They would also inherit PrivateTmp, ProtectSystem and
# NoNewPrivileges, if you set those.
LimitNOFILE=65536:524288
TasksMax=infinity

[Install]
WantedBy=multi-user.target
`;
}

/** Returns the `baton reload` command that matches a `baton run` command. Its timeout is shorter than systemd's. */
function reloadCommand(command: readonly string[]): string[] {
  const [run, file] = [command.lastIndexOf("run"), command.lastIndexOf("-c")];
  return [...command.slice(0, run), "reload", ...file > run ? command.slice(file, file + 2) : [], "--wait", "120"];
}

/** Quotes a word as in systemd.service(5), "Command lines". Variables are replaced in arguments only. */
function quoted(word: string, index: number): string {
  return /^[\w/.:=-]+$/.test(word) ? word : JSON.stringify(word).replace(index === 0 ? /%/g : /[%$]/g, "$&$&");
}

/** The installer for systemd. */
export const SYSTEMD: ServiceInstaller = {
  startCommand: `systemctl start ${SERVICE_NAME}`,
  async install(command, signal) {
    await isInstalled();
    // The file also exists while SELinux is turned off, which may change after the installation.
    const hasSelinux = await readIfThere("/etc/selinux/config") !== undefined;
    await Deno.writeTextFile(`${PATH}.new`, unitText(command, hasSelinux), { mode: 0o644 });
    await rename(`${PATH}.new`, PATH);
    // This also lets systemd read its units again.
    await checked(["systemctl", "enable", SERVICE_NAME], { signal });
  },
  async uninstall(signal) {
    const isOurs = await isInstalled();
    if (isOurs) {
      await checked(["systemctl", "disable", "--now", "--no-reload", SERVICE_NAME], { signal });
      await Deno.remove(PATH);
    }
    // If a package's unit is running, leave it and the helpers that its agent needs alone.
    if ((await exec(["systemctl", "is-active", "--quiet", SERVICE_NAME], { signal })).status === 0) return isOurs;
    await checked(["systemctl", "stop", ...HELPERS], { signal });
    await removeBars();
    await checked(["systemctl", "daemon-reload"], { signal });
    return isOurs;
  },
  async foreign(signal) {
    const show = ["systemctl", "show", "--property=LoadState,ActiveState,FragmentPath", SERVICE_NAME] as const;
    // If systemd is missing, `uninstall` reports that.
    return foreignUnitIn(await checked(show, { signal }).catch(() => ""));
  },
};

/** Returns the unit in the output of `systemctl show`, unless it is missing or is the one that `install` writes. */
export function foreignUnitIn(shown: string): ForeignService | undefined {
  const path = /^FragmentPath=(.+)$/m.exec(shown)?.[1];
  if (path === undefined || path === PATH || !/^LoadState=loaded$/m.test(shown)) return undefined;
  return { path, isRunning: !/^ActiveState=(?:inactive|failed)$/m.test(shown) };
}

/** Returns whether Baton's unit file exists. Throws if this process can't or must not change it. */
async function isInstalled(): Promise<boolean> {
  if (!await Deno.stat("/run/systemd/system").catch(() => false)) {
    const remedy = "configure your service manager to run `baton run` and restart it when it fails";
    throw new Fault(FAULT_CODES.unit, "systemd does not manage this machine", {
      symptom: "system-unsupported",
      remedy,
    });
  }
  if (Deno.uid() !== 0) {
    throw new Fault(FAULT_CODES.unit, `only root may change ${PATH}`, { symptom: "no-rights", remedy: "use sudo" });
  }
  const text = await readIfThere(PATH);
  if (text === undefined || text.startsWith(FIRST_LINE)) return text !== undefined;
  throw new Fault(FAULT_CODES.unit, `${PATH} was not written by Baton`, {
    symptom: "file-unusable",
    remedy: "move or delete the file, and try again",
  });
}
