import assert from "node:assert/strict";
import type { HttpRequest } from "../../../core/base/http_connection.ts";
import { Access, type Caller } from "../../../core/http/access.ts";
import { exchange, type RequestHandler } from "../../../core/http/exchange.ts";
import { hashOf, newToken } from "../../../core/http/tokens.ts";

const callerBy = ({ local }: Access): RequestHandler["callerOf"] => (headers, from) =>
  local(headers.get("Authorization") ?? undefined, from);

const to: RequestHandler = {
  answer: () => Promise.reject(new Error("a bug")),
  callerOf: callerBy(new Access({ token: "t", open: true, record: () => {} })),
  names: new Set<string>(),
};

function requestOf(method: string, text = "", authorization = "Bearer t"): HttpRequest {
  return {
    method,
    target: "/",
    headers: new Headers({ authorization, host: "127.0.0.1" }),
    isHttp10: false,
    hasBody: text !== "",
    body: () => Promise.resolve(new TextEncoder().encode(text)),
  };
}

Deno.test("exchange: a failing request gets a response, with or without a body", async () => {
  for (const [method, text] of [["GET", ""], ["POST", "text"]] as const) {
    for (const authorization of ["Bearer t", "Bearer wrong"]) {
      const response = await exchange(requestOf(method, text, authorization), "127.0.0.1", to, () => {});
      assert.deepEqual([response.status, await response.json()], [500, { error: "a bug (explain 99)" }]);
    }
  }
});

Deno.test("exchange: an invalid method is refused, and is no internal error", async () => {
  for (const method of ["TRACE", "CONNECT", "TRACK"]) {
    const response = await exchange(requestOf(method), "127.0.0.1", to, () => {});
    assert.deepEqual([response.status, response.headers.get("Allow")], [405, "GET, HEAD, POST"]);
    assert.deepEqual(await response.json(), { error: `the method ${method} is not supported (explain 311)` });
  }
});

Deno.test("exchange: a token that is revoked while the body arrives no longer grants access", async () => {
  const access = new Access({ token: "t", open: true, record: () => {} });
  const token = newToken("operate");
  access.hashes = { operate: hashOf(token) };
  const request = requestOf("GET", "text", `Bearer ${token}`);
  const body = () => {
    access.hashes = {};
    return request.body(4);
  };
  const rights: string[] = [];
  const answer = (_: Request, { right }: Caller) => {
    rights.push(right);
    return new Response();
  };
  await exchange({ ...request, body }, "127.0.0.1", { ...to, answer, callerOf: callerBy(access) }, () => {});
  assert.deepEqual(rights, ["none"]);
});
