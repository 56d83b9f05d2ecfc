import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { exec } from "../../../core/os/exec.ts";
import { syntaxErrorOf } from "../../../plugins/script/syntax.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("script syntax: the interpreter's parser decides, and the script does not run", () =>
  inDirectory(async (dir) => {
    const errorOf = async (interpreter, text) => {
      await Deno.writeTextFile(join(dir, "script"), text);
      return await syntaxErrorOf(
        interpreter,
        join(dir, "script"),
        (command) => exec(command, { signal: AbortSignal.timeout(60_000) }),
      );
    };
    assert.equal(await errorOf(["sh"], `touch ${dir}/ran; exit 1\n`), undefined);
    assert.equal(existsSync(join(dir, "ran")), false);
    assert.match(await errorOf(["sh"], "if true; then\n"), /script.*yntax error/);
    assert.equal(await errorOf(["/usr/bin/env", "bash"], "shopt -s extglob\nls !(a)\n"), undefined);
    assert.match(await errorOf(["/usr/bin/env", "bash"], "echo 'open\n"), /script: line \d/);
    assert.equal(await errorOf([join(dir, "missing/sh")], "if\n"), undefined);
    for (const end of [`"exec" "python3" "$0" "$@"`, `':' //; exec node "\${0}"`, "tail -n +3 $0 | python3\nexit"]) {
      assert.equal(await errorOf(["sh"], `${end}\nprint("fine")\n`), undefined, end);
      assert.match(await errorOf(["sh"], `if true; then\n${end}\n`), /yntax error/, end);
    }
    assert.equal(await errorOf(["perl"], "if\n"), undefined);
  }));
