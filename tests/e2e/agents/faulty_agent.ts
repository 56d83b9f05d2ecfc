/** `baton` with an injected bug: it throws an uncaught error as soon as the file named by the first argument exists. */
import { main } from "../../../core/app/main.ts";

const [trigger = "", how = "", ...args] = Deno.args;
const timer = setInterval(() => {
  try {
    Deno.statSync(trigger);
  } catch {
    return;
  }
  clearInterval(timer);
  const fault = new Error("this must not happen");
  if (how === "rejection") void Promise.reject(fault);
  else throw fault;
}, 20);
Deno.exit(await main(args));
