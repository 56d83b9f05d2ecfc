/**
 * The sabotages show that each rule of the oracle can fail in a real cluster. Each damages a healthy cluster in a way
 * that its plan does not mention.
 *
 * @module
 */
import { OUTSIDE } from "../../kit/guests/network.ts";
import { sleep } from "../../kit/wait.ts";
import type { Cluster } from "./cluster.ts";
import { filled } from "./groups.ts";
import type { Rule } from "./oracle.ts";

export interface Sabotage {
  /** The steps of its plan, which has two servers and the shape `simple`. */
  steps?: string;
  commit(cluster: Cluster): Promise<unknown>;
}

function on(server: string, command: string): Sabotage["commit"] {
  return (cluster) => cluster.server(server).run(filled(cluster.group("simple"), command));
}

const BREAK_STANDBY = on("n2", "touch /var/lib/shape/NAME.broken");

/** The sabotages by the rule that each must violate. */
export const SABOTAGES: Readonly<Record<Rule, Sabotage>> = {
  "overlap": { commit: on("n2", "WORKER --run 1") },
  "agent-crash": { commit: on("n2", "systemctl kill --kill-whom=main --signal=ABRT baton") },
  "leftover": { commit: on("n2", "mkdir /run/NAME.lock") },
  "restart": { commit: on("n1", "systemctl restart NAME") },
  "power": {
    commit: on("n2", "systemd-run -q --on-active=0.1 --timer-property=AccuracySec=1ms systemctl -f reboot"),
  },
  "failover": { steps: "power n1 +0", commit: BREAK_STANDBY },
  "recovery": { commit: on("n2", "systemctl stop baton") },
  "exit-status": { steps: "move simple n2 on n1 +0", commit: on("n1", "ln -s /bin/true /usr/local/sbin/baton") },
  "false-ok": {
    async commit({ guests: { network }, groups }) {
      await network.drop("interconnect", [[OUTSIDE, 1]], groups[0]!.port);
      await sleep(20_000);
    },
  },
  "standby": { commit: BREAK_STANDBY },
};
