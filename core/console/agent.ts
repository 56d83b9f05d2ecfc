/**
 * The web console's HTTP requests to the agent that served the page.
 *
 * @module
 */

/**
 * The `localStorage` key for the session's proof, a secret that must accompany the session cookie
 * (`core/http/console/sessions.ts`). Only this origin can read it.
 */
const PROOF_KEY = "baton-proof";
/** The timeout for an operation or an outage report. */
const REQUEST_TIMEOUT_MS = 60_000;
/** The delay before retrying a request that the agent has rate-limited. */
const RETRY_DELAY_MS = 5_000;

/** The agent responded with a refusal, whose text is the error's message. */
export class Refused extends Error {
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

/**
 * Only user-initiated requests include the proof: after a tunnel closes, another program on that port may receive the
 * background requests.
 */
function proof(): Record<string, string> {
  return { "Baton-Proof": localStorage.getItem(PROOF_KEY) ?? "" };
}

/** Sends a request. Rejects with {@linkcode Refused}, or with another error if there is no answer. */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const answer = await fetch(path, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS), ...init });
  if (answer.ok) return answer;
  const { error = answer.statusText } = await answer.json().catch(() => ({}));
  throw new Refused(answer.status, error);
}

/** Reads from the history. Retries if rate-limited, as a user without the right to operate may be. */
export async function read<Answer>(path: string, query: Record<string, string>, signal: AbortSignal): Promise<Answer> {
  for (let tries = 1;; tries++) {
    try {
      const within = AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]);
      return await (await request(`${path}?${new URLSearchParams(query)}`, { signal: within, headers: proof() }))
        .json();
    } catch (thrown) {
      if (!(thrown instanceof Refused && thrown.status === 429) || tries === 4) throw thrown;
      await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
    }
  }
}

/** Requests an operation of the API. */
export async function operate<Answer>(name: string, fields: object): Promise<Answer> {
  const init = {
    method: "POST",
    headers: { "Content-Type": "application/json", ...proof() },
    body: JSON.stringify(fields),
  };
  return await (await request(`/api/v1/operations/${name}`, init)).json();
}

/** Exchanges a token for a session. The page does not keep the token. */
export async function logIn(token: string): Promise<void> {
  const answer = await request("/console/login", { method: "POST", headers: { Authorization: `Bearer ${token}` } });
  localStorage.setItem(PROOF_KEY, (await answer.json()).proof);
}

export async function logOut(): Promise<void> {
  await request("/console/logout", { method: "POST" });
  localStorage.removeItem(PROOF_KEY);
}

/** Passes the result of a request to one of two callbacks. For event handlers, which can't be awaited. */
export async function settle<Answer>(
  pending: Promise<Answer>,
  onAnswer: (answer: Answer) => void,
  onError: (thrown: unknown) => void,
): Promise<void> {
  await pending.then(onAnswer, onError);
}

/** Returns the message for a failed request. */
export function errorText(thrown: unknown): string {
  return thrown instanceof Refused ? thrown.message : "The agent is not responding.";
}
