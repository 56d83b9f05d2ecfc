import { lacks, succeeds } from "../../needs.ts";
import { inFolder } from "../../unit/agent/helpers.ts";
import { checkTemplate } from "./drop_in_script.ts";

const name = "drop-in script: the template for PowerShell works";
Deno.test(name, { ignore: lacks(name, "PowerShell", await succeeds("pwsh", "-Version")) }, async () => {
  await inFolder((directory) => checkTemplate(directory, ".ps1"));
});
