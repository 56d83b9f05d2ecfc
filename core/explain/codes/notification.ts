/**
 * The entry of `baton explain` for undelivered notifications.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 53, specific to Baton. */
export const NOTIFICATION: CodeEntry = {
  code: 53,
  title: "a notification could not be delivered",
  meaning: "The receiver rejected the notification or is unreachable, or a secret for the receiver can't be read. " +
    "Groups are not affected. The agent keeps retrying as long as the problem lasts, and so do the other servers.",
  from: ["agent"],
  causes: [
    {
      what: "A secret file or `caFile` is missing on this server, or other users can read the secret file.",
      symptoms: ["file-unusable"],
      check: "`baton notify test` shows the file's path",
      remedy: "copy the file to every server, with mode 600",
    },
    {
      what: "The notification receiver rejects the URL, the token or the password.",
      symptoms: ["url-invalid", "not-delivered"],
      check: "`baton notify test` shows the receiver's response",
      remedy: "correct the secret; the agent rereads it for each attempt",
    },
    {
      what: "This server can't reach the notification receiver, or does not trust its certificate.",
      symptoms: ["not-delivered"],
      check: "`baton notify test` shows the error",
      remedy:
        "add a route to the receiver, set HTTPS_PROXY in the agent's environment, or specify the CA with `caFile`",
    },
  ],
  commands: ["baton notify test"],
  guide: [],
};
