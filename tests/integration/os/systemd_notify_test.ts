import assert from "node:assert/strict";
import { joinSystemd } from "../../../core/os/linux/systemd.ts";

Deno.test("systemd is notified that the agent is ready, and gets regular keep-alives", {
  ignore: Deno.build.os !== "linux",
}, async () => {
  assert.equal(joinSystemd({}), undefined);
  const name = crypto.randomUUID();
  const systemd = Deno.listenDatagram({ transport: "unixpacket", path: `\0${name}` });
  const manager = joinSystemd({ NOTIFY_SOCKET: `@${name}`, WATCHDOG_USEC: "200000" })!;
  try {
    manager.ready();
    for (const text of ["READY=1", "WATCHDOG=1", "WATCHDOG=1"]) {
      assert.equal(new TextDecoder().decode((await systemd.receive())[0]), text);
    }
  } finally {
    await manager.ended(0);
    systemd.close();
  }
});
