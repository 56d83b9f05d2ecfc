/**
 * Adds a readable text to each reason in a server's view of the cluster. The texts are for people who use `curl`, and
 * for clients of another version, which may not know all of the agent's reasons.
 *
 * @module
 */
import type { Condition, Requester, Why } from "../cluster/reasons/why.ts";
import type { DrainView, GroupView, ServerView, View } from "../cluster/view.ts";
import { clause, conditionText, reasonText, requesterText } from "./why.ts";

/** A reason with its text. */
export type WithText<Reason> = Reason & { text: string };

/**
 * A group as this server sees it.
 *
 * @api Group
 */
export interface DescribedGroup extends GroupView {
  why: WithText<Why>;
  waiting: WithText<Why> | null;
  /** The requested state of the group. */
  intent: Omit<GroupView["intent"], "by"> & {
    /** Who requested this state. */
    by: string;
    /**
     * The cause of the request as structured data, if no operator made it.
     *
     * @opaque
     */
    because?: Exclude<Requester, string>;
  };
  servers: (Omit<GroupView["servers"][number], "why"> & { why: WithText<Condition> | null })[];
}

/**
 * A server, as the responding server sees it.
 *
 * @api Server
 */
export interface DescribedServer extends ServerView {
  drained?: DescribedDrain;
}

/**
 * A drain: the server moves its groups to other servers and accepts none.
 *
 * @api Drain
 */
export interface DescribedDrain extends DrainView {
  left: {
    /** A group that has not finished moving off the server. */
    group: string;
    why: WithText<Why> | null;
  }[];
}

/**
 * The cluster as this server sees it.
 *
 * @api View
 */
export interface DescribedView extends View {
  servers: DescribedServer[];
  /** The servers that are fenced, or must be. Null if no fence is configured. */
  fence: {
    /** True if every failover waits for fencing. */
    required: boolean;
    targets: (NonNullable<View["fence"]>["targets"][number] & {
      /** The result of the latest fencing attempt. */
      message: string;
    })[];
  } | null;
  disk: Omit<View["disk"], "slow"> & { slow: WithText<Condition> | null };
  groups: DescribedGroup[];
}

/** Adds the texts to a view. */
export function describeView(view: View): DescribedView {
  const { fence, disk, servers, groups } = view;
  return {
    ...view,
    fence: fence &&
      { ...fence, targets: fence.targets.map((target) => ({ ...target, message: reasonText(target.said) })) },
    disk: { ...disk, slow: describeCondition(disk.slow) },
    servers: servers.map(describeServer),
    groups: groups.map((group) => ({
      ...group,
      why: describeWhy(group.why),
      waiting: group.waiting && describeWhy(group.waiting),
      intent: describeIntent(group.intent),
      servers: group.servers.map((server) => ({ ...server, why: describeCondition(server.why) })),
    })),
  };
}

function describeServer(server: ServerView): DescribedServer {
  const { drained, ...rest } = server;
  if (!drained) return rest;
  const left = drained.left.map(({ group, why }) => ({ group, why: why && describeWhy(why) }));
  return { ...rest, drained: { ...drained, left } };
}

/** Adds the text to a reason. */
export function describeWhy(why: Why): WithText<Why> {
  return { ...why, text: clause(why) };
}

function describeCondition(is: Condition | null): WithText<Condition> | null {
  return is && { ...is, text: conditionText(is) };
}

function describeIntent(intent: GroupView["intent"]): DescribedGroup["intent"] {
  const { by } = intent;
  return { ...intent, by: requesterText(by), ...(typeof by === "string" ? {} : { because: by }) };
}
