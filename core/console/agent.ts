/**
 * The requests of the page to the agent that has served it.
 *
 * @module
 */

/** The key of the proof of the session (`core/http/console/sessions.ts`). Only this origin can read it. */
const PROOF = "baton-proof";
/** The longest wait for an operation or a story, in milliseconds. */
const ANSWER_MS = 60_000;
/** The time after which the agent lets a reader ask again, in milliseconds. */
const TURN_MS = 5_000;

/** The agent has answered, and refuses. The message is its sentence. */
export class Refused extends Error {
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

/** Only requests of the user have it: after the end of a tunnel, another program may get those that go on. */
function proof(): Record<string, string> {
  return { "Baton-Proof": localStorage.getItem(PROOF) ?? "" };
}

/** Sends a request. Rejects with {@linkcode Refused}, or with another error if there is no answer. */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const answer = await fetch(path, { signal: AbortSignal.timeout(ANSWER_MS), ...init });
  if (answer.ok) return answer;
  const { error = answer.statusText } = await answer.json().catch(() => ({}));
  throw new Refused(answer.status, error);
}

/** Reads from the history. A reader without the right to operate may have to wait for its turn. */
export async function read<Answer>(path: string, query: Record<string, string>, signal: AbortSignal): Promise<Answer> {
  for (let tries = 1;; tries++) {
    try {
      const within = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]);
      return await (await request(`${path}?${new URLSearchParams(query)}`, { signal: within, headers: proof() }))
        .json();
    } catch (thrown) {
      if (!(thrown instanceof Refused && thrown.status === 429) || tries === 4) throw thrown;
      await new Promise((resolve) => setTimeout(resolve, TURN_MS));
    }
  }
}

/** Asks for an operation of the API. */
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
  localStorage.setItem(PROOF, (await answer.json()).proof);
}

export async function logOut(): Promise<void> {
  await request("/console/logout", { method: "POST" });
  localStorage.removeItem(PROOF);
}

/** Passes the result of a request to one of two functions, for event handlers, which nobody awaits. */
export async function settle<Answer>(
  asked: Promise<Answer>,
  onAnswer: (answer: Answer) => void,
  onError: (thrown: unknown) => void,
): Promise<void> {
  await asked.then(onAnswer, onError);
}

/** Returns the sentence for an error of a request. */
export function errorText(thrown: unknown): string {
  return thrown instanceof Refused ? thrown.message : "The agent is not responding.";
}
