/** A fixture: a history whose worker thread writes to a test's directory. */
import { HistoryFile, type HistoryFileParts } from "../../../core/features/history/history_file.ts";
import type { HistoryTrouble } from "../../../core/cluster/reasons/journal_events.ts";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";

/** Returns a sample history record. */
export function line(number: number): HistoryRecord {
  return {
    server: "server1",
    incarnation: "one",
    number,
    atMs: number,
    wallMs: Date.now(),
    event: { type: "connection-closed", peer: "server2" },
  };
}

/** The arguments of a test. */
export interface HistoryFixture {
  file: HistoryFile;
  problems: (HistoryTrouble["kind"] | null)[];
  aside: string[];
}

/** Runs `work` with a history in `dir`, and closes it. */
export async function withFile(
  dir: string,
  more: Partial<HistoryFileParts>,
  work: (seen: HistoryFixture) => Promise<void>,
) {
  const problems: HistoryFixture["problems"] = [];
  const aside: string[] = [];
  const file = new HistoryFile({
    dir,
    lost: (count) => ({ ...line(1_000_000), event: { type: "lost", count } }),
    onProblem: (problem) => void problems.push(problem?.kind ?? null),
    onSetAside: (path) => void aside.push(path),
    firstMs: 0,
    againMs: 20,
    ...more,
  });
  try {
    await work({ file, problems, aside });
  } finally {
    await file.close();
  }
}
