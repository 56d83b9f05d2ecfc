/** The helper programs of a mirror disk, as `cmd` starts them. Wine has no WinDRBD, so the test simulates it. */
import assert from "node:assert/strict";
import { ResumeRequests } from "../../../../core/features/mirror/resume_requests.ts";
import { ownCommand, WINDRBD_COMMAND } from "../../../../core/base/own_command.ts";
import { handlerBatch, handlerIn, removalBatch } from "../../../../plugins/mirror-disk/windows/batch.ts";
import { until } from "../../../kit/wait.ts";
import { IS_WINE, os, signal, test } from "./on_windows.ts";

const env = IS_WINE ? { DENO_DIR: Deno.env.get("DENO_DIR")! } : {};

test("the handler resumes writes only if the agent allows it", async (directory) => {
  const line = `${handlerIn(directory).replaceAll("\\\\", "\\")} fence-peer 60`;
  const ask = async () => (await os.exec(["cmd", "/c", line], { env, signal })).status;
  // "Access denied" is 5, which DRBD would take for a yes.
  await Deno.writeTextFile(`${directory}\\handler.cmd`, handlerBatch([Deno.execPath(), "eval", "Deno.exit(5)"]));
  assert.equal(await ask(), 1);
  await Deno.writeTextFile(`${directory}\\handler.cmd`, handlerBatch(ownCommand([WINDRBD_COMMAND, directory])));
  const questions = new ResumeRequests(directory);
  await questions.open();
  const asking = ask();
  await until("a question is pending", async () => (await questions.pending()).length === 1);
  await questions.allow(await questions.pending(), 60_000, signal);
  assert.equal(await asking, 4);
  await Deno.writeTextFile(`${directory}\\agent`, "999996");
  assert.equal(await ask(), 1);
});

test("the removal script deletes itself only when it has succeeded", async (directory) => {
  const file = `${directory}\\remove.cmd`;
  for (const [command, status] of [[["tool", "suspend", "nobody"], 1], [["tool", "nothing"], 0]] as const) {
    await Deno.writeTextFile(file, removalBatch(command));
    assert.equal((await os.exec([file], { signal })).status, status);
    assert.equal([...Deno.readDirSync(directory)].length, status);
  }
});
