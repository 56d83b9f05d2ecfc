import assert from "node:assert/strict";
import { join } from "node:path";
import type { JournalLine } from "../../../core/agent/journal.ts";
import { entryOf, entrySink } from "../../../core/cli/journald_log.ts";
import { OutputQueue } from "../../../core/cli/output_queue.ts";
import { logsToJournald, openJournald } from "../../../core/os/linux/journald.ts";
import { inDirectory } from "../../kit/directory.ts";

const ignore = Deno.build.os !== "linux";

Deno.test("journald: an inherited variable alone does not send the log there", { ignore }, async () => {
  const { dev, ino } = await Deno.stat("/proc/self/fd/2");
  assert.deepEqual([await logsToJournald("0:0"), await logsToJournald(`${dev}:${ino}`)], [false, true]);
});

Deno.test(
  "journald: a text can't forge a field, and without the journal no line is lost",
  { ignore },
  () =>
    inDirectory(async (directory) => {
      const path = join(directory, "socket");
      using send = openJournald(path);
      const otherwise: string[] = [];
      const outlet = new OutputQueue(entrySink(send, (text) => otherwise.push(text)));
      const line = { code: "won", group: "g", epoch: 2 } as JournalLine;
      const log = () => outlet.put(JSON.stringify(entryOf({ level: "error", text: "a\nPRIORITY=7", line })));
      log();
      await outlet.written();
      assert.deepEqual(otherwise, ["<3>a\nPRIORITY=7"]);
      const journal = Deno.listenDatagram({ transport: "unixpacket", path });
      log();
      const [bytes] = await journal.receive().finally(() => journal.close());
      const field = (name: string, value: string) =>
        `${name}\n${String.fromCharCode(value.length).padEnd(8, "\0")}${value}\n`;
      const fields = { MESSAGE: "a\nPRIORITY=7", PRIORITY: "3", SYSLOG_IDENTIFIER: "baton" };
      const own = { BATON_CODE: "won", BATON_GROUP: "g", BATON_EPOCH: "2" };
      assert.equal(
        new TextDecoder().decode(bytes),
        Object.entries({ ...fields, ...own }).map((pair) => field(...pair)).join(""),
      );
      await outlet.written();
    }),
);
