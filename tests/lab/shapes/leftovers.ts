/** Checks the servers of a healthy cluster for anything that does not belong there, or is missing. */
import type { Cluster } from "./cluster.ts";
import { filled } from "./groups.ts";
import type { Sample } from "./record.ts";

/** Returns a message for each finding. The sample says where each group belongs. */
export async function leftoversOf({ guests, groups, backend }: Cluster, { served }: Sample): Promise<string[]> {
  const files = new Set<string>();
  const found = await Promise.all(guests.all.map(async (guest) => {
    const periodic = groups.filter(({ shape }) => shape.isPeriodic).map(({ name }) => name);
    const active = groups.filter(({ name }) => served[name] === guest.name);
    const wanted = active.flatMap((group) =>
      [
        ...group.address ? [`the address ${group.address}`] : [],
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
    const there = (await backend.inventory(guest, active)).filter((line) => !comesAndGoes(line));
    files.add(await guest.run(`cat ${backend.configuration}`));
    return [
      ...there.filter((line) => !wanted.includes(line)).map((line) => `${guest.name} has ${line}`),
      ...wanted.filter((line) => !there.includes(line)).map((line) => `${guest.name} lacks ${line}`),
    ];
  }));
  return [...found.flat(), ...files.size > 1 ? ["the servers have different configurations"] : []];
}
