/** The agent as a drill asks it. Each request throws a `WorkError` when it is refused. */
import type { AgentClient } from "../../cli/agent_client.ts";
import { askHistory } from "../history/client.ts";
import type { JoinedHistory, JoinedQuery } from "../history/joined_history.ts";
import type { DrillBegun, DrillRequest } from "./drills.ts";
export interface DrillClient extends Pick<AgentClient, "status" | "operate" | "waiting"> {
  drill(asked: Omit<DrillRequest, "by">): Promise<DrillBegun>;
  history(query: JoinedQuery): Promise<JoinedHistory>;
}

/** Returns that for an agent. */
export function drillClient(client: AgentClient): DrillClient {
  return {
    waiting: client.waiting,
    status: () => client.status(),
    operate: (operation, asked) => client.operate(operation, asked),
    drill: (asked) => client.post("drill", asked) as Promise<DrillBegun>,
    history: (query) => askHistory(client, query),
  };
}
