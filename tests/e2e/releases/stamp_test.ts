/**
 * The source of 0.1.0 reads today's witness records. A stamp is the mark in such a record that stores the configuration
 * revision.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { recordText } from "../../../core/agent/votes/witness_record.ts";
import { inDirectory } from "../../kit/directory.ts";
import { FIRST, unpack } from "./releases.ts";

Deno.test("0.1.0 reads a record with the mark of its cluster, and refuses one with the stamp of a later configuration", () =>
  inDirectory(async (directory) => {
    await unpack(FIRST, directory);
    const { readRecord } = await import(pathToFileURL(join(directory, "core/agent/votes/witness_record.ts")).href);
    const record = { epoch: 3, holder: "a", won: true, released: false, detectionMs: 3_000, writer: "w", write: 1 };
    assert.equal(readRecord(recordText(record, "0123456789abcdef")).record.holder, "a");
    const stamp = { generation: 1, changed: 1, servers: ["a"], asked: ["a"] };
    assert.match(readRecord(recordText({ ...record, stamp })).problem, /\S/);
  }));
