/**
 * The controls show that each rule of the oracle can fail in a real cluster. Each sabotages a healthy cluster in a way
 * that its plan does not mention.
 *
 * @module
 */
import { OUTSIDE } from "../../guests/network.ts";
import { sleep } from "../../lab/commands.ts";
import type { Cluster } from "./cluster.ts";
import { filled } from "./groups.ts";
import type { Rule } from "./oracle.ts";

export interface Control {
  /** The steps of its plan, which has two servers and the shape `simple`. */
  steps?: string;
  sabotage(cluster: Cluster): Promise<unknown>;
}

function on(server: string, command: string): Control["sabotage"] {
  return (cluster) => cluster.server(server).run(filled(cluster.group("simple"), command));
}

const BREAK_STANDBY = on("n2", "touch /var/lib/shape/NAME.broken");

/** The controls by the rule that each must violate. */
export const CONTROLS: Readonly<Record<Rule, Control>> = {
  "overlap": { sabotage: on("n2", "WORKER --run 1") },
  "agent-crash": { sabotage: on("n2", "systemctl kill --kill-whom=main --signal=ABRT baton") },
  "leftover": { sabotage: on("n2", "mkdir /run/NAME.lock") },
  "restart": { sabotage: on("n1", "systemctl restart NAME") },
  "power": {
    sabotage: on("n2", "systemd-run -q --on-active=0.1 --timer-property=AccuracySec=1ms systemctl -f reboot"),
  },
  "failover": { steps: "power n1 +0", sabotage: BREAK_STANDBY },
  "recovery": { sabotage: on("n2", "systemctl stop baton") },
  "exit-status": { steps: "move simple n2 on n1 +0", sabotage: on("n1", "ln -s /bin/true /usr/local/sbin/baton") },
  "false-ok": {
    async sabotage({ guests: { network }, groups }) {
      await network.drop("interconnect", [[OUTSIDE, 1]], groups[0]!.port);
      await sleep(20_000);
    },
  },
  "standby": { sabotage: BREAK_STANDBY },
};
