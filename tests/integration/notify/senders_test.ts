/** Webhooks and commands. tests/interop/independent has mail, SNS, Secrets Manager and Alertmanager. */
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { join } from "node:path";
import type { Destination } from "../../../core/config/receiver.ts";
import { openSender } from "../../../core/features/notify/senders/mod.ts";
import { exec } from "../../../core/os/exec.ts";
import { inDirectory } from "../../kit/directory.ts";
import { alert, notification } from "../../unit/notify/alerts.ts";
import { untilClosed } from "../../kit/until_closed.ts";
import { masked } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const SENT = notification(alert("g"));
const { signal } = new AbortController();
const send = (to: Destination) => openSender(to, { exec }, { callTimeoutMs: 1_000 }).send(SENT, signal);

async function secret(dir: string, name: string, text: string): Promise<{ file: string }> {
  await Deno.writeTextFile(join(dir, name), `${text}\n`, { mode: 0o600 });
  return { file: join(dir, name) };
}

function serve(answer: (request: Request) => Response | Promise<Response>) {
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, answer);
  return Object.assign(server, { url: `http://127.0.0.1:${server.addr.port}` });
}

Deno.test("webhook: the receiver gets the JSON with a token, and can check the signature", () =>
  inDirectory(async (dir) => {
    let got: { headers: Headers; body: string } | undefined;
    await using server = serve(async (request) => {
      got = { headers: new Headers(request.headers), body: await request.text() };
      return new Response("thanks", { status: 202 });
    });
    const [signingKey, token] = [await secret(dir, "key", "sesame"), await secret(dir, "token", "abc")];
    await send({ kind: "webhook", url: server.url, format: "baton", signingKey, token });
    const { headers, body } = got!;
    assert.deepEqual([JSON.parse(body), headers.get("Authorization")], [SENT, "Bearer abc"]);
    const signed = `${SENT.id}.${headers.get("webhook-timestamp")}.${body}`;
    assert.equal(
      headers.get("webhook-signature"),
      `v1,${createHmac("sha256", "sesame").update(signed).digest("base64")}`,
    );
  }));

Deno.test("webhook: no error shows a secret, no redirect is followed, and a secret file that others can read is refused", (t) =>
  inDirectory(async (dir) => {
    let requests = 0;
    const server = serve((request) => {
      requests++;
      return new Response(request.url, { status: 307, headers: { Location: "/elsewhere" } });
    });
    const url = await secret(dir, "url", `${server.url}/hunter2?key=hunter2`);
    const failure = () => send({ kind: "webhook", url, format: "slack" }).then(() => "", (error) => error.message);
    assert.deepEqual([await failure(), requests], [`${server.url} responded with 307 Temporary Redirect`, 1]);
    await server.shutdown();
    await untilClosed(server.addr.port);
    assert.match(await failure(), /^http:\S+ can't be reached: .*refused/i);
    assert.doesNotMatch(await failure(), /hunter2/);
    await Deno.chmod(url.file, 0o644);
    await wording(t, masked(await failure()));
  }));

Deno.test("webhook and mail: a missing caFile is named, with a remedy", async () => {
  const caFile = "/no/such.pem";
  const fault = { code: 53, message: /caFile \/no\/such\.pem .*not exist/, remedy: /CA file/ };
  await assert.rejects(send({ kind: "webhook", url: "https://127.0.0.1:1/", format: "baton", caFile }), fault);
  const server = { host: "127.0.0.1", port: 1 };
  await assert.rejects(send({ kind: "smtp", server, from: "a@b", to: ["c@d"], tls: "starttls", caFile }), fault);
});

Deno.test("command: it gets JSON and text, and its last output explains a failure", () =>
  inDirectory(async (dir) => {
    await send({ kind: "command", command: ["sh", "-c", 'cat >"$0/json"; echo "$BATON_SUBJECT" >"$0/line"', dir] });
    assert.deepEqual(JSON.parse(await Deno.readTextFile(join(dir, "json"))), SENT);
    assert.equal(await Deno.readTextFile(join(dir, "line")), "[shop] CRITICAL: g is down\n");
    const fails = send({ kind: "command", command: ["sh", "-c", "echo no credit >&2; exit 3"] });
    await assert.rejects(fails, /sh exited with status 3: no credit/);
  }));

Deno.test("mail: a missing password file is named, instead of a failed login", () =>
  inDirectory(async (dir) => {
    await using listener = serve(() => new Response());
    const server = { host: "127.0.0.1", port: listener.addr.port };
    const login = { user: "baton", password: { file: join(dir, "password") } };
    await assert.rejects(send({ kind: "smtp", server, from: "a@b", to: ["c@d"], tls: "none", login }), {
      message: `the secret file ${login.password.file} does not exist`,
    });
  }));
