import assert from "node:assert/strict";
import { parseProcState, readState } from "../../../../plugins/mirror-disk/commands.ts";
import { FakeMirrorServer } from "./fake_server.ts";

const device = (line: string) => `${line}\n    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:12\n`;

Deno.test("drbd: only steady states are read from /proc", () => {
  const text = [
    " 0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----",
    " 1: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----",
    " 2: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r--u--",
    " 3: cs:Unconfigured",
    "10: cs:StandAlone ro:Primary/Unknown ds:UpToDate/Outdated   r-----",
  ].map(device).join("");
  for (const minor of [0, 1, 2, 3, 4]) assert.equal(parseProcState(text, minor), undefined);
  const peer = { connection: "StandAlone", role: "Unknown", disk: "Outdated", replication: "Off", paused: false };
  assert.deepEqual(parseProcState(text, 10), {
    role: "Primary",
    suspended: [],
    disk: "UpToDate",
    minor: 10,
    peer: { ...peer, differingKiB: 12 },
  });
});

Deno.test("drbd: once its device is known, a mirror in a steady state is read without running a program", async () => {
  const server = new FakeMirrorServer();
  server.files.set("/sys/block/drbd0/size", "262064\n");
  const asked = await readState(server.context());
  const without = { ...server.context(), exec: () => Promise.reject(new Error("a program")) };
  server.setState({ role: "Primary" });
  assert.deepEqual(await readState(without), { ...asked, role: "Primary" });
  server.setState({ connection: "NetworkFailure" });
  await assert.rejects(readState(without), /a program/);
});
