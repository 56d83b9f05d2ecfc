/** Runs cells (one service under one cluster manager in one event) on a cluster of their own. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { inDirectory } from "../../kit/directory.ts";
import { containerImage } from "../../kit/guests/container_image.ts";
import { GUEST_TOOLS } from "../../kit/guests/guests.ts";
import { DEBIAN, type Release } from "../../kit/guests/image.ts";
import { JOB, KERNEL_TOOLS } from "../../kit/guests/kernel.ts";
import { kernelImage, WITH_SERVICES } from "../../kit/guests/kernel_image.ts";
import { inNamespace } from "../../kit/guests/namespace.ts";
import { ensureTools } from "../../kit/tools.ts";
import { backEndOf, type Cell, type Result } from "./judge.ts";

/** The timeout of a cell, far longer than a failing one takes, including a new cluster after it. */
const CELL_MS = 15 * 60_000;
const WORKER = fileURLToPath(new URL("worker.ts", import.meta.url));

/** The settings that all clusters of a run share. */
export interface Run {
  executable: string;
  /** The release of Debian in containers. */
  release: Release;
  /** The directory for the logs of failed cells, or of all. */
  logs: string;
  keepsAllLogs: boolean;
  /** True if the last cell of a cluster need not wait for a lost server to return. */
  endsWhenServed?: boolean;
}

/** The argument of the worker, as JSON. */
export interface Job extends Run {
  /** All of one service, column and back end. */
  cells: readonly Cell[];
  /** The file that gets the results. */
  results: string;
}

/** Installs the tools and builds the images that these cells need. */
export async function prepare(cells: readonly Cell[], release: Release): Promise<void> {
  const backEnds = new Set(cells.map(backEndOf));
  await ensureTools({ ...backEnds.has("kernel") ? KERNEL_TOOLS : GUEST_TOOLS, etcd: "etcd-server" });
  if (backEnds.has("kernel")) await kernelImage(WITH_SERVICES);
  if (backEnds.has("container")) await containerImage(release);
}

/** Returns the results, without cells that could not be measured. `lane` numbers the clusters that run at once. */
export function playCluster(cells: readonly Cell[], run: Run, lane = 0): Promise<Result[]> {
  return inDirectory(async (directory) => {
    const results = join(directory, "results.json");
    await Deno.writeTextFile(results, "");
    const job: Job = { ...run, cells, results };
    const release = backEndOf(cells[0]!) === "kernel" ? 12 : run.release;
    const env = { BATON_EXECUTABLE: run.executable, [JOB]: String(lane), [DEBIAN]: String(release) };
    await inNamespace(["run", "-A", "-q", WORKER, JSON.stringify(job)], env, "inherit", cells.length * CELL_MS);
    return JSON.parse(await Deno.readTextFile(results) || "[]");
  });
}
