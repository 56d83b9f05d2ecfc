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
  const question = JSON.stringify(query);
  const [state, setState] = useState<Reading<Answer> & { question: string }>({ answer: null, problem: null, question });
  useEffect(() => {
    const left = new AbortController();
    void settle(
      read<Answer>(path, query, left.signal),
      (answer) => setState({ answer, problem: null, question }),
      (thrown) => left.signal.aborted || setState({ answer: null, problem: errorText(thrown), question }),
    );
    return () => left.abort();
  }, [question, news]);
  return state.question === question ? state : { answer: null, problem: null };
}
