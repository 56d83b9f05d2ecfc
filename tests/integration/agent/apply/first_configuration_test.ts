/** A server commits to its first configuration as soon as it sees a quorum. */
import assert from "node:assert/strict";
import { replaceClock } from "../../../kit/clock.ts";
import { sleep, until } from "../../../kit/wait.ts";
import { fileWith, withServers } from "./servers.ts";

const turn = () => sleep(0);

Deno.test("first configuration: the step that gains quorum stores it, even right after a periodic check", () =>
  withServers(async ([server]) => {
    server.lacksQuorum = true;
    await server.restart("first");
    await Deno.writeTextFile(server.path, fileWith(2));
    const { applying, applying: { versions: { store } } } = server;
    {
      const nowMs = performance.now();
      using _clock = replaceClock(() => nowMs);
      applying.poll();
      // Without quorum, the periodic check ends by reporting the edited file.
      await until("the check has ended", () => applying.view.waits !== null);
      assert.equal(await store.committed(), undefined);
      assert.equal((await store.provisional())?.text, fileWith(1));
      server.lacksQuorum = false;
      applying.poll();
    }
    // The agent stops before it takes another step.
    await turn();
    await applying.close();
    assert.equal((await store.committed())?.text, fileWith(1));
    assert.equal(await store.provisional(), undefined);
  }));

Deno.test("first configuration: an apply that comes before it is stored keeps it for a rollback", () =>
  withServers(async ([server]) => {
    await server.restart("first");
    const request = { text: fileWith(2), without: [], mayMove: false, by: "test" };
    await server.coordinator.apply(request, AbortSignal.timeout(20_000));
    const { store } = server.applying.versions;
    const { text, previous } = await store.committed();
    assert.deepEqual([text, previous.text, await store.provisional()], [fileWith(2), fileWith(1), undefined]);
  }));
