/** How a proxy's responses to CONNECT are handled. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { tryTunnel } from "../../../core/aws/tunnel.ts";
import { proxySettings } from "../../../core/aws/proxy_settings.ts";
import { inDirectory } from "../../kit/directory.ts";
import { certificates } from "../plugins/certificates.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/**
 * Opens a tunnel through a proxy that sends `answer`. Returns the result, the request, and whether the client closed
 * the connection.
 */
async function tunnelThrough(answer: string): Promise<{ outcome: string; request: string; closed: boolean }> {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const served = (async () => {
    using connection = await listener.accept();
    const buffer = new Uint8Array(4_096);
    const length = await connection.read(buffer) ?? 0;
    const request = new TextDecoder().decode(buffer.subarray(0, length));
    const bytes = new TextEncoder().encode(answer);
    try {
      for (let sent = 0; sent < bytes.length;) sent += await connection.write(bytes.subarray(sent));
      const late = Promise.withResolvers<boolean>();
      const timer = setTimeout(() => late.resolve(false), 5_000);
      // A read error (the client left data unread) also means that the client has closed the connection.
      const ended = connection.read(buffer).then((read) => read === null, () => true);
      const closed = await Promise.race([ended, late.promise]);
      clearTimeout(timer);
      return { request, closed };
    } catch {
      return { request, closed: true };
    }
  })();
  const { proxy, ...way } = proxySettings({ proxy: `http://127.0.0.1:${listener.addr.port}` }, () => undefined);
  const outcome = await tryTunnel({ ...way, proxy: proxy! }, "ec2.aws.test", 443)
    .then(() => "connected", (error: Error) => error.message.replace(/:\d+ /, ":PORT "));
  return { outcome, ...await served };
}

const OK = "HTTP/1.1 200 Connection established\r\n";
const headOf = (length: number) => `${OK}X: ${"x".repeat(length - OK.length - 3)}`;

Deno.test("a proxy gets a CONNECT request, and the tunnel opens", async () => {
  const { outcome, request, closed } = await tunnelThrough(`${OK}Via: 1.1 proxy\r\n\r\n`);
  assert.equal(outcome, "connected");
  assert.match(request, /^CONNECT ec2\.aws\.test:443 HTTP\/1\.1\r\nHost: ec2\.aws\.test:443\r\n/);
  assert.ok(closed);
});

Deno.test("a proxy's response headers may be long but not endless, and a rejected connection is closed", async (t) => {
  assert.equal((await tunnelThrough(`${headOf(16_000)}\r\n\r\n`)).outcome, "connected");
  const endless = await tunnelThrough(headOf(16_385));
  assert.ok(endless.closed);
  await wording(t, endless.outcome);
});

Deno.test("a tunnel is rejected if the proxy sends data after its response headers", async (t) => {
  const { outcome, closed } = await tunnelThrough(`${OK}\r\nSSH-2.0`);
  assert.ok(closed);
  await wording(t, outcome);
});

Deno.test("an HTTPS proxy is verified with the private CA", () =>
  inDirectory(async (directory) => {
    const { cert, key } = await certificates(directory);
    using listener = Deno.listenTls({ hostname: "127.0.0.1", port: 0, cert, key });
    const served = (async () => {
      using connection = await listener.accept();
      const buffer = new Uint8Array(4_096);
      await connection.read(buffer);
      await connection.write(new TextEncoder().encode(`${OK}\r\n`));
      await connection.read(buffer).catch(() => {});
    })().catch(() => {});
    const named = { proxy: `https://localhost:${listener.addr.port}`, caBundle: join(directory, "ca.pem") };
    const { proxy, ...way } = proxySettings(named, () => undefined);
    assert.ok(await tryTunnel({ ...way, proxy: proxy! }, "ec2.aws.test", 443) >= 0);
    await served;
  }));
