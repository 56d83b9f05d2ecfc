/** Checks the servers of a healthy cluster for anything that does not belong there, or is missing. */
import type { Cluster } from "./cluster.ts";
import { filled } from "./groups.ts";
import type { Sample } from "./record.ts";
import { CONFIGURATION } from "./steps.ts";

/** Prints one line for each thing that a group or a fence puts on a server. */
const INVENTORY = `ps -eo args | sed -nE 's/^shape (\\S+ \\S+) *$/the process \\1/p
  s/.*[d]eadmans-switch\\W+([a-z0-9-]+).*/the switch of \\1/p'
ip -4 -o address show vec0 | grep -oE '10\\.77\\.0\\.1[0-9]{2}' | sed 's/^/the address /'
find /sys/fs/cgroup -name cgroup.freeze -exec grep -ls 1 {} + | sed 's/^/the frozen cgroup /'
find -L /run/baton-fencing/barred /run/*.lock -maxdepth 1 ! -name barred ! -type l -printf 'the file %p\\n' 2>/dev/null
systemctl list-jobs --no-legend | sed -E 's/^ *[0-9]+/the job/'`;

/** Returns a message for each finding. The sample says where each group belongs. */
export async function leftoversOf({ guests, groups }: Cluster, { served }: Sample): Promise<string[]> {
  const files = new Set<string>();
  const found = await Promise.all(guests.all.map(async (guest) => {
    const periodic = groups.filter(({ shape }) => shape.isPeriodic).map(({ name }) => name);
    const active = groups.filter(({ name }) => served[name] === guest.name);
    const wanted = active.flatMap((group) =>
      [
        `the address ${group.address}`,
        "the switch of NAME",
        ...group.shape.isPeriodic ? [] : ["the process NAME app"],
        ...group.shape.hasWorker ? ["the process NAME worker"] : [],
        ...group.shape.lock ? [`the file ${group.shape.lock}`] : [],
      ].map((text) => filled(group, text))
    );
    // Whether a neighbor should run where it may is for the controls to say.
    const allowed = groups.flatMap((group) =>
      (group.shape.neighbors ?? []).filter(({ isTied }) => !isTied || active.includes(group))
        .map(({ role }) => new RegExp(`^the (process|job) +${group.name}[ -]${role}\\b`))
    );
    const comesAndGoes = (line: string): boolean =>
      allowed.some((pattern) => pattern.test(line)) ||
      active.some(({ name }) => periodic.includes(name) && new RegExp(`^the (process|job) ${name}\\b`).test(line));
    const there = (await guest.run(INVENTORY)).split("\n").filter((line) => line !== "" && !comesAndGoes(line));
    files.add(await guest.run(`cat ${CONFIGURATION}`));
    return [
      ...there.filter((line) => !wanted.includes(line)).map((line) => `${guest.name} has ${line}`),
      ...wanted.filter((line) => !there.includes(line)).map((line) => `${guest.name} lacks ${line}`),
    ];
  }));
  return [...found.flat(), ...files.size > 1 ? ["the servers have different configurations"] : []];
}
