/**
 * Declares the top-level keys of `cluster.yaml` whose values the agent uses unchanged. `ClusterConfig` derives their
 * types from these declarations.
 *
 * @module
 */
import { DEFAULT_STATUS_PORT } from "../base/default_port.ts";
import type { ShapeKeys } from "./shape/shape.ts";

export const AGENT_KEYS = {
  status: {
    type: "endpoint",
    default: `127.0.0.1:${DEFAULT_STATUS_PORT}`,
    description: "address and port on which the agent serves its status endpoint (HTTP API and console). With " +
      "`0.0.0.0:7711`, other machines can read the status and the metrics",
  },
  statusNeedsToken: {
    type: "boolean",
    default: false,
    description: "require a token to read the status endpoint, even from this machine. The command " +
      "`baton token view` creates a read-only token",
  },
} as const satisfies ShapeKeys;
