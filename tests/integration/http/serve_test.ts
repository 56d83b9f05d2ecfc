import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import { FEATURES } from "../../../core/features/registry.ts";
import { MAX_BODY_BYTES } from "../../../core/http/exchange.ts";
import { StatusError } from "../../../core/http/refusal.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import { sleep, until } from "../../kit/wait.ts";
import { viewOf } from "../../unit/http/agent_view.ts";
import { agentOf } from "../../unit/http/endpoint.ts";
import { AT, onServer, TOKEN } from "./bench.ts";
import { RawClient } from "./raw_client.ts";

const WAIT = { withinMs: 120_000 };
const bearer = `Authorization: Bearer ${TOKEN}`;

Deno.test("the server serves requests, reports its URL, and refuses an address in use", () =>
  onServer(async ({ server }) => {
    const response = await fetch(`${server.url}/healthz`);
    assert.equal(response.status, 200);
    await response.body?.cancel();
    const port = Number(new URL(server.url).port);
    const agent = agentOf({});
    await assert.rejects(
      serveStatus({
        features: FEATURES,
        at: { host: "127.0.0.1", port },
        agent,
        token: TOKEN,
        stateDir: "/nowhere",
        version: "1",
        names: [],
      }),
      (error: Error) =>
        error instanceof StatusError &&
        error.message.startsWith(`the API address 127.0.0.1:${port} can't be bound`) &&
        error.message.includes("`status` in cluster.yaml"),
    );
  }));

Deno.test("a request with a foreign Host name (DNS rebinding) gets only the health check", () =>
  onServer(async ({ ask, requests }) => {
    for (const host of ["evil.example", "evil.example:7711"]) {
      for (
        const what of [
          "GET /api/v1/status",
          "GET /status",
          "GET /metrics",
          "GET /healthz/../status",
          "GET /groups/../active",
          "POST /healthz",
          "POST /api/v1/operations/stop",
        ]
      ) {
        const { status, text } = await ask(`${what} HTTP/1.1\r\nHost: ${host}\r\n${bearer}`);
        assert.equal(status, 421, text);
        assert.match(text, /statusNames.*\(explain 311\)/);
        assert.doesNotMatch(text, /server1/);
      }
    }
    assert.deepEqual(requests, []);
    const health = await ask(`GET /healthz HTTP/1.1\r\nHost: evil.example\r\nAccept: application/json\r\n${bearer}`);
    assert.equal(health.status, 200);
    assert.match(health.text, /\{"healthy":true\}/);
    assert.doesNotMatch(health.text, /server1/);
    for (const host of ["127.0.0.1:7711", "[::1]:7711", "localhost", "server1:7711"]) {
      assert.equal((await ask(`GET /healthz HTTP/1.1\r\nHost: ${host}`)).status, 200, host);
    }
    // The kind of request that load balancers send.
    assert.equal((await ask("HEAD /healthz HTTP/1.0")).status, 200);
    assert.equal((await ask("GET /healthz HTTP/1.1")).status, 400, "HTTP/1.1 has to name one");
    assert.equal((await ask("GET http://evil.example/status HTTP/1.1\r\nHost: localhost")).status, 400);
    assert.equal((await ask("GET //evil.example/status HTTP/1.1\r\nHost: localhost")).status, 404);
  }));

Deno.test("an uploaded configuration reaches the agent intact, even in pieces; an oversized one is refused unread", () =>
  onServer(async ({ ask, files, client }) => {
    const body = (text: string) => JSON.stringify({ file: text });
    const chunk = (part: string) => `${part.length.toString(16)}\r\n${part}\r\n`;
    const head = (more: string) => `POST /api/v1/operations/apply HTTP/1.1\r\nHost: localhost\r\n${bearer}\r\n${more}`;
    assert.equal((await ask(head(`Content-Length: ${body("ab: ").length}`), body("ab: "))).status, 200);
    const parts = chunk(body("cd: 1").slice(0, 3)) + chunk(body("cd: 1").slice(3)) + chunk("");
    assert.equal((await ask(head("Transfer-Encoding: chunked"), parts)).status, 200);
    assert.deepEqual(files, ["ab: ", "cd: 1"]);
    const polite = await client();
    await polite.send(
      head(`Content-Length: ${body("ef").length}\r\nExpect: 100-continue\r\nConnection: close\r\n\r\n`),
    );
    await until("it is told to go on", () => polite.text.startsWith("HTTP/1.1 100 "), WAIT);
    await polite.send(body("ef"));
    await polite.closed;
    assert.match(polite.text, /HTTP\/1\.1 200 /);
    const large = await client();
    await large.send(head(`Content-Length: ${1024 ** 3}\r\n\r\n`));
    await large.closed;
    assert.match(large.text, /^HTTP\/1\.1 413 .*\(explain 311\)/s);
    const endless = await client();
    await endless.send(head("Transfer-Encoding: chunked\r\n\r\n"));
    while (!endless.over && await endless.send(`8000\r\n${"x".repeat(0x8000)}\r\n`));
    await endless.closed;
    assert.equal(files.length, 3);
  }));

