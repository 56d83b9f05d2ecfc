/** Notifications to third-party receivers: aiosmtpd, moto and Alertmanager. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Alert } from "../../../core/features/notify/alert.ts";
import { webhookSender } from "../../../core/features/notify/senders/webhook.ts";
import { createImds } from "../../../core/aws/imds_client.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { batonCommand } from "../../kit/baton.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { alert, notification } from "../../unit/notify/alerts.ts";
import { REGION, startMoto } from "./moto.ts";

const PYTHON = "/usr/bin/python3";
const MAIL_SERVER = fileURLToPath(new URL("./mail_server.py", import.meta.url));

/** Runs `baton notify test` with these receivers. Returns the result of each: `done`, or its text. */
async function sendTests(dir: string, receivers: Record<string, unknown>, env: Record<string, string> = {}) {
  const file = join(dir, "cluster.yaml");
  const groups = { g: { resources: { app: { type: "script", start: ["true"], stop: ["true"] } } } };
  const notify = Object.fromEntries(Object.entries(receivers).map(([name, to]) => [name, { ...to!, timeout: "1m" }]));
  await Deno.writeTextFile(
    file,
    JSON.stringify({ cluster: "shop", servers: { a: { interconnect: "127.0.0.1" } }, groups, notify }),
  );
  const { stdout } = await batonCommand(["notify", "test", "-c", file, "--json"], { env }).output();
  const { results, error } = JSON.parse(new TextDecoder().decode(stdout));
  assert.equal(error, undefined);
  return Object.fromEntries(results.map(({ about, state, text }: never) => [about, state === "done" ? state : text]));
}

/** Starts a program, and collects the lines that it prints. */
function start(program: string, ...args: string[]) {
  const child = new Deno.Command(program, { args, stdin: "null", stdout: "piped", stderr: "null" }).spawn();
  let text = "";
  const reading = child.stdout.pipeThrough(new TextDecoderStream()).pipeTo(
    new WritableStream({ write: (part) => void (text += part) }),
  );
  return {
    lines: () => text.split("\n").slice(0, -1),
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await Promise.all([child.status, reading]);
    },
  };
}

