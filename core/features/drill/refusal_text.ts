/** Says why no drill may begin. */
import { measured } from "../../base/durations.ts";
import type { DrillHindrance } from "./refusals.ts";
import { clause } from "../../sentences/why.ts";
import { list } from "../../sentences/words.ts";
import { tellProblem } from "../../sentences/problems/tell.ts";

/** Returns the reason as a clause, with what to do about it. */
export function hindranceText(hindrance: DrillHindrance): string {
  switch (hindrance.kind) {
    case "no-group":
      return `there is no group ${hindrance.group}; the groups are ${list(hindrance.groups)}`;
    case "other-drill": {
      const { group, by, leftMs } = hindrance;
      return `no drill while another one lasts: ${by} has begun one of ${group}, which ends within ${measured(leftMs)}`;
    }
    case "problem": {
      const { what, todo } = tellProblem(hindrance.problem);
      const [next] = todo;
      return `no drill while ${what}${next === undefined ? "" : `; first: ${next}`}`;
    }
    case "alone":
      return `no drill: no other server than ${hindrance.carrier} may take ${hindrance.group} now`;
    case "votes": {
      const { carrier, left, needed, total } = hindrance;
      return `no drill: without ${carrier}, ${left.length} of ${total} votes are left, and a failover needs ${needed}`;
    }
    case "by-hand":
      return `no drill: no server would take ${hindrance.group} over by itself (failover: manual)`;
    case "power": {
      const { carrier, by } = hindrance;
      return `this drill ends the machine of ${carrier}, because ${
        by === "fence" ? "the fence stops a silent server" : "its watchdog is not fed any more"
      }; if you want that, add --consent-power`;
    }
    case "no-fence":
      return "cluster.yaml has no fence, so Baton can't stop another server";
    case "no-power":
      return "the servers run with --no-power, so nothing stops a machine";
    case "request":
      return clause(hindrance.why);
  }
}
