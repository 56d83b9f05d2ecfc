/**
 * The entry point of the `baton` executable: runs either a hidden helper command or the command line.
 *
 * @module
 */
import process from "node:process";
import { HOST_COMMAND } from "./core/drop_ins/protocol.ts";
import {
  DEACTIVATE_COMMAND,
  RELEASE_COMMAND,
  SERVICE_COMMAND,
  SUPERVISOR_COMMAND,
  SWITCH_COMMAND,
} from "./core/base/own_command.ts";
import { takeExporter } from "./core/base/telemetry.ts";

if (import.meta.main) {
  // The runtime's deprecation warnings are of no use to operators.
  Object.assign(process, { noDeprecation: true });
  takeExporter();
  // Hidden commands, which Baton runs as helper processes, don't need the CLI code, so they don't load it.
  const [first, ...rest] = Deno.args;
  if (first === HOST_COMMAND) Deno.exit(await (await import("./core/drop_ins/main.ts")).main());
  if (first === SWITCH_COMMAND) Deno.exit(await (await import("./core/os/windows/switch_main.ts")).main(rest));
  if (first === SUPERVISOR_COMMAND) Deno.exit(await (await import("./core/os/linux/supervisor_main.ts")).main(rest));
  if (first === SERVICE_COMMAND) Deno.exit(await (await import("./core/os/linux/service_main.ts")).main(rest));
  if (first === RELEASE_COMMAND) Deno.exit(await (await import("./core/os/send_release.ts")).main(rest));
  if (first === DEACTIVATE_COMMAND && rest[0] !== undefined) {
    Deno.exit(await (await import("./core/cli/deactivate_built_in.ts")).main(rest[0]));
  }
  if (first === DEACTIVATE_COMMAND) Deno.exit(await (await import("./core/cli/deactivate_drop_in.ts")).main());
  const { FEATURES } = await import("./core/features/registry.ts");
  const hidden = first?.startsWith("__") && FEATURES.map(({ hidden }) => hidden?.[first]).find(Boolean);
  if (hidden) Deno.exit(await hidden(rest));
  const { main } = await import("./core/app/main.ts");
  Deno.exit(await main(Deno.args));
}
