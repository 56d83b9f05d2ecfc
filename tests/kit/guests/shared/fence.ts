/** The service `db`, which shows whether a paused unit can still act, and the calls that pause it. */
import type { Guests } from "../guests.ts";
import { programs } from "../programs.ts";
import { awaits, does } from "../service_calls.ts";

/** Answers each request, and survives SIGTERM long enough to do so. */
const SERVER = `#!/bin/bash
trap 'read -rt 1 line && echo "$line" >>/host/answers; exit' TERM
exec <>/run/requests
echo >>/run/starts
while read -r line; do echo "$line" >>/host/answers; done
`;

/** Gives the first guest `db`, more units by their names, and the program that makes the calls. */
export async function installFenced(guests: Guests, units: Readonly<Record<string, string>>): Promise<void> {
  const guest = guests.guest(1);
  await programs(guests);
  await guest.writeAll({
    "/opt/server": SERVER,
    "/etc/systemd/system/db.service":
      "[Service]\nExecStart=/opt/server\nRestart=always\nRestartSec=0\nExecReload=/bin/true",
    ...Object.fromEntries(Object.entries(units).map(([name, text]) => [`/etc/systemd/system/${name}`, text])),
  });
  await guest.run("mkfifo /run/requests");
}

/** Returns the call that waits until a pause has moved all processes out of the unit's own cgroup. */
export function isSecured(unit: string): string {
  return awaits(`! grep -q . /sys/fs/cgroup/system.slice/${unit}.service/cgroup.procs`);
}

/** Pauses `db` with a request pending. */
export const PAUSE_DB = does(
  ...["sh : >/run/starts; : >/host/answers", "activate db", awaits("[ -s /run/starts ]")],
  ...["pause db", isSecured("db"), "sh echo commit >/run/requests"],
);
