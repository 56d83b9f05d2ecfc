/** The name server of the guests. The witness has a name, as S3 has, so that an outage of DNS can matter. */
import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { addressOf, OUTSIDE } from "../../kit/guests/network.ts";

export const WITNESS_NAME = "witness.test";
export const DNS_PORT = 53;

/** Starts it in the namespace of the lab. Only the witness has a record. */
export async function startDns(): Promise<Disposable> {
  const address = addressOf(OUTSIDE);
  const labels = WITNESS_NAME.split(".").map((label) => String.fromCharCode(label.length) + label).join("");
  // A pointer to the name in the question, type A, class IN, a TTL of 5 s, and four bytes.
  const record = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, ...address.split(".").map(Number)]);
  const socket = createSocket("udp4", (request, from) => {
    const question = request.subarray(12, request.indexOf(0, 12) + 5);
    const answers = question.toString("latin1") === `${labels}\0\0\x01\0\x01` ? [record] : [];
    const header = Buffer.from([...request.subarray(0, 2), 0x81, 0x80, 0, 1, 0, answers.length, 0, 0, 0, 0]);
    // Sending fails while the guest is cut off.
    socket.send(Buffer.concat([header, question, ...answers]), from.port, from.address, () => {});
  });
  await once(socket.bind(DNS_PORT, address), "listening");
  return { [Symbol.dispose]: () => void socket.close() };
}