Deno.test("consecutive requests on one connection work with and without a body, and each response has its length", () =>
  onServer(async ({ client, files }) => {
    const one = await client();
    const requests: [head: string, body: string][] = [
      ["GET /healthz", ""],
      [
        `POST /api/v1/operations/apply HTTP/1.1\r\nHost: localhost\r\n${bearer}\r\nContent-Length: 15`,
        '{"file":"ab: "}',
      ],
      ["HEAD /healthz", ""],
      // Clients that send a body where none belongs are served as well.
      [`GET /healthz HTTP/1.1\r\nHost: localhost\r\n${bearer}\r\nContent-Length: 2`, "{}"],
      ["GET /healthz", ""],
    ];
    for (const [index, [head, body]] of requests.entries()) {
      await one.send(`${head.includes("\r\n") ? head : `${head} HTTP/1.1\r\nHost: localhost`}\r\n\r\n${body}`);
      const answers = () => one.text.split("HTTP/1.1 200 OK").length - 1;
      await until(`answer ${index + 1}: ${one.text}`, () => one.over || answers() === index + 1, WAIT);
      assert.equal(answers(), index + 1, one.text);
    }
    const lengths = one.text.match(/^content-length: .*(?=\r$)/gim)!.map((line) => Number(line.split(" ")[1]));
    assert.equal(lengths.length, requests.length - 1, "the head alone says no length");
    assert.ok(lengths.every((length) => length > 0), lengths.join());
    assert.deepEqual(files, ["ab: "]);
  }));

Deno.test("a configuration of the maximum size is accepted", () =>
  onServer(async ({ ask, files }) => {
    const post = (more: string, body: string) =>
      ask(`POST /api/v1/operations/apply HTTP/1.1\r\nHost: localhost\r\n${bearer}\r\n${more}`, body);
    const around = JSON.stringify({ file: "" }).length;
    const longest = JSON.stringify({ file: "x".repeat(MAX_BODY_BYTES - around) });
    assert.equal((await post(`Content-Length: ${longest.length}`, longest)).status, 200);
    const chunk = `${longest.length.toString(16)}\r\n${longest}\r\n`;
    assert.equal((await post("Transfer-Encoding: chunked", `${chunk}0\r\n\r\n`)).status, 200);
    assert.deepEqual(files.map(({ length }) => length), Array(2).fill(MAX_BODY_BYTES - around));
    assert.equal((await post("Transfer-Encoding: chunked", `${chunk}1\r\ny\r\n0\r\n\r\n`)).status, 413);
  }));

Deno.test("the body of a request without the token is not read, and its connection is closed", () =>
  onServer(async ({ client, requests, files }) => {
    for (const authorization of ["X: 1", "Authorization: Bearer wrong"]) {
      for (const path of ["/api/v1/operations/apply", "/api/v1/operations/stop"]) {
        const one = await client();
        await one.send(
          `POST ${path} HTTP/1.1\r\nHost: localhost\r\n${authorization}\r\nContent-Length: ${1024 ** 3}\r\n\r\n`,
        );
        // A client that keeps sending fills the buffers and finds the connection closed, long before that gigabyte.
        let sent = 0;
        const part = new Uint8Array(64 * 1024);
        while (sent < 256 * 1024 ** 2 && await one.send(part)) sent += part.length;
        await one.closed;
        assert.match(one.text, /^(HTTP\/1\.1 401 |$)/);
        assert.ok(sent < 64 * 1024 ** 2, `${sent} bytes were taken`);
      }
    }
    const asking = await client();
    await asking.send(
      "POST /api/v1/operations/apply HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n",
    );
    await asking.closed;
    assert.match(asking.text, /^HTTP\/1\.1 401 /, "it is not invited to send");
    assert.deepEqual([requests, files], [[], []]);
  }));