Deno.test({
  name: "notify: mail with each kind of TLS, and none to a server that is not trusted or can't encrypt",
  ignore: lacks("mail", "python3-aiosmtpd", await succeeds(PYTHON, "-c", "import aiosmtpd")),
  fn: () =>
    inDirectory(async (dir) => {
      const [caFile, key] = [join(dir, "tls.crt"), join(dir, "tls.key")];
      const subject = "-subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
      const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 ${subject}`.split(" ");
      assert.ok(await succeeds("openssl", ...request, "-out", caFile, "-keyout", key));
      await Deno.writeTextFile(join(dir, "right"), "sesame\n", { mode: 0o600 });
      await Deno.writeTextFile(join(dir, "wrong"), "hunter2\n", { mode: 0o600 });
      await using starttls = start(PYTHON, MAIL_SERVER, "starttls", caFile, key);
      await using implicit = start(PYTHON, MAIL_SERVER, "implicit", caFile, key);
      await using none = start(PYTHON, MAIL_SERVER, "none", caFile, key);
      const servers = [starttls, implicit, none];
      await until("they listen", () => servers.every((one) => one.lines().length > 0));
      const smtp = (server: typeof none, more: object) => ({
        smtp: { server: `127.0.0.1:${server.lines()[0]}`, from: "baton@example.com", to: ["a@b.c", "d@e.f"], ...more },
      });
      const login = { user: "baton", password: "file:right" };
      const { untrusted, plain, wrong, ...others } = await sendTests(dir, {
        starttls: smtp(starttls, { ...login, caFile }),
        implicit: smtp(implicit, { ...login, caFile, tls: "implicit" }),
        none: smtp(none, { tls: "none" }),
        untrusted: smtp(starttls, login),
        plain: smtp(none, login),
        wrong: smtp(starttls, { ...login, caFile, password: "file:wrong" }),
      });
      assert.deepEqual(others, { starttls: "done", implicit: "done", none: "done" });
      assert.match(untrusted, /\(53 : .*(?:certificate|UNABLE_TO_VERIFY)/i);
      assert.match(plain, /STARTTLS/);
      assert.match(wrong, /535/);
      await until("they have printed", () => servers.every((one) => one.lines().length > 1));
      assert.deepEqual(servers.map((one) => one.lines().length), [2, 2, 2]);
      const mail = JSON.parse(starttls.lines()[1]!);
      assert.deepEqual([mail.to, mail.subject], [
        ["a@b.c", "d@e.f"],
        '[shop] NOTICE: this is a test notification for the receiver "starttls"',
      ]);
      assert.match(mail.text, /Nothing is wrong/);
    }),
});

Deno.test("notify: a topic of SNS, and a webhook whose URL is in Secrets Manager", () =>
  inDirectory(async (dir) => {
    await using moto = await startMoto();
    const got = new Map<string, string>();
    await using hook = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
      got.set(new URL(request.url).pathname, await request.text());
      return new Response();
    });
    const url = `http://127.0.0.1:${hook.addr.port}`;
    const call = async (service: string, body: string | URLSearchParams, headers = {}) => {
      const Authorization = `AWS4-HMAC-SHA256 Credential=a/20260101/${REGION}/${service}/aws4_request, Signature=b`;
      const answer = await fetch(moto.url, { method: "POST", body, headers: { Authorization, ...headers } });
      assert.ok(answer.ok, await answer.text());
    };
    const topic = `arn:aws:sns:${REGION}:123456789012:ops`;
    await call("sns", new URLSearchParams({ Action: "CreateTopic", Name: "ops" }));
    await call(
      "sns",
      new URLSearchParams({ Action: "Subscribe", TopicArn: topic, Protocol: "http", Endpoint: `${url}/sns` }),
    );
    await call("secretsmanager", JSON.stringify({ Name: "hook", SecretString: `${url}/hunter2` }), {
      "X-Amz-Target": "secretsmanager.CreateSecret",
      "Content-Type": "application/x-amz-json-1.1",
    });
    const results = await sendTests(dir, {
      topic: { sns: { topic } },
      hook: { webhook: { url: "aws:hook" } },
      noTopic: { sns: { topic: `${topic}2` } },
      noSecret: { webhook: { url: "aws:hook2" } },
    }, { ...moto.env, AWS_ENDPOINT_URL: moto.url });
    assert.deepEqual([results.topic, results.hook], ["done", "done"]);
    assert.match(results.noTopic, /ops2/);
    assert.match(results.noSecret, /the secret hook2/);
    assert.equal(JSON.parse(got.get("/hunter2")!).alerts[0].kind, "test");
    assert.match(JSON.parse(got.get("/sns")!).Message, /this is a test notification for the receiver \\+"topic\\+"/);
    await sendTests(dir, { plain: { sns: { topic, attributes: true } } }, { ...moto.env, AWS_ENDPOINT_URL: moto.url });
    assert.equal(JSON.parse(JSON.parse(got.get("/sns")!).Message).alerts[0].kind, "test");
  }));

Deno.test({
  name: "notify: an alert stays active in Alertmanager until it is resolved, also after its severity has risen",
  ignore: lacks("Alertmanager", "prometheus-alertmanager", await succeeds("prometheus-alertmanager", "--version")),
  fn: () =>
    inDirectory(async (dir) => {
      await Deno.writeTextFile(join(dir, "config.yml"), "route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n");
      const at = `127.0.0.1:${freePort()}`;
      const options = [`--config.file=${dir}/config.yml`, `--storage.path=${dir}`, `--web.listen-address=${at}`];
      await using _ = start("prometheus-alertmanager", ...options, "--cluster.listen-address=");
      const url = `http://${at}/api/v2/alerts`;
      const standing = async () => {
        const all: { labels: Record<string, string> }[] = await (await fetch(url)).json();
        return all.map(({ labels }) => `${labels.subject} ${labels.severity}`).sort();
      };
      await until("it listens", () => standing().then(() => true, () => false));
      const sender = webhookSender({ kind: "webhook", url, format: "alertmanager" }, { imds: createImds() });
      const send = (...alerts: Alert[]) => sender.send(notification(...alerts), new AbortController().signal);
      const [g, h] = [alert("g"), alert("h")];
      await send({ ...g, severity: "warning" }, h);
      assert.deepEqual(await standing(), ["g warning", "h critical"]);
      await send(g);
      await send({ ...g, status: "resolved" });
      assert.deepEqual(await standing(), ["h critical"]);
    }),
});
