/**
 * Sends GET requests to this machine's loopback, ignoring proxies in the environment of the demo.
 *
 * @module
 */
import { Agent, request } from "node:http";

/** The status code and the body of a response. */
export interface Reply {
  status: number;
  text: string;
}

/** Returns the JSON body of a 200 response. Rejects for any other response, and after `ms` milliseconds. */
export async function askDirectly(url: string, ms: number): Promise<unknown> {
  const { status, text } = await getDirectly(url, ms);
  if (status !== 200) throw new Error(`${url} responded with ${status}`);
  return JSON.parse(text);
}

/** Returns the response, over a connection that ends with it. Rejects after `ms` milliseconds. */
export function getDirectly(url: string, ms: number): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const withoutProxies = { keepAlive: false, proxyEnv: {} };
    const question = request(url, { agent: new Agent(withoutProxies), signal: AbortSignal.timeout(ms) }, (answer) => {
      let text = "";
      answer.setEncoding("utf8");
      answer.on("error", reject);
      answer.on("data", (part: string) => text += part);
      answer.on("end", () => resolve({ status: answer.statusCode!, text }));
      answer.on("close", () => reject(new Error(`${url}: the response was cut short`)));
    });
    question.on("error", reject);
    question.end();
  });
}