Deno.test("a client that does not finish its request is cut off, and so is one that does not read the answer", () =>
  onServer(async ({ client, server }) => {
    const begun = "GET /api/v1/status HTTP/1.1\r\nHost: localhost\r\nX: ";
    const silent = await client();
    const slow = await client();
    await slow.send(begun);
    const body = await client();
    await body.send(
      `POST /api/v1/operations/apply HTTP/1.1\r\nHost: localhost\r\n${bearer}\r\nContent-Length: 9\r\n\r\n1`,
    );
    const idle = await client();
    await idle.send("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    const notReading = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(server.url).port) });
    await notReading.write(new TextEncoder().encode("GET /api/v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n"));
    // A byte now and then does not help.
    const drip = setInterval(() => void slow.send("x"), 50);
    await Promise.all([silent, slow, body, idle].map(({ closed }) => closed));
    clearInterval(drip);
    assert.match(idle.text, /^HTTP\/1\.1 200 /);
    // The response is larger than the socket buffers, so the rest never arrives.
    await sleep(3_000);
    let bytes = 0;
    const buffer = new Uint8Array(1024 * 1024);
    try {
      for (let count; (count = await notReading.read(buffer)) !== null;) bytes += count;
    } catch {
      // The connection was reset.
    }
    notReading.close();
    assert.ok(bytes < 32 * 1024 ** 2, `${bytes} bytes came`);
  }, { limits: { headMs: 1_000, bodyMs: 2_000, sendMs: 1_200 }, filler: "x".repeat(32 * 1024 ** 2) }));

Deno.test("closed connections use no slot, so an idle connection stays open", () =>
  onServer(async ({ client, ask }) => {
    const idle = await client();
    for (let count = 0; count < 40; count++) {
      assert.equal((await ask("GET /healthz HTTP/1.1\r\nHost: localhost")).status, 200);
    }
    await idle.send("GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    await idle.closed;
    assert.match(idle.text, /^HTTP\/1\.1 200 /);
  }, { limits: { connections: 16, headMs: 20_000, bodyMs: 20_000 } }));

Deno.test("an operator's pending request keeps its connection slot while others connect", async () => {
  let done: () => void = () => {};
  const waits = new Promise<void>((resolve) => done = resolve);
  const agent = agentOf({ preflight: () => waits.then(() => ({ own: null, peers: {}, readiness: [] })) });
  const limits = { connections: 4, sendMs: 100 };
  const server = await serveStatus({
    features: FEATURES,
    at: AT,
    agent,
    token: TOKEN,
    stateDir: "/nowhere",
    version: "1",
    names: [],
    limits,
  });
  const clients: RawClient[] = [];
  try {
    const operator = await RawClient.open(server.url);
    await operator.send(
      `POST /api/v1/operations/preflight HTTP/1.1\r\nHost: localhost\r\n${bearer}\r\nConnection: close\r\n\r\n`,
    );
    for (let index = 0; index < 40; index++) clients.push(await RawClient.open(server.url));
    await until("they make room", () => clients.filter(({ over }) => !over).length < 4, WAIT);
    // Longer than the timeout for an unread response.
    await sleep(300);
    assert.equal(operator.over, false);
    done();
    await operator.closed;
    assert.match(operator.text, /^HTTP\/1\.1 200 /);
  } finally {
    for (const one of clients) one.close();
    await Promise.all(clients.map(({ closed }) => closed));
    await server.close();
  }
});

Deno.test("a client that never finishes its request does not keep the server from closing", async () => {
  await onServer(async ({ client, server }) => {
    const one = await client();
    await one.send(
      "POST /api/v1/operations/apply HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n" + `${bearer}\r\n\r\n`,
    );
    await sleep(50);
    const startedMs = performance.now();
    await server.close();
    assert.ok(performance.now() - startedMs < 5_000);
    await one.closed;
  });
});

Deno.test("thousands of concurrent requests starve no other work in this process", async () => {
  let inTurn = 0;
  let most = 0;
  let over = false;
  const turn = () => {
    most = Math.max(most, inTurn);
    inTurn = 0;
    if (!over) setImmediate(turn);
  };
  turn();
  const agent = agentOf({ view: () => ({ ...viewOf(), asked: ++inTurn }) });
  const server = await serveStatus({
    features: FEATURES,
    at: AT,
    agent,
    token: TOKEN,
    stateDir: "/nowhere",
    version: "1",
    names: [],
  });
  const clients = await Promise.all(Array.from({ length: 10 }, () => RawClient.open(server.url)));
  try {
    await Promise.all(
      clients.map((one) => one.send("GET /api/v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(500))),
    );
    await until("all are answered", () => clients.every(({ text }) => text.split("HTTP/1.1 200").length === 501), WAIT);
  } finally {
    over = true;
    for (const one of clients) one.close();
    await Promise.all(clients.map(({ closed }) => closed));
    await server.close();
  }
  assert.ok(most <= 2 * clients.length, `${most} requests were answered in one turn`);
});
