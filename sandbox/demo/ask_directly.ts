/**
 * Sends GET requests to this machine's loopback, ignoring proxies in the environment of the demo.
 *
 * @module
 */
import { Agent, request } from "node:http";

/** Returns the JSON body of a 200 response. Rejects for any other response, and after `ms` milliseconds. */
export function askDirectly(url: string, ms: number): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const withoutProxies = { keepAlive: false, proxyEnv: {} };
    const question = request(url, { agent: new Agent(withoutProxies), signal: AbortSignal.timeout(ms) }, (answer) => {
      let text = "";
      answer.setEncoding("utf8");
      answer.on("error", reject);
      answer.on("data", (part: string) => text += part);
      answer.on("end", () => {
        try {
          if (answer.statusCode !== 200) throw new Error(`${url} responded with ${answer.statusCode}`);
          resolve(JSON.parse(text));
        } catch (thrown) {
          reject(thrown);
        }
      });
      answer.on("close", () => reject(new Error(`${url}: the response was cut short`)));
    });
    question.on("error", reject);
    question.end();
  });
}
