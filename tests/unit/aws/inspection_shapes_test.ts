import { strict as assert } from "node:assert";
import { inspectedInterface } from "../../../core/aws/inspection_client.ts";

Deno.test("an interface belongs to an instance until it is detached", () => {
  const on = (Status: "attached" | "attaching" | "detached") =>
    inspectedInterface({ Attachment: { Status, InstanceId: "i-1" } }).instanceId;
  assert.deepEqual([on("attached"), on("attaching"), on("detached")], ["i-1", "i-1", undefined]);
});
