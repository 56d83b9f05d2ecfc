import assert from "node:assert/strict";
import { join } from "node:path";
import { type Account, adviceFor, exposedByMode, findUnsafePermissions } from "../../../core/base/ownership.ts";
import { inDirectory } from "../../kit/directory.ts";

const SELF: Account = { uid: Deno.uid(), gid: Deno.gid() };
const ROOT: Account = { uid: 0, gid: 0 };

/** The checks report paths without symbolic links. */
function inRealDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  return inDirectory(async (directory) => body(await Deno.realPath(directory)));
}

const FILE = { isDirectory: false, isSymlink: false };
const DIRECTORY = { isDirectory: true, isSymlink: false };
const cases: [string, Parameters<typeof exposedByMode>[1], Account, RegExp | undefined][] = [
  ["root's own", { uid: 0, gid: 0, mode: 0o100644, ...FILE }, ROOT, undefined],
  ["root's, for an account", { uid: 0, gid: 0, mode: 0o100644, ...FILE }, { uid: 1000, gid: 1000 }, undefined],
  ["an account's own, with its own group", { uid: 7, gid: 7, mode: 0o100664, ...FILE }, { uid: 7, gid: 7 }, undefined],
  [
    "another's",
    { uid: 4242, gid: 0, mode: 0o100600, ...FILE },
    ROOT,
    /uid 4242 .*0600.*chown root \/x/,
  ],
  ["another's link", { uid: 4242, gid: 0, mode: 0o120777, ...FILE, isSymlink: true }, ROOT, /chown -h root \/x/],
  ["our link", { uid: 0, gid: 0, mode: 0o120777, ...FILE, isSymlink: true }, ROOT, undefined],
  ["everybody's", { uid: 0, gid: 0, mode: 0o100666, ...FILE }, ROOT, /0666.*world-writable.*chmod go-w \/x/],
  ["a group's", { uid: 0, gid: 50, mode: 0o100664, ...FILE }, ROOT, /writable by group 50.*chmod g-w \/x/],
  ["root's group's", { uid: 0, gid: 0, mode: 0o100664, ...FILE }, ROOT, undefined],
  ["a folder of everybody's", { uid: 0, gid: 0, mode: 0o40777, ...DIRECTORY }, ROOT, /0777.*world-writable/],
  ["a sticky folder of everybody's", { uid: 0, gid: 0, mode: 0o41777, ...DIRECTORY }, ROOT, undefined],
];
for (const [what, info, self, wanted] of cases) {
  Deno.test(`ownership: ${what} is ${wanted === undefined ? "fine" : "refused with a remedy"}`, () => {
    const found = exposedByMode("/x", info, self);
    if (wanted === undefined) assert.equal(found, undefined);
    else assert.match(`${found?.message}; ${found?.remedy}`, wanted);
  });
}

Deno.test("ownership: a file is only as safe as the directories and links on its path", () =>
  inRealDirectory(async (directory) => {
    const file = join(directory, "a", "b", "file");
    await Deno.mkdir(join(directory, "a", "b"), { recursive: true });
    await Deno.writeTextFile(file, "");
    await Deno.symlink(join(directory, "a"), join(directory, "link"));
    const linked = join(directory, "link", "b", "file");
    for (const path of [file, linked]) assert.equal(await findUnsafePermissions(path, SELF), undefined);
    assert.equal(await findUnsafePermissions(join(directory, "none"), SELF), undefined);
    await Deno.chmod(join(directory, "a"), 0o777);
    for (const path of [file, linked]) {
      const found = await findUnsafePermissions(path, SELF);
      assert.equal(found?.remedy, `run \`chmod go-w ${join(directory, "a")}\``);
    }
    await Deno.chmod(join(directory, "a"), 0o755);
    await Deno.chmod(file, 0o666);
    for (const path of [file, linked]) {
      assert.match((await findUnsafePermissions(path, SELF))?.message ?? "", /file is owned by .* 0666/);
    }
  }));

Deno.test("ownership: the check terminates on a cycle of links", () =>
  inRealDirectory(async (directory) => {
    await Deno.symlink(join(directory, "b"), join(directory, "a"));
    await Deno.symlink(join(directory, "a"), join(directory, "b"));
    // Both links were checked, and there is no file.
    assert.equal(await findUnsafePermissions(join(directory, "a"), SELF), undefined);
  }));

Deno.test("ownership: the advice for a file in a user's home is to move it, not to change the owner of the home", () => {
  const info = { uid: 4242, gid: 4242, mode: 0o40755, isDirectory: true, isSymlink: false };
  assert.match(adviceFor(exposedByMode("/home/admin", info, ROOT)!), /move .*home directory.* \/etc\/baton/);
  assert.match(adviceFor(exposedByMode("/srv/baton", info, ROOT)!), /run `chown root \/srv\/baton`/);
});
