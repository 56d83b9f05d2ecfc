/** The entry point of a simulator worker: runs each requested batch, and responds with its statistics. */
import { type BatchRequest, runBatch } from "./batch.ts";

const scope = self as unknown as {
  onmessage: (message: MessageEvent<BatchRequest>) => void;
  postMessage(answer: unknown): void;
};

scope.onmessage = async ({ data }) => scope.postMessage(await runBatch(data));
