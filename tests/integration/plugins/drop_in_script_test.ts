/** Scripts in the `plugins` directory as monitor types. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { changeOf, secretOptions } from "../../../core/config/change.ts";
import { dropInsOf } from "../../../core/features/apply/drop_in_files.ts";
import { scriptFor } from "../../../core/plugin/script_types.ts";
import { inDirectory } from "../../kit/directory.ts";
import { check, checkTemplate, load } from "./drop_in_script.ts";

const unix = (name, work) =>
  Deno.test({ name: `drop-in script: ${name}`, ignore: Deno.build.os === "windows", fn: () => inDirectory(work) });

unix(
  "options arrive as they are written, the status is the verdict, and the first line the message",
  async (directory) => {
    const files = {
      "mine.sh": 'echo "$BATON_SERVER $BATON_OPTION_MOST_LAG $BATON_OPTION_TEXT"; echo more; exit $BATON_OPTION_END',
    };
    const monitor =
      '{ type: mine, most-lag: 1.10, text: "$(id); a b", end: 0, warning: [4], individually: { b: { end: 1 }, c: { end: 4 } } }';
    const config = await load(directory, files, monitor);
    assert.deepEqual(await check(config), ["normal", "a 1.10 $(id); a b"]);
    assert.deepEqual([(await check(config, "b"))[0], (await check(config, "c"))[0]], ["error", "warning"]);
  },
);

unix("the templates work, and a first line names the interpreter", async (directory) => {
  for (const extension of [".sh", ".py"]) await checkTemplate(directory, extension);
  const config = await load(directory, { "bash.sh": "#!/usr/bin/env bash\n[[ 1 ]] && echo bash" }, "{ type: bash }");
  assert.deepEqual(await check(config), ["normal", "bash"]);
});

unix("one that can't be run says nothing about the service", async (directory) => {
  const config = await load(directory, { "mine.sh": "exit 1\r\n", "win.bat": "exit 1" }, "{ type: mine }");
  const path = join(directory, "plugins", "mine.sh");
  const unknown = async (config, expected) => assert.match((await check(config)).join(" "), expected);
  await unknown(config, /^unknown .*Windows \(CRLF\) line endings/);
  await Deno.writeTextFile(path, `touch ${directory}/ran\n`);
  await Deno.chmod(path, 0o666);
  await unknown(config, /^unknown .*chmod/);
  await assert.rejects(Deno.stat(join(directory, "ran")));
  await Deno.remove(path);
  await unknown(config, /^unknown .*can't be read/);
  await unknown(await load(directory, {}, "{ type: win }"), /^unknown .*runs only on Windows/);
});

unix("a misspelled key of Baton is no option, unless the script reads it", async (directory) => {
  const monitor = "{ type: mine, intervals: 5s }";
  await assert.rejects(load(directory, { "mine.sh": "true" }, monitor), /did you mean interval\?/);
  assert.deepEqual(await check(await load(directory, { "mine.sh": "echo $BATON_OPTION_INTERVALS" }, monitor)), [
    "normal",
    "5s",
  ]);
});

unix("modules and built-in types keep their names, and a script is no resource", async (directory) => {
  const module = 'export default { kind: "monitor", description: "A module.", options: {}, check: async () => ({}) };';
  const typeOf = async (files, monitor) => (await load(directory, files, monitor)).monitors[0].plugin.description;
  assert.equal(await typeOf({ "both.js": module, "both.sh": "true" }, "{ type: both }"), "A module.");
  assert.doesNotMatch(
    await typeOf({ "postgresql.sh": "true" }, "{ type: postgresql, host: 127.0.0.1 }"),
    /drop-in plugin script/,
  );
  await assert.rejects(
    load(directory, { "mine.sh": "true" }, "{ type: mine }", "{ type: mine }"),
    /only monitor .*type: exec/,
  );
  await assert.rejects(load(directory, { "mine.py": "" }, "{ type: mine }"), /two files .*\bmine\b/);
});

unix(
  "the scripts for both systems travel, other options restart nothing, and passwords are hidden",
  async (directory) => {
    const files = { "mine.sh": "true", "mine.ps1": "exit 0" };
    const before = await load(directory, files, "{ type: mine, dbPassword: x }");
    assert.deepEqual((await dropInsOf(before)).files, files);
    assert.deepEqual([...secretOptions(before)], ["dbPassword"]);
    assert.equal(changeOf(before, await load(directory, files, "{ type: mine, port: 1 }")).reach, "live");
    assert.deepEqual(["linux", "windows"].map((os) => scriptFor("mine", Object.keys(files), os)), [
      "mine.sh",
      "mine.ps1",
    ]);
  },
);
