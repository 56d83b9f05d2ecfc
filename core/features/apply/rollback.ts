/**
 * Decides when a server that can't start with a new file may have all servers go back to the former one. No other
 * server knows that something is wrong, and those before it in the order run the new file already. So the server itself
 * applies the former file, like any other, and all have one file again.
 *
 * @module
 */
import type { ApplyRequest } from "./apply_request.ts";
import type { Rollback } from "../../cluster/reasons/file.ts";
import type { View } from "../../cluster/view.ts";
import type { Applied } from "./config_store.ts";

/** The request that the server sends to all others. */
export type RollbackRequest = ApplyRequest & { back: true };

/** Returns the servers to leave out, or what the rollback waits for. */
export function rollback(applied: Applied, view: View): { without: string[] } | { waits: Rollback } {
  // Two servers that each can't start with the other's file would go on for ever.
  if (applied.back) return { waits: { kind: "not-twice" } };
  const silent = view.servers.filter(({ status }) => status !== "online").map(({ name }) => name);
  // A server that was dead when the file was applied, or that the file takes out, does not keep the others from going
  // back.
  const missed = silent.filter((name) => applied.order.includes(name));
  if (missed.length > 0) return { waits: { kind: "unheard", server: missed[0]! } };
  if (!view.votes.quorum) return { waits: { kind: "no-majority" } };
  return { without: silent };
}
