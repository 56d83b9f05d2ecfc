/**
 * The service of the demo on one machine. It is a process that `app.sh` starts. Windows has no `sh`, and a batch file
 * can't get a process ID, so there the service is a directory that exists while it runs.
 *
 * @module
 */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The script of the service. */
export const APP: string = fileURLToPath(new URL("./app.sh", import.meta.url));

/** The service, as it is seen from outside. */
export interface App {
  /** Returns a command of its `script` resource. */
  command(action: "start" | "stop"): string[];
  runs(): boolean;
  /** Kills the service, as a power loss would. */
  end(): void;
}

/** Returns the service that keeps its files in `folder`. */
export function appIn(folder: string, script = APP): App {
  return Deno.build.os === "windows" ? asFolder(folder) : asProcess(folder, script);
}

function asFolder(folder: string): App {
  const words = { start: ["not", "exist", folder, "mkdir", folder], stop: ["exist", folder, "rmdir", folder] };
  return {
    command: (action) => ["cmd.exe", "/d", "/c", "if", ...words[action]],
    runs: () => existsSync(folder),
    end: () => rmSync(folder, { recursive: true, force: true }),
  };
}

function asProcess(folder: string, script: string): App {
  const file = join(folder, "pid");
  /** Returns false if there is no such process. */
  const send = (signal: Deno.Signal) => {
    try {
      const pid = Number(Deno.readTextFileSync(file));
      if (!Number.isSafeInteger(pid) || pid <= 1) return false;
      Deno.kill(pid, signal);
      return true;
    } catch {
      return false;
    }
  };
  return {
    command: (action) => ["sh", script, action, folder],
    runs: () => send("SIGCONT"),
    end() {
      send("SIGKILL");
      rmSync(file, { force: true });
    },
  };
}
