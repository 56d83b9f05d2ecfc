/**
 * The status in the format of the preview (the release before 0.1.0), for `GET /status` and `baton status --json`. In
 * that format, reasons are plain text.
 *
 * @module
 */
import type { AgentView } from "../../agent/view.ts";
import type { VoteRecord } from "../../cluster/votes/vote_record.ts";
import { type PreviewLine, previewLine } from "../../compat/journal.ts";

type Group = AgentView["view"]["groups"][number];

interface PreviewGroup extends Omit<Group, "why" | "waiting" | "servers"> {
  permitLeftMs: number | null;
  register: VoteRecord;
  why: string;
  waiting: string | null;
  servers: (Omit<Group["servers"][number], "why"> & { why: string | null })[];
}

/** The parts that have only gained fields since the preview. */
type CompatibleKeys =
  | "cluster"
  | "server"
  | "configDigest"
  | "startedAt"
  | "witness"
  | "paths"
  | "checks"
  | "dropIns"
  | "modules";

/** The status of the preview. */
export interface PreviewStatus extends Pick<AgentView, CompatibleKeys | "preflight"> {
  version: string;
  view: Omit<AgentView["view"], "groups"> & { groups: PreviewGroup[] };
  devices: AgentView["tieBreakers"];
  fence: (NonNullable<AgentView["fence"]> & { wait: "auto" | "always" }) | null;
  file: (Omit<NonNullable<AgentView["file"]>, "waits"> & { waits: string | null }) | null;
  reasons: (Omit<AgentView["reasons"][number], "code"> & PreviewLine)[];
}

/** Converts the status to the preview's format. */
export function previewStatus(status: AgentView & { version: string }): PreviewStatus {
  const { version, cluster, server, configDigest, startedAt, view, fence, witness, paths, checks, modules } = status;
  const { tieBreakers, dropIns = [], file = null, preflight, reasons } = status;
  return {
    version,
    cluster,
    server,
    configDigest,
    startedAt,
    view: { ...view, groups: view.groups.map(previewGroup) },
    devices: tieBreakers,
    fence,
    witness,
    paths,
    checks,
    dropIns,
    modules,
    file: file && { ...file, waits: file.waits?.text ?? null },
    ...preflight && { preflight },
    reasons: reasons.map(previewLine),
  };
}

function previewGroup(group: Group): PreviewGroup {
  return {
    ...group,
    permitLeftMs: group.leaseLeftMs,
    register: group.voteRecord,
    why: group.why.text,
    waiting: group.waiting?.text ?? null,
    servers: group.servers.map((server) => ({ ...server, why: (server.why as { text: string } | null)?.text ?? null })),
  };
}

/** The response of `GET /healthz` in the preview. */
export interface PreviewHealth {
  server: string;
  healthy: boolean;
  votes: number;
  majority: number;
  leaving: boolean;
}

/** Builds the preview's health response. */
export function previewHealth({ server, view: { votes, leaving } }: AgentView, healthy: boolean): PreviewHealth {
  return { server, healthy, votes: votes.visible.length, majority: votes.majority, leaving };
}
