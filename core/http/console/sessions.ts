/**
 * Browser sessions for the web console. A login exchanges a token for a cookie that scripts can't read, and for a proof
 * (a CSRF token) that only the page has.
 *
 * A cookie alone allows reading at most. Browsers send it with requests that other pages make, and to every port of the
 * host, so also to other programs on localhost. The proof is sent in a header, which only the console's origin can know
 * and set.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import type { Caller, CallerOf } from "../access.ts";
import { authorized } from "../tokens.ts";
import { Refused } from "../refusal.ts";

/** The lifetime of a session. */
const SESSION_MS = 12 * 3_600_000;
/** The maximum number of sessions for each right. One more evicts the oldest. */
const MAX_SESSIONS = 200;

interface Session {
  /** The `Authorization` header of the login. It is checked on each request, so revoking the token ends the session. */
  authorization: string;
  right: Caller["right"];
  proof: string;
  endsMs: number;
}

/** The sessions of one agent. They do not survive its restart. */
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
      // Otherwise an open page would keep using the revoked token until its address is blocked.
      this.#open.delete(id);
      return byToken(undefined, from);
    }
    if (caller.right !== "operate" || authorized(`Bearer ${headers.get("Baton-Proof")}`, session.proof)) return caller;
    const denial = () =>
      new Refused(403, "the request has no valid CSRF token (HTTP header `Baton-Proof`); log in to the console again");
    return { ...caller, right: "view", denial };
  }
}

/** Returns the cookie's name. It includes the port, because tunnels to several servers end at the same host. */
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
