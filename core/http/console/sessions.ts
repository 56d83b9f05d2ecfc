/**
 * The sessions of browsers. A login exchanges a token for a cookie that scripts can't read, and for a proof that only
 * the page has.
 *
 * A cookie alone allows reading at most. Browsers send it with requests that other pages make, and to every port of the
 * host, so also to other programs on localhost. The proof comes in a header, which only the origin of the console can
 * set and know.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import type { Caller, CallerOf } from "../access.ts";
import { authorized } from "../tokens.ts";
import { Refused } from "../refusal.ts";

/** The time after which somebody has to log in again, in milliseconds. */
const SESSION_MS = 12 * 3_600_000;
/** The largest number of sessions for each right. A further one ends the oldest. */
const MAX_SESSIONS = 200;

interface Session {
  /** The header of the login. It is checked at each request, so a session ends with its token. */
  authorization: string;
  right: Caller["right"];
  proof: string;
  endsMs: number;
}

/** The sessions of one agent. They end with it. */
export class Sessions {
  readonly #open = new Map<string, Session>();

  constructor(private readonly nowMs = () => performance.now()) {}

  /** Opens a session for a request whose token gives `right`. Returns the header `Set-Cookie`, and the proof. */
  open(headers: Headers, right: Caller["right"]): { cookie: string; proof: string } {
    const [id, proof] = [randomBytes(32).toString("hex"), randomBytes(32).toString("hex")];
    const same = [...this.#open].filter(([, session]) => session.right === right);
    if (same.length >= MAX_SESSIONS) this.#open.delete(same[0]![0]);
    this.#open.set(id, {
      authorization: headers.get("Authorization")!,
      right,
      proof,
      endsMs: this.nowMs() + SESSION_MS,
    });
    return { cookie: cookieOf(headers, id, SESSION_MS), proof };
  }

  /** Ends the session of a request. Returns the header `Set-Cookie`. */
  close(headers: Headers): string {
    this.#open.delete(idIn(headers));
    return cookieOf(headers, "", 0);
  }

  /** Returns the caller of a request, by its token or else by its session. */
  callerOf(headers: Headers, from: string, byToken: CallerOf): Caller {
    const id = idIn(headers);
    const session = this.#open.get(id);
    if (session === undefined || headers.has("Authorization")) {
      return byToken(headers.get("Authorization") ?? undefined, from);
    }
    const caller = this.nowMs() < session.endsMs ? byToken(session.authorization, from) : undefined;
    if (caller === undefined || caller.token === "wrong") {
      // Otherwise an open page would go on with a wrong token until its address is blocked.
      this.#open.delete(id);
      return byToken(undefined, from);
    }
    if (caller.right !== "operate" || authorized(`Bearer ${headers.get("Baton-Proof")}`, session.proof)) return caller;
    const denial = () =>
      new Refused(403, "the request has no valid CSRF token (HTTP header `Baton-Proof`); log in to the console again");
    return { ...caller, right: "view", denial };
  }
}

/** Tunnels to several servers end at the same host, so each port has a cookie of its own. */
function nameOf(headers: Headers): string {
  return `baton-${/:(\d{1,5})$/.exec(headers.get("Host") ?? "")?.[1] ?? "session"}`;
}

function idIn(headers: Headers): string {
  const prefix = `${nameOf(headers)}=`;
  return headers.get("Cookie")?.split(/; */).find((pair) => pair.startsWith(prefix))?.slice(prefix.length) ?? "";
}

function cookieOf(headers: Headers, id: string, ms: number): string {
  const secure = headers.get("Origin")?.startsWith("https:") ? "; Secure" : "";
  return `${nameOf(headers)}=${id}; Path=/; Max-Age=${ms / 1_000}; HttpOnly; SameSite=Strict${secure}`;
}
