/**
 * An operator uses the console of a real agent: logs in, moves a group, watches a failover, and loses the connection.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { tokenPath } from "../../../core/http/tokens.ts";
import { openPair, untilHealthy } from "../agents/pair.ts";
import { until } from "../../kit/wait.ts";
import { assertAccessible, browserTest } from "./browser.ts";
import { jsonOf } from "../../kit/agents.ts";

browserTest(
  "console: login, a move, a what-if, a failover with its outage report, the journal, and a lost connection",
  async (open) => {
    await using pair = await openPair("", "{ detection: 6s }");
    pair.host("server1").start();
    pair.host("server2").start();
    await untilHealthy(pair);
    const { view } = await jsonOf(pair.host("server1"));
    const [first, other] = view.groups[0].carrier === "server1"
      ? ["server1", "server2"] as const
      : ["server2", "server1"] as const;
    const page = await open(pair.host(first).statusUrl);
    const row = page.getByRole("row", { name: /^orders/ });
    const waitForActiveOn = (server: string) => row.locator('[data-head="Server"]', { hasText: server }).waitFor();
    await waitForActiveOn(first);
    const app = (head: string) => page.getByRole("row", { name: /^app / }).locator(`[data-head="${head}"]`);
    assert.match((await app("Check").textContent())!, /answers.*normal/);
    assert.match((await app("Last start took").textContent())!, /\d m?s$/);
    assert.equal(await app("Last stop took").textContent(), "");
    assert.equal(await page.getByRole("button", { name: /^Actions/ }).count(), 0, "a reader is offered nothing");

    await page.getByRole("button", { name: "Log in to manage" }).click();
    await page.getByLabel("Token").fill("wrong");
    await page.keyboard.press("Enter");
    await page.getByText("the API token is invalid").waitFor();
    await page.getByLabel("Token").fill(await Deno.readTextFile(tokenPath(join(pair.directory, first, "state"))));
    await page.keyboard.press("Enter");

    await page.getByRole("button", { name: "Actions for orders" }).click();
    await page.getByLabel(`Move to ${other}`).check();
    await page.getByText("The dry run succeeded.").waitFor();
    await page.getByLabel("Your name").fill("zoe");
    await page.getByLabel("Reason").fill("a <b>new</b> kernel");
    // The next refresh must not clear the operator's input.
    await page.waitForResponse("**/console/summary");
    await assertAccessible(page, "the dialog");
    await page.getByRole("button", { name: `Move to ${other}` }).click();
    await page.getByRole("dialog").getByText("done").waitFor();
    await page.keyboard.press("Escape");
    await waitForActiveOn(other);
    await app("State").getByText(`on ${other}`).waitFor();
    assert.match((await app("Last stop took").textContent())!, /\d m?s$/);
    assert.equal(await page.evaluate("document.cookie"), "", "no script can read the session");

    await page.getByRole("link", { name: "What if" }).click();
    await page.getByRole("group", { name: "Power loss" }).getByLabel(other).check();
    await page.waitForResponse("**/console/summary");
    await page.getByRole("button", { name: "Simulate" }).click();
    await page.getByText(`Before: ${other}. After: ${first}. Split brain: never.`).waitFor();
    await page.getByRole("img", { name: /declared it down/ }).first().waitFor();
    await assertAccessible(page, "what if");
    await page.getByRole("link", { name: "Overview" }).click();
    await waitForActiveOn(other);

    await pair.host(other).kill();
    await page.getByRole("heading", { name: new RegExp(`${other} is unreachable`) }).waitFor();
    await waitForActiveOn(first);
    await row.getByRole("link").click();
    await page.getByRole("img", { name: /declared it down/ }).first().focus();
    await page.locator(".steps .chosen").waitFor();
    await page.getByText("The service became available again").waitFor();
    const title = await page.locator(".story h2").textContent();
    await page.locator(".story a").first().click();
    const link = page.url();

    await page.getByRole("link", { name: "Journal" }).click();
    await page.getByRole("searchbox").fill("ZOE kernel");
    await page.keyboard.press("Enter");
    await page.waitForURL(/q=ZOE/);
    await until("only her line is left", async () => await page.locator(".lines li").count() === 1);
    assert.match((await page.locator(".lines li").textContent())!, /zoe.*a <b>new<\/b> kernel/);
    await page.reload();
    await until(
      "the link fills the field",
      async () => await page.getByRole("searchbox").inputValue() === "ZOE kernel",
    );
    await assertAccessible(page, "the journal");

    await pair.host(first).stop();
    await page.getByRole("alert").getByText(/is not responding\. This page shows the cluster as of/).waitFor();
    pair.host(first).start();
    await page.getByRole("button", { name: "Log in to manage" }).waitFor();
    await page.goto(link);
    assert.equal(await page.locator(".story h2").textContent(), title, "the link outlives the agent");
  },
);
