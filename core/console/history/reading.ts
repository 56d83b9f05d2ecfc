import { useEffect, useState } from "hono/jsx/dom";
import { errorText, read, settle } from "../agent.ts";

/** The response to a query, or an error message. Both are null while the first request is pending. */
export interface Reading<Answer> {
  answer: Answer | null;
  problem: string | null;
}

/**
 * A hook that queries the agent's history, and repeats the query when `refreshKey` changes. The previous response to
 * the same query stays visible meanwhile.
 */
export function useReading<Answer>(path: string, query: Record<string, string>, news?: unknown): Reading<Answer> {
  const queryKey = JSON.stringify(query);
  const [state, setState] = useState<Reading<Answer> & { queryKey: string }>({ answer: null, problem: null, queryKey });
  useEffect(() => {
    const left = new AbortController();
    void settle(
      read<Answer>(path, query, left.signal),
      (answer) => setState({ answer, problem: null, queryKey }),
      (thrown) => left.signal.aborted || setState({ answer: null, problem: errorText(thrown), queryKey }),
    );
    return () => left.abort();
  }, [queryKey, news]);
  return state.queryKey === queryKey ? state : { answer: null, problem: null };
}
