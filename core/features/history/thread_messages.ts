import type { HistoryRecord } from "./story/record.ts";
import type { Change, Told, Wanted } from "./story/story.ts";
import type { HistoryQuery, StoreFault, StoreLimits } from "./store.ts";

/** Asks for the changes of a group that the selected records of this server, and `others`, show. */
export interface ChangesQuery {
  group: string;
  /** The server whose wall clock the times are given in. */
  reference: string;
  query: HistoryQuery;
  others: HistoryRecord[];
}

/** Asks for the story that records of several servers show. */
export interface StoryQuery {
  records: HistoryRecord[];
  /** The server whose wall clock the times are given in. */
  reference: string;
  wanted: Wanted;
}

/** A request to the thread that has the file. It answers them one after the other. */
export type ToStore =
  & { id: number }
  & (
    | { do: "append"; records: HistoryRecord[] }
    | { do: "select"; query: HistoryQuery }
    | { do: "changes" } & ChangesQuery
    | { do: "find-story" } & StoryQuery
    | { do: "close" }
  );

/** The first message to the thread: where the file is. */
export interface StoreStart {
  dir: string;
  limits?: StoreLimits;
}

/** The answer. `setAside`: the new path of a file that was damaged; a new one was begun. */
export type FromStore =
  & { id: number; setAside?: string }
  & ({ ok: true; records?: HistoryRecord[]; changes?: Change[]; told?: Told } | { ok: false; fault: StoreFault });
