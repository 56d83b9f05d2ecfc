/** Tests which actions the console offers for a group, and when they are done. */
import assert from "node:assert/strict";
import { actionsFor } from "../../../core/console/actions/actions.ts";

const summary = (more: object) =>
  ({ groups: [{ name: "web", state: "online", servers: ["a"], reserve: [], targets: [], ...more }] }) as never;
const action = (operation: string, more: object) =>
  actionsFor({ kind: "group", name: "web" }, summary(more)).find((one) => one.operation === operation);

Deno.test("actions: a thaw is done once a majority has stored it", () => {
  const { isDone } = action("thaw", { frozen: true })!;
  assert.deepEqual([{ frozen: true }, { thawUnconfirmed: true }, {}].map(summary).map(isDone!), [false, false, true]);
});

Deno.test("actions: a drill needs a server to move to, but not the votes for a failover", () => {
  assert.ok(action("drill", { targets: [{ server: "b", unfit: false }] }));
  assert.equal(action("drill", { targets: [{ server: "b", unfit: true }] }), undefined);
});
