/** A test fixture that executes the engine's commands for one group (start, stop, self-fence) on a fake machine. */
import assert from "node:assert/strict";
import type { CloudCalls } from "../../../core/agent/contexts.ts";
import { type GroupOrder, GroupOrders } from "../../../core/agent/groups/group_orders.ts";
import type { GroupOrdersExtras } from "../../../core/agent/groups/local_group.ts";
import type { Event } from "../../../core/cluster/events.ts";
import type { ResourceConfig } from "../../../core/config/config.ts";
import { contextsOn, FakeOs, group, resource } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

interface Bench {
  os: FakeOs;
  orders: GroupOrders;
  cloudCalls: CloudCalls;
  answers: Event[];
  /** The resources that announced a change that clients may notice. */
  changes: string[];
  /** Executes a command as the agent does. */
  order(order: GroupOrder): Promise<void>;
}

/**
 * Runs `work` with a group of these resources. Afterwards, shuts the group's executor down and disarms every dead man's
 * switch.
 */
export async function withOrders(
  resources: ResourceConfig[],
  work: (bench: Bench) => Promise<void>,
  os = new FakeOs(),
  extras: GroupOrdersExtras = {},
  timing = { stopMs: 1_500, pauseMs: 300 },
) {
  const changes: string[] = [];
  const contexts = contextsOn(os, (_group, resource) => {
    changes.push(resource);
    return () => void changes.splice(changes.lastIndexOf(resource), 1);
  });
  const answers: Event[] = [];
  const orders = new GroupOrders(
    group(...resources),
    contexts,
    () => timing,
    (event) => answers.push(event),
    extras,
  );
  const { cloudCalls } = contexts;
  try {
    await work({ os, orders, cloudCalls, answers, changes, order: (order) => orders.execute(order, orders.ticket()) });
  } finally {
    await orders.close();
    await orders.disarm();
    contexts.close();
    await Promise.all(running);
  }
  assert.equal(os.armed, 0, "every switch that was armed is disarmed");
}

export const up = (resource: string, epoch = 1, cause: "start" | "failover" = "start"): GroupOrder => ({
  do: "activate",
  group: "g",
  resource,
  epoch,
  cause,
  attempt: 1,
});
export const down = (resource: string, epoch = 1): GroupOrder => ({
  do: "deactivate",
  group: "g",
  resource,
  epoch,
  cause: "stop",
  attempt: 1,
});
export const selfFencing = (budgetMs: number, epoch = 1): GroupOrder => ({
  do: "emergency-stop",
  group: "g",
  epoch,
  budgetMs,
});

/** Returns resources that record their activations and deactivations. Each has a command for the dead man's switch. */
export function recording(
  calls: string[],
  names: string[],
  more: Partial<ResourceConfig["plugin"]> = {},
): ResourceConfig[] {
  return names.map((name) =>
    resource(name, {
      activate: ({ reason, epoch }) => Promise.resolve(void calls.push(`up ${name} ${reason} ${epoch}`)),
      deactivate: ({ reason }) => Promise.resolve(void calls.push(`down ${name} ${reason}`)),
      guard: () => Promise.resolve([["off", name]]),
      address: name.startsWith("ip"),
      ...more,
    })
  );
}

/** Returns an operation that ignores abort signals and runs for `ms`. */
export const unabortable = (ms: number, then: () => void = () => {}) => () => {
  const work = sleep(ms).then(then).finally(() => running.delete(work));
  running.add(work);
  return work;
};
const running = new Set<Promise<void>>();
