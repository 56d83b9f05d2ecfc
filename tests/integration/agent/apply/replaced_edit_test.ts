/** A reload whose edit was overwritten while it waited for an earlier one. */
import assert from "node:assert/strict";
import { ConfigStore } from "../../../../core/features/apply/config_store.ts";
import { refuseReplacedEdit, unappliedEdit } from "../../../../core/features/apply/reload.ts";
import { inDirectory } from "../../../kit/directory.ts";

Deno.test("reload: it fails if its own edit was set aside, but not for an older one", () =>
  inDirectory(async (directory) => {
    const path = `${directory}/cluster.yaml`;
    const [applied, edited] = ["applied", "edited"].map((name) => `cluster: ${name}\nstate: state\n`);
    assert.equal(await unappliedEdit(path), undefined, "a missing file");
    await Deno.mkdir(`${directory}/state`, { mode: 0o700 });
    await Deno.writeTextFile(path, applied, { mode: 0o600 });
    assert.equal(await unappliedEdit(path), applied);
    await new ConfigStore(path, `${directory}/state`).saveCommitted({ text: applied, dropIns: {} });
    assert.equal(await unappliedEdit(path), undefined, "the committed file");
    await refuseReplacedEdit(path, edited, "alice");
    await Deno.writeTextFile(`${directory}/state/set-aside.yaml`, edited);
    await assert.rejects(refuseReplacedEdit(path, edited, "alice"), /set-aside\.yaml/);
    await refuseReplacedEdit(path, applied, "alice");
    await refuseReplacedEdit(path, undefined, "alice");
  }));
