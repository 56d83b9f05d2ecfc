import { useState } from "hono/jsx/dom";
import { errorText, read, settle } from "../agent.ts";
import { useTask } from "../use_task.ts";

/** The response to a query, or an error message. Both are null while the first request is pending. */
export interface QueryResult<Answer> {
  answer: Answer | null;
  problem: string | null;
}

/**
 * A hook that queries the agent's history, and repeats the query when `refreshKey` changes. The previous response to
 * the same query stays visible meanwhile.
 */
export function useQuery<Answer>(
  path: string,
  query: Record<string, string>,
  refreshKey?: unknown,
): QueryResult<Answer> {
  const queryKey = JSON.stringify(query);
  const [state, setState] = useState<QueryResult<Answer> & { queryKey: string }>({
    answer: null,
    problem: null,
    queryKey,
  });
  useTask(() => {
    const controller = new AbortController();
    void settle(
      read<Answer>(path, query, controller.signal),
      (answer) => setState({ answer, problem: null, queryKey }),
      (thrown) => controller.signal.aborted || setState({ answer: null, problem: errorText(thrown), queryKey }),
    );
    return () => controller.abort();
  }, [queryKey, refreshKey]);
  return state.queryKey === queryKey ? state : { answer: null, problem: null };
}
