/**
 * Gives the demo the same priority over other processes as the agents have. It simulates the cloud, the network and
 * the clients, which in reality do not slow down when this machine is busy.
 *
 * @module
 */
import os from "node:os";

let ahead = false;

/** Raises the priority of this process, if permitted, which requires root. */
export function goAhead(): void {
  ahead = set(os.constants.priority.PRIORITY_HIGH);
}

/** Starts a process with ordinary priority: a child inherits the priority that its parent has at that moment. */
export function startOrdinary<T>(start: () => T): T {
  if (!ahead) return start();
  set(os.constants.priority.PRIORITY_NORMAL);
  try {
    return start();
  } finally {
    set(os.constants.priority.PRIORITY_HIGH);
  }
}

// 0 is the calling thread, which also starts the processes.
function set(priority: number): boolean {
  try {
    os.setPriority(0, priority);
    return true;
  } catch {
    return false;
  }
}
