/** Installs the Redis recipe on guests, and waits for its roles. */
import assert from "node:assert/strict";
import type { Guest } from "../../kit/guests/guest.ts";
import { runRecipeCommands } from "../../kit/guests/recipe.ts";
import { ADDRESS, HOME, SLOW_MS } from "../../kit/guests/shared/new_user.ts";

export const CLI = "REDISCLI_AUTH=s3cret timeout 5 redis-cli -e";
export const SERVES = `ip -4 -brief address show vec0 | grep -q ' ${ADDRESS}/' && ${CLI} set x 1`;
export const PID = "systemctl show -p MainPID redis-server";

export async function install(guest: Guest, file: string): Promise<void> {
  await guest.run("printf '%s\\n' 'requirepass s3cret' 'masterauth s3cret' >>/etc/redis/redis.conf");
  await runRecipeCommands(file, "On all servers", guest, HOME);
  await guest.write(`${HOME}/cluster.yaml`, file);
  await guest.run(`cd ${HOME} && /host/baton install --now`, SLOW_MS);
}

/** Waits for a healthy cluster with these roles, and counts the call in Redis. Returns the count. */
export async function settled(active: Guest, standby: Guest): Promise<number> {
  await active.up(SERVES, SLOW_MS);
  const count = Number(await active.run(`${CLI} -h ${ADDRESS} incr count`));
  await standby.up(`${CLI} get count | grep -qx ${count} && baton health`, SLOW_MS);
  assert.match(await standby.run(`${CLI} set x 1 2>&1; true`), /READONLY/);
  return count;
}
