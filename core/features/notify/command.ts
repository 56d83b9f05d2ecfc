/**
 * `baton notify test`: sends a notification to the receivers.
 *
 * @module
 */
import { faultText } from "../../agent/fault_text.ts";
import { bounded } from "../../base/deadline.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { ReceiverConfig } from "../../config/receiver.ts";
import { notificationOf } from "./alert.ts";
import { openSender } from "./senders/mod.ts";
import { createOs } from "../../os/mod.ts";
import { type Command, UsageError, WorkError } from "../../cli/command.ts";
import { configPath, openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, readOptions } from "../../cli/options.ts";
import { printResult, type Result } from "../../cli/result.ts";
import { trustFile } from "../../cli/trust.ts";
import { folded } from "../../base/style.ts";

/** `baton notify`. */
export const notify: Command = {
  help: `baton notify test [RECEIVER] [-c FILE] [--json]

Sends a test notification to RECEIVER, or to every receiver under \`notify\` in
cluster.yaml, ignoring their \`severity\` and \`kinds\` filters. No agent is
required. Run it on each server as the agent's user, because secrets and network
access can differ between servers.

${CONFIG_HELP}
${JSON_HELP}

Exit status: 0 all receivers accepted the test, 1 any failed, 2 usage error.`,
  options: { string: ["config"], args: ["test", "RECEIVER?"] },

  async run(argv) {
    const options = readOptions("notify", argv, notify.options);
    const [task, name] = options.args;
    if (task !== "test") throw new UsageError(`unknown command baton notify ${task}; use baton notify test`);
    const path = await configPath(options.string("config"));
    // The configuration names programs that this command runs, so check its permissions.
    await trustFile(path);
    const config = await openConfig(path);
    if (config.notify.length === 0) {
      throw new WorkError(
        `${path} has no notification receiver; add one under the key notify`,
        FAULT_CODES.notification,
      );
    }
    const receivers = config.notify.filter((one) => name === undefined || one.name === name);
    if (receivers.length === 0) {
      throw new UsageError(
        `there is no notification receiver named "${name}"; the configured receivers are: ` +
          `${config.notify.map((one) => one.name).join(", ")}`,
      );
    }
    const results = await Promise.all(receivers.map((receiver) => sendTest(receiver, config)));
    printResult(options, { results }, () => results.map(({ text }) => folded(text, 2)).join("\n"));
    return results.every(({ state }) => state === "done") ? 0 : 1;
  },
};

async function sendTest(receiver: ReceiverConfig, { cluster, aws }: ClusterConfig): Promise<Result> {
  const os = await createOs();
  const { name: about, to, timeoutMs } = receiver;
  const server = os.hostname();
  const since = new Date().toISOString();
  const notification = notificationOf(receiver, { cluster, server }, [{
    key: `test/${server}/${since}`,
    status: "event",
    kind: "test",
    severity: "notice",
    subject: { kind: "cluster", name: cluster },
    what: `this is a test notification for the receiver "${about}"`,
    why: "An operator ran baton notify test. Nothing is wrong.",
    todo: [],
    since,
  }]);
  try {
    const sender = openSender(to, os, aws);
    await sender.prepare();
    await bounded(new AbortController().signal, timeoutMs, (signal) => sender.send(notification, signal));
    return { about, state: "done", text: `The receiver "${about}" accepted the test notification.` };
  } catch (thrown) {
    return {
      about,
      state: "failed",
      text: `The test notification was not delivered to the receiver "${about}". ${faultText(thrown)}`,
    };
  }
}
