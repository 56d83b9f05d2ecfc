/** The buttons of the demo: each fault moves the group while the console of the other server shows it. */
import { serveButtons } from "../../../sandbox/demo/buttons.ts";
import { allReady } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { assertAccessible, browserTest } from "./browser.ts";
import { demoCluster } from "../../kit/loopback.ts";

browserTest(
  "demo: after each button the other server runs the group, and a repair restores everything",
  async (open) => {
    await using cluster = await demoCluster("witness");
    await using buttons = serveButtons([cluster]);
    for (const machine of cluster.machines) machine.start();
    const page = await open(buttons.url);
    await assertAccessible(page, "the buttons");
    for (const fault of ["Fail its zone", "Hang the agent"]) {
      let activeServer: string | null = null;
      await until(
        "all is well",
        async () => await allReady(cluster.machines[0]!) && (activeServer = cluster.observer.answering()) !== null,
      );
      const other = cluster.other(cluster.machine(activeServer!));
      const watched = await open(`${other.statusUrl}/console`);
      await page.getByRole("form", { name: `witness ${activeServer}` }).getByRole("button", { name: fault }).click();
      await watched.locator('[data-head="Server"]', { hasText: other.name }).waitFor();
      await page.getByRole("button", { name: "Repair everything" }).click();
      await watched.locator('[data-head="Standby"]', { hasText: activeServer! }).waitFor();
      await watched.close();
    }
  },
);
