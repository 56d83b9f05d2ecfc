/** The sessions of browsers, the files of the console, and its search. */
import assert from "node:assert/strict";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";
import { Access } from "../../../core/http/access.ts";
import { search } from "../../../core/features/history/search.ts";
import { Sessions } from "../../../core/http/console/sessions.ts";
import { hashOf, newToken } from "../../../core/http/tokens.ts";
import { endpointOf } from "./endpoint.ts";

function loggedIn() {
  const clock = { ms: 0 };
  const token = newToken("operate");
  const access = new Access({ token: "own", open: false, record: () => assert.fail("an address is blocked") });
  access.hashes = { operate: hashOf(token) };
  const sessions = new Sessions(() => clock.ms);
  const Host = "server1:7712";
  const logIn = (right: "view" | "operate") =>
    sessions.open(new Headers({ Host, Origin: `https://${Host}`, Authorization: `Bearer ${token}` }), right);
  const { cookie, proof } = logIn("operate");
  const headers = (more = {}) => new Headers({ Host, Cookie: `other=1; ${cookie.split(";")[0]}`, ...more });
  const right = (more = {}) => sessions.callerOf(headers(more), "10.0.0.9", access.remote).right;
  return { clock, access, sessions, token, cookie, proof, headers, right, logIn };
}

Deno.test("console: the cookie alone allows reading, and operating needs its proof too", () => {
  const { cookie, token, proof, right } = loggedIn();
  assert.match(cookie, /^baton-7712=\w{64}; .*HttpOnly; SameSite=Strict; Secure$/);
  assert.ok(!cookie.includes(token));
  const rights = [{}, { "Baton-Proof": "0".repeat(64) }, { "Baton-Proof": proof }, {
    "Baton-Proof": proof,
    Cookie: "",
  }];
  assert.deepEqual(rights.map(right), ["view", "view", "operate", "none"]);
});

Deno.test("console: a session ends with its token, its expiry or a logout, but not through the logins of readers", () => {
  const [revoked, late, left, amongReaders] = [loggedIn(), loggedIn(), loggedIn(), loggedIn()];
  revoked.access.hashes = {};
  late.clock.ms = 13 * 3_600_000;
  left.sessions.close(left.headers());
  for (let pageNumber = 0; pageNumber < 300; pageNumber++) {
    amongReaders.logIn("view");
    assert.deepEqual([revoked, late, left, amongReaders].map(({ right }) => right()), ["none", "none", "none", "view"]);
  }
});

Deno.test("console: its files are public and have a content security policy; a wrong token gets no data and no session", async () => {
  const ask = (path: string, init: RequestInit = {}) =>
    endpointOf({})(new Request(`http://localhost${path}`, { headers: { Authorization: "Bearer wrong" }, ...init }));
  const page = await ask("/console");
  assert.match(page.headers.get("Content-Security-Policy")!, /^default-src 'none'; script-src 'self';/);
  assert.match(await page.text(), /^<!DOCTYPE html>/);
  const refused = [
    ask("/console/summary"),
    ask("/console/search"),
    ask("/console/login", { method: "POST" }),
    ask("/console/x"),
  ];
  assert.deepEqual((await Promise.all(refused)).map(({ status }) => status), [401, 401, 401, 404]);
  assert.equal((await ask("/", { headers: { Accept: "text/html" } })).headers.get("Location"), "/console");
});

Deno.test("console: the pages of a search have each line once, even if one server writes ten times as much", () => {
  const record = (server: string, wallMs: number): HistoryRecord => {
    const reason = { kind: "receiver-works", receiver: `r${wallMs % 3}`, code: "notify", level: "info" } as const;
    return { server, incarnation: server, number: wallMs, atMs: wallMs, wallMs, event: { type: "reason", reason } };
  };
  const journals = [1, 10].map((step) =>
    Array.from({ length: 900 / step }, (_, at) => record(`s${step}`, 1 + at * step))
  );
  for (const limit of [40, 2_000]) {
    const found: string[] = [];
    for (let toMs: number | null = Infinity; toMs !== null;) {
      const records = journals.flatMap((own) => own.filter(({ wallMs }) => wallMs <= toMs!).slice(-limit));
      const { lines, nextMs } = search(
        { server: "s1", nowMs: 0, records, missing: [] },
        "DELIVERED TO r1",
        toMs,
        limit,
      );
      found.push(...lines.map(({ server, ms }) => `${server} ${ms}`));
      toMs = nextMs;
    }
    const wanted = journals.flat().filter(({ wallMs }) => wallMs % 3 === 1).map(({ server, wallMs }) =>
      `${server} ${wallMs}`
    );
    assert.deepEqual(found.toSorted(), wanted.toSorted());
  }
});
