/** Tests the pure parts of the Windows support. `tests/lab/windows` has the rest. */
import assert from "node:assert/strict";
import { revokeReadCommand, untrustedWriter } from "../../../core/base/windows_rights.ts";
import { ipIn, newAddressRow, socketAddress } from "../../../core/os/windows/addresses.ts";
import { uuidIn } from "../../../core/os/windows/mod.ts";
import { commandLine } from "../../../core/win32/command_line.ts";
import { parseRights, type Rights } from "../../../core/win32/security.ts";

const hex = (text: string) => Uint8Array.fromHex(text.replace(/\s/g, ""));

Deno.test("windows: a new address is a permanent host address that is skipped as a source, byte by byte", () => {
  const rest = (prefix: string, detection: string) =>
    `00000000 0000000000000000 07000000 01000000 01000000 ffffffff ffffffff ${prefix} 01 0000 ${detection}000000` +
    "00".repeat(12);
  assert.deepEqual(
    newAddressRow(7, "10.1.0.20", false),
    hex(`0200 0000 0a010014 ${"00".repeat(20)}${rest("20", "04")}`),
  );
  const v6 = `1700 0000 00000000 fd00${"00".repeat(12)}0120 00000000`;
  assert.deepEqual(newAddressRow(7, "fd00::120", true), hex(v6 + rest("80", "01")));
  for (const ip of ["10.0.0.1", "::1", "2001:db8::7:0"]) assert.equal(ipIn(socketAddress(ip)), ip);
});

Deno.test("windows: scripts get their interpreter, and what can't be passed on is refused", () => {
  assert.equal(
    commandLine("C:\\a b\\x.exe", ["", 'a\\"b', "c d\\"]).line,
    String.raw`"C:\a b\x.exe" "" "a\\\"b" "c d\\"`,
  );
  assert.equal(commandLine("C:\\x.CMD", ["stop", "a&b"]).line, 'cmd.exe /d /v:off /s /c "C:\\x.CMD stop "a&b""');
  assert.match(commandLine("C:\\x.ps1", ["a b"]).line, /^powershell.exe .* -File C:\\x.ps1 "a b"$/);
  for (const word of ['"', "%PATH%", "a\nb", "\0"]) assert.throws(() => commandLine("x.bat. ", [word]), RangeError);
  assert.throws(() => commandLine("x.exe", ["x".repeat(32_761)]), /32767 characters/);
});

Deno.test("windows: the UUID is found behind other tables of SMBIOS", () => {
  const [bios, uuid] = ["00 06 0000 0100 4100 0100 00", "ec2a".repeat(8)];
  assert.equal(uuidIn(hex(`${bios} 02 04 0000 0000 01 18 0000 00000000 ${uuid} 0000`)), uuid);
  assert.equal(uuidIn(hex(bios.repeat(4))), "");
});

const [ADMINISTRATORS, USERS, SELF] = ["S-1-5-32-544", "S-1-5-32-545", "S-1-5-21-1-2-3-1000"];

Deno.test("windows: a security descriptor names the owner and those who are allowed something", () => {
  const head = (list: string) =>
    `0100 0480 14000000 00000000 00000000 ${list}000000 0102000000000005 20000000 20020000`;
  const entries =
    "01 00 1400 02000000 0101000000000001 00000000 00 0b 1800 a9001200 0102000000000005 20000000 21020000";
  assert.deepEqual(parseRights(hex(`${head("24")} 0200 3400 0200 0000 ${entries}`)), {
    owner: ADMINISTRATORS,
    allowed: [{ account: USERS, mask: 0x12_00a9, inheritedOnly: true }],
  });
  assert.match(untrustedWriter("x", parseRights(hex(head("00"))), "above", SELF)!.who, /Everyone/);
});

Deno.test("windows: users may add files to a parent directory, but change nothing that the agent reads", () => {
  const rights = (mask: number, inheritedOnly = false, account = USERS): Rights => ({
    owner: ADMINISTRATORS,
    allowed: [{ account, mask, inheritedOnly }],
  });
  const judged = (one: Rights) =>
    [
      untrustedWriter("x", one, "above", SELF),
      untrustedWriter("x", one, "itself", SELF),
      revokeReadCommand("x", one, SELF),
    ].map(Boolean);
  const [read, add, modify] = [0x12_00a9, 0x116, 0x13_01bf];
  assert.deepEqual(judged(rights(read)), [false, false, true]);
  assert.deepEqual(judged(rights(add)), [false, true, false]);
  assert.deepEqual(judged(rights(modify, true)), [false, true, true]);
  assert.deepEqual(judged(rights(modify)), [true, true, true]);
  assert.deepEqual(judged(rights(modify, false, SELF)), [false, false, false]);
  assert.match(untrustedWriter("x", { owner: USERS, allowed: [] }, "above", SELF)!.remedy, /setowner/);
});

Deno.test("windows: a file that the installing account may use is refused for the service", () => {
  const rights: Rights = { owner: ADMINISTRATORS, allowed: [{ account: SELF, mask: 0x1f_01ff, inheritedOnly: false }] };
  const judged = (self: string) =>
    [untrustedWriter("x", rights, "itself", self), revokeReadCommand("x", rights, self)].map(Boolean);
  assert.deepEqual([judged(SELF), judged("S-1-5-18")], [[false, false], [true, true]]);
});
