import type { ClusterConfig } from "../../../core/config/config.ts";
import { exampleLoader } from "./examples.ts";
import { fromText } from "./from_text.ts";

/** Returns a cluster with three services that build on each other. `more` has further keys of the middle one. */
export function stack(more = ""): Promise<ClusterConfig> {
  return fromText(
    `cluster: stack
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
groups:
  g:
    resources:
      cache: { type: service, service: cache, check: { type: tcp, port: 1 } }
      db: { type: service, service: db, ${more} check: { type: tcp, port: 2 } }
      web: { type: service, service: web, check: { type: tcp, port: 3 } }
      vip: { type: aws-vip, ip: 10.1.0.20 }
monitors:
  page: { type: script, command: [page], timing: active, recovery: { target: g } }
  machine: { type: script, command: [machine] }
`,
    exampleLoader,
  );
}
