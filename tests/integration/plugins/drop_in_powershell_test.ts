import { lacks, succeeds } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";
import { checkTemplate } from "./drop_in_script.ts";

const name = "drop-in script: the template for PowerShell works";
Deno.test(name, { ignore: lacks(name, "PowerShell", await succeeds("pwsh", "-Version")) }, async () => {
  await inDirectory((directory) => checkTemplate(directory, ".ps1"));
});
