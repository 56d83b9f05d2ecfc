/**
 * The hidden subcommand that stops or kills a systemd service without the agent (`service_command.ts`).
 *
 * @module
 */
import { SERVICE_ACTIONS, serviceCommand } from "./service_command.ts";
import { Systemd } from "./systemd.ts";

/** Returns the exit status. The caller sets the time limit, by killing this process. */
export async function main([word, service]: readonly string[]): Promise<number> {
  const action = SERVICE_ACTIONS.find((one) => one === word);
  if (action === undefined || service === undefined) return 2;
  const command = serviceCommand(action, service);
  const { status, stderr } = await Systemd.withoutAgent().runServiceCommand(command, new AbortController().signal)!;
  await Deno.stderr.write(new TextEncoder().encode(stderr));
  return status;
}
