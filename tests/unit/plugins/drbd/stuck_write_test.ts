import assert from "node:assert/strict";
import { stuckMs } from "../../../../plugins/mirror-disk/stuck_writes.ts";
import monitor from "../../../../plugins/mirror-disk/monitor.ts";
import { FakeMirrorServer } from "./fake_server.ts";

/**
 * The output of a real DRBD that had lost track of a flush. To reproduce it, call `fsync` on the device in a loop, and
 * repeat `drbdsetup suspend-io` and `resume-io`. It is a race, which some runs miss for minutes.
 */
const STUCK = ` 0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated C r-----
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:1 ep:1 wo:f oos:0
`;
const busy = (writtenKiB: number) => STUCK.replace("dw:0", `dw:${writtenKiB}`).replace("lo:0", "lo:1");

Deno.test("drbd: a write is stuck if it is pending and no I/O is in progress for it", () => {
  const cases: [string, string[], number][] = [
    ["nothing is done", [STUCK, STUCK, STUCK], 2_000],
    ["others go on", [STUCK, STUCK.replace("dw:0", "dw:4"), STUCK.replace("dw:0", "dw:8")], 2_000],
    ["a new connection waits for it", [STUCK, busy(0), busy(0)], 2_000],
    ["a busy disk", [busy(4), busy(8), busy(12)], 0],
    ["it has ended in between", [STUCK, STUCK.replace("ap:1", "ap:0"), STUCK], 0],
    ["writes are held back", [STUCK, STUCK, STUCK.replace("r-----", "s-----")], 0],
    ["another device", [STUCK, STUCK, STUCK.replace(" 0:", "10:")], 0],
  ];
  for (const [name, texts, expected] of cases) {
    const memory = new Map();
    assert.equal(texts.map((text, at) => stuckMs(memory, 0, text, 1_000 * at)).at(-1), expected, name);
  }
  const memory = new Map();
  assert.deepEqual([0, 31_000].map((nowMs) => stuckMs(memory, 0, STUCK, nowMs)), [0, 0], "nobody has looked");
});

Deno.test("mirror monitor: a write that is stuck for a minute is an error", async () => {
  const server = new FakeMirrorServer();
  server.setState({ role: "Primary" });
  const fake = server.context();
  const read = (path: string) =>
    path === "/proc/drbd" ? Promise.resolve(`version: 8.4.11\n${STUCK}`) : fake.files.read(path);
  const context = { ...fake, files: { ...fake.files, read }, options: { mirror: "md" } };
  for (const agoMs of [61_000, 41_000, 21_000]) stuckMs(context.memory, 0, STUCK, performance.now() - agoMs);
  const { status, symptom, message } = await monitor.check(context);
  assert.deepEqual([status, symptom], ["error", "write-stuck"]);
  assert.match(message, /reboot this server/);
});
