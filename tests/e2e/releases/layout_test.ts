/** A release refuses stored state with a field that it does not know, so a downgrade needs exactly the same layout. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import * as z from "zod/mini";
import { durableSchema } from "../../../core/agent/schemas.ts";
import { parseStateFile, serializeState } from "../../../core/agent/state/envelope.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { inDirectory } from "../../kit/directory.ts";
import { RELEASES, unpack } from "./releases.ts";

const layoutOf = (schema: z.ZodMiniType) => z.toJSONSchema(schema, { unrepresentable: "any", io: "input" });

Deno.test("releases: the stored state has the layout of 0.2.0, also with a suspended resource", () =>
  inDirectory(async (directory) => {
    await unpack(RELEASES.find(({ name }) => name === "0.2.0")!, directory);
    const former = (path: string) => import(pathToFileURL(join(directory, "core/agent", path)).href);
    assert.deepEqual(layoutOf(durableSchema), layoutOf((await former("schemas.ts")).durableSchema));

    const owner = { cluster: "c", server: "a" };
    const request = { version: 1, on: true, by: "alice" };
    const state = { ...emptyDurableState(), standing: { suspend: { dbw: { ...request, via: ["db"] } } } };
    const text = serializeState(state, 1, { owner, machine: {}, version: "0.3.0" });
    for (const read of [parseStateFile, (await former("state/envelope.ts")).stateIn]) {
      assert.deepEqual(read(text, "state.json", owner).state.standing, { suspend: { dbw: request } });
    }
  }));
