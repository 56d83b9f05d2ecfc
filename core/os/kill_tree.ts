import { killProgram } from "./windows/jobs.ts";

/** Kills a program and its descendants: its process group, or its job object on Windows. */
export function killTree(pid: number): void {
  try {
    if (Deno.build.os === "windows") killProgram(pid);
    else Deno.kill(-pid, "SIGKILL");
  } catch {
    // It has ended meanwhile.
  }
}
