/** The entry point of a worker thread of the search. */
import { type Answer, type Order, servant } from "./servant.ts";

const scope = self as unknown as {
  onmessage: (message: MessageEvent<Order>) => void;
  postMessage(answer: Answer): void;
};

const serve = servant();
scope.onmessage = ({ data }) => scope.postMessage(serve(data));
