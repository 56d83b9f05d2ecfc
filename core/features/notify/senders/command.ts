/**
 * Gives a notification to a program: as JSON on its standard input, and as text in variables.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../../base/fault.ts";
import type { Os } from "../../../os/os.ts";
import { subjectOf, textOf } from "../text.ts";
import type { Sender } from "./sender.ts";

/** Windows takes 32,767 characters in a variable. */
const MAX_TEXT = 16_000;

/** Returns the sender. The program has accepted the notification if it ends with status 0. */
export function commandSender(command: readonly [string, ...string[]], os: Pick<Os, "exec">): Sender {
  return {
    prepare: () => Promise.resolve(),
    async send(notification, signal) {
      const env = {
        BATON_CLUSTER: notification.cluster,
        BATON_SERVER: notification.server,
        BATON_SUBJECT: subjectOf(notification),
        BATON_TEXT: textOf(notification).slice(0, MAX_TEXT),
      };
      const { status, stderr } = await os.exec(command, { env, stdin: `${JSON.stringify(notification)}\n`, signal });
      if (status === 0) return;
      const said = stderr.trim().split("\n").at(-1)!.slice(0, 200);
      throw new Fault(FAULT_CODES.notification, `${command[0]} has ended with status ${status}${said && `: ${said}`}`, {
        symptom: "not-delivered",
      });
    },
  };
}
