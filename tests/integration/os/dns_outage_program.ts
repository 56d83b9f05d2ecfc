/** Run by `linux_namespace_test.ts` in network and mount namespaces of its own, with the system's real resolver. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { createServer } from "node:net";
import { createImds } from "../../../core/aws/imds_client.ts";
import { S3Objects } from "../../../core/aws/s3_client.ts";
import { connectToAny } from "../../../core/base/connect.ts";
import { openSender } from "../../../core/features/notify/senders/mod.ts";
import { checked, exec } from "../../../core/os/exec.ts";
import { parseOptions } from "../../../core/plugin/option_values.ts";
import { tcpConnect } from "../../../core/plugin/tcp.ts";
import { EtcdClient } from "../../../plugins/etcd/client.ts";
import http from "../../../plugins/http/tie_breaker.ts";
import tcp from "../../../plugins/tcp/tie_breaker.ts";
import { createBench } from "../conformance/bench.ts";
import { alert, notification } from "../../unit/notify/alerts.ts";
import { certificates } from "../plugins/certificates.ts";

const dir = Deno.args[0]!;
const signal = AbortSignal.timeout(60_000);
// An unanswered lookup outlasts the test, so neither a client nor the exit may wait for one.
await Deno.writeTextFile(`${dir}/resolv.conf`, "nameserver 127.0.0.2\noptions timeout:30 attempts:5\n");
await checked(["mount", "--bind", `${dir}/resolv.conf`, "/etc/resolv.conf"], { signal });
await checked(["ip", "link", "set", "lo", "up"], { signal });

let isSilent = false;
const dns = createSocket("udp4").bind(53, "127.0.0.2");
dns.on("message", (query, { port, address }) => {
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const isA = question.readUInt16BE(question.length - 4) === 1;
  const header = Buffer.from([...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, Number(isA), 0, 0, 0, 0]);
  const record = Buffer.from(isA ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1] : []);
  if (!isSilent) dns.send(Buffer.concat([header, question, record]), port, address);
});

const answer = async (request: Request) => {
  await request.text();
  return Response.json({ header: { revision: "1" } }, { headers: { ETag: '"1"' } });
};
const { cert, key } = await certificates(dir, "secure.test");
Deno.serve({ hostname: "127.0.0.1", port: 80, onListen() {} }, answer);
Deno.serve({ hostname: "127.0.0.1", port: 443, cert, key, onListen() {} }, answer);
createServer((socket) => {
  let isData = false;
  socket.on("error", () => {}).write("220 mail\r\n");
  socket.on("data", (part) => {
    if (isData && !String(part).endsWith(".\r\n")) return;
    isData = String(part) === "DATA\r\n";
    socket.write(isData ? "354 go on\r\n" : "250 ok\r\n");
  });
}).listen(25, "127.0.0.1");

const caFile = `${dir}/ca.pem`;
const bench = await createBench();
const instead = { endpoints: {}, credentials: { accessKeyId: "mock", secretAccessKey: "mock" } } as never;
const imds = createImds({ endpoint: "http://127.0.0.1" });
const stores = ["http://s3.test", "https://secure.test"].map((endpoint) =>
  new S3Objects("votes", { region: "us-east-1", endpoint, imds, way: { instead, caBundle: caFile } })
);
const etcd = new EtcdClient({ endpoints: ["https://secure.test"], caFile });
const senders = [
  { kind: "webhook", url: "https://secure.test/", format: "baton", caFile },
  { kind: "smtp", server: { host: "mail.test", port: 25 }, from: "a@b.test", to: ["c@b.test"], tls: "none" },
].map((to) => openSender(to as never, { exec }, { callTimeoutMs: 1_000 }));

async function reachAll(): Promise<void> {
  for (const store of stores) assert.equal((await store.get("g", signal))?.text, '{"header":{"revision":"1"}}');
  assert.equal(await etcd.get("g", signal), null);
  for (
    const [plugin, options] of [
      [tcp, { host: "tcp.test", port: 80, connectTimeout: "20s" }],
      [http, { url: "http://web.test/", requestTimeout: "20s" }],
    ] as const
  ) {
    const { values } = parseOptions(plugin.options, options, { baseDir: dir });
    const { status, message } = await plugin.probe(bench.context(values as never));
    assert.equal(status, "normal", message);
  }
  for (const sender of senders) await sender.send(notification(alert("g")), signal);
}

await reachAll();
isSilent = true;
// Checks have no fallback. These are more lookups than the runtime has threads.
const names = ["tcp.test", ...Array.from({ length: 100 }, (_, n) => `host${n}.test`)];
await Promise.all(names.map((name) => assert.rejects(tcpConnect(name, 80, AbortSignal.timeout(200)), /not respond/)));
await reachAll();
await tcpConnect("localhost", 80, signal);
assert.equal((await connectToAny(["127.0.0.9", "127.0.0.1"], 80, signal)).remoteAddr.hostname, "127.0.0.1");
await bench[Symbol.asyncDispose]();
Deno.exit();
