/**
 * Run by `direct_request_test.ts` with proxy variables set. Requests the URL in its argument with each of Baton's HTTP
 * clients, and prints the results.
 */
import { requestImds } from "../../../core/aws/imds_client.ts";
import { directFetch } from "../../../core/base/direct_request.ts";
import { requestAgent } from "../../../core/cli/agent_client.ts";
import { requestHttp } from "../../../core/plugin/http.ts";
import { postJson } from "../../../plugins/etcd/request.ts";
import { sendProbe } from "../../../plugins/http/probe.ts";
import { askDirectly } from "../../../sandbox/demo/ask_directly.ts";

const [url = "", secure = ""] = Deno.args;
const signal = AbortSignal.timeout(20_000);
const clients: Record<string, () => Promise<unknown>> = {
  agent: async () => (await requestAgent(url, { method: "POST", body: "x", timeoutMs: 5_000 })).text,
  plugin: async () => (await requestHttp(url, {}, signal)).text,
  tieBreaker: async () => (await sendProbe({ url, method: "GET", contains: "yes" }, signal)).found,
  etcd: async () => (await postJson({ url, body: {}, tls: {} }, 5_000, signal)).text,
  metadata: () => requestImds(url, "/", { method: "GET", headers: {}, signal }),
  channel: async () => {
    const at = { host: "127.0.0.1", port: Number(new URL(url).port) };
    return new TextDecoder().decode((await directFetch(at, "/", { from: at.host, maxBytes: 9, signal })).bytes);
  },
  demo: () => askDirectly(url, 5_000),
  // The server has no TLS. Only where the connection goes matters.
  securely: () => requestHttp(secure, {}, signal),
};
for (const [name, ask] of Object.entries(clients)) {
  const result = await ask().catch((error: Error) => `failed: ${error.message}`);
  console.log(`${name} ${String(result)}`);
}
