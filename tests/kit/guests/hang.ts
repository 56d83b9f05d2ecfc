/**
 * Makes a service in a guest hang as in a deadlock: it handles no request and no signal, and only SIGKILL ends it.
 * SIGSTOP is no such hang, because systemd and Baton send SIGCONT when they stop a service.
 *
 * @module
 */
import type { Guest } from "./guest.ts";

const PROGRAM = "/opt/lab/hang.pl";

/** Resolves when the process and all of its descendants hang. */
export async function hang(guest: Guest, pid: number): Promise<void> {
  await guest.write(PROGRAM, await Deno.readTextFile(new URL("hang.pl", import.meta.url)));
  await guest.run(`systemd-run -q --collect --unit lab-hang-${pid} --service-type notify perl ${PROGRAM} ${pid}`);
}

/** Lets the processes continue that were not killed. */
export async function endHang(guest: Guest): Promise<void> {
  await guest.run("systemctl stop 'lab-hang-*'");
}
