import * as z from "zod/mini";
import { ms, text, time } from "./reason.ts";

const REPORT = z.object({
  server: text("the server that was checked"),
  version: text("the server's version of Baton"),
  digest: text("the SHA-256 of the server's cluster.yaml"),
  run: z.number().check(z.describe("the sequence number of this preflight since the agent started")),
  at: time("when the preflight finished"),
  elapsedMs: ms("how long the preflight took"),
  findings: z.array(z.object({
    status: z.enum(["ok", "warning", "error", "unknown"]),
    code: z.nullable(z.number().check(z.describe("the numeric code; `baton explain` describes it"))),
    symptom: z.optional(text("a machine-readable name for the finding")),
    subject: text("what was checked"),
    message: text("a description of the finding"),
    remedy: text("how to fix the finding; empty if no action is needed"),
    group: z.nullable(text("the affected group; `*` means all groups")),
    volume: z.optional(
      z.object({
        sizeKiB: z.number().check(z.describe("the size of the data partition, in KiB")),
        usedKiB: z.number().check(z.describe("the size of the mirrored data, in KiB; 0 if there is no replica yet")),
      }).check(z.describe("the volume's sizes; present only for a mirror disk")),
    ),
  })),
}).check(z.meta({ id: "PreflightReport", description: "The results of one server's preflight checks." }));

export const PREFLIGHT = z.object({
  own: z.nullable(REPORT),
  peers: z.record(z.string(), REPORT),
  readiness: z.array(z.object({
    group: text("the name of the group"),
    server: text("the server that might take over the group"),
    ready: z.nullable(z.boolean().check(z.describe("true if the server could run the group; null if unknown"))),
    message: text("the server's readiness, as a sentence"),
  })),
}).check(
  z.meta({ id: "Preflight", description: "The latest preflight results, and which servers could run each group." }),
);
