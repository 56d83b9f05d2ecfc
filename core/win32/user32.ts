import { library } from "./library.ts";

/** Window messages. */
export const user32 = library("user32", {
  SendMessageTimeoutW: {
    parameters: ["usize", "u32", "usize", "buffer", "u32", "u32", "buffer"],
    result: "usize",
    nonblocking: true,
  },
});
