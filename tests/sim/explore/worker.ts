/** The entry point of a worker thread of the search. */
import { searchWorker, type WorkerRequest, type WorkerResponse } from "./search_worker.ts";

const scope = self as unknown as {
  onmessage: (message: MessageEvent<WorkerRequest>) => void;
  postMessage(answer: WorkerResponse): void;
};

const serve = searchWorker();
scope.onmessage = ({ data }) => scope.postMessage(serve(data));
