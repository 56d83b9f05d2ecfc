/**
 * The unit of the agent.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { rename } from "../../base/held_files.ts";
import { checked, exec } from "../exec.ts";
import { readIfThere } from "../machine_files.ts";
import { SERVICE_NAME, SERVICE_RESTART_MS, SERVICE_STOP_MS, type ServiceInstaller } from "../service_manager.ts";
import { removeBars } from "./unit_bar.ts";

const PATH = `/etc/systemd/system/${SERVICE_NAME}.service`;
/** The transient units that the agent starts. */
const HELPERS = ["baton-mirror-*.service", "held-for-baton-*.service"];
const FIRST_LINE = "# Written by baton install, which replaces this file. For your own settings: systemctl edit baton";

/** Returns the text of a unit that runs `command`. */
export function unitText(command: readonly string[]): string {
  return `${FIRST_LINE}
[Unit]
Description=Baton
Wants=network-online.target
# At a shutdown, the groups are stopped while they still have the network and its file systems.
After=network-online.target remote-fs.target
# However often it can't start, it is tried again.
StartLimitIntervalSec=0

[Service]
Type=notify
ExecStart=${command.map(quoted).join(" ")}
ExecReload=${reloadCommand(command).map(quoted).join(" ")}
TimeoutStartSec=5min
# The dead man's switch of an agent that hangs has fired long before. This brings the server back as a standby.
WatchdogSec=2min
# Only the agent is signalled, and not the stop scripts that it runs for its groups. Its dead man's switch has left the
# cgroup of this service, as root, so that whatever ends the agent (systemctl kill) leaves it to take everything down.
KillMode=process
# One program of a group that uses up the memory must not stop the agent and all groups.
OOMPolicy=continue
Restart=always
RestartSec=${SERVICE_RESTART_MS / 1_000}
# Except after a final action (stop-service): that is to last until somebody has looked. A wrong file, 2, is tried again:
# it may come late, with a mount or by a configuration management. docs/setup.md has all exit statuses.
RestartPreventExitStatus=3
# A stop takes the groups down in order first.
TimeoutStopSec=${SERVICE_STOP_MS / 60_000}min
# What scripts start counts against these limits. It would inherit PrivateTmp, ProtectSystem and NoNewPrivileges too.
LimitNOFILE=65536:524288
TasksMax=infinity

[Install]
WantedBy=multi-user.target
`;
}

/** Returns `baton reload` for the program and the file of a `baton run`. It waits less long than systemd does. */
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
    await Deno.writeTextFile(`${PATH}.new`, unitText(command), { mode: 0o644 });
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
    // The unit of a package is not ours to stop, and its agent needs the helpers.
    if ((await exec(["systemctl", "is-active", "--quiet", SERVICE_NAME], { signal })).status === 0) return isOurs;
    await checked(["systemctl", "stop", ...HELPERS], { signal });
    await removeBars();
    await checked(["systemctl", "daemon-reload"], { signal });
    return isOurs;
  },
};

/** Throws if the unit is not for this process to change. */
async function isInstalled(): Promise<boolean> {
  if (!await Deno.stat("/run/systemd/system").catch(() => false)) {
    const remedy = "let your service manager keep baton run running";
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
    remedy: "move it away",
  });
}
