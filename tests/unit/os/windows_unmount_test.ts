/** Tests unmounting on Windows against fake kernel functions, because Wine has no volumes to dismount. */
import assert from "node:assert/strict";
import { unmountVolume, VOLUME_CONTROLS } from "../../../core/os/windows/unmount.ts";
import { fromWide, wide } from "../../../core/win32/library.ts";

const { signal } = new AbortController();

function volume(refused: string[]) {
  const did: string[] = [];
  let isMounted = true;
  const calls = {
    GetVolumeNameForVolumeMountPointW: (root, name) =>
      Number(isMounted && fromWide(root) === "E:\\" && (name.set(wide("\\\\?\\Volume{a}\\")), true)),
    CreateFileW: (name) => (did.push(`open ${fromWide(name)}`), 7n),
    DeviceIoControl(_, code) {
      const name = Object.keys(VOLUME_CONTROLS).find((one) => VOLUME_CONTROLS[one] === code);
      did.push(name);
      return Number(!refused.includes(name));
    },
    DeleteVolumeMountPointW: () => (did.push("delete"), isMounted = false, 1),
    CloseHandle: () => did.push("close"),
  };
  return { did, unmount: () => unmountVolume("E:", signal, calls) };
}

Deno.test("windows unmount: open files do not stop it, and a second one has nothing to do", async () => {
  const { did, unmount } = volume(["FSCTL_LOCK_VOLUME"]);
  await unmount().then(unmount);
  assert.deepEqual(did, ["open \\\\?\\Volume{a}", ...Object.keys(VOLUME_CONTROLS), "delete", "close"]);
});

Deno.test("windows unmount: a volume that stays online keeps its path, so the next try fails too", async () => {
  for (const refused of ["FSCTL_DISMOUNT_VOLUME", "IOCTL_VOLUME_OFFLINE"]) {
    const { did, unmount } = volume([refused]);
    for (let tries = 0; tries < 2; tries++) await assert.rejects(unmount(), /E:\\ can't be/);
    assert.deepEqual([did.includes("delete"), did.at(-1)], [false, "close"]);
  }
});
