/** The wizard: from nothing to a cluster that runs, and from there to a change on all of its servers. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Page } from "playwright-core";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { batonCommand } from "../../kit/baton.ts";
import { online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { ROOT } from "../../unit/docs_pages.ts";
import { assertAccessible, browserTest, type Open } from "./browser.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";

/** Runs `baton setup` on a server, lets `work` use its page, and returns its exit status. */
async function withWizard(open: Open, { directory, name, statusUrl }: Machine, work: (page: Page) => Promise<void>) {
  const args = ["setup", "-c", join(directory, "cluster.yaml"), "--server", name, "--url", statusUrl];
  const command = batonCommand(args, { env: { BATON_SANDBOX: join(directory, "machine") }, stdout: "piped" }).spawn();
  let printed = "";
  const read = command.stdout.pipeThrough(new TextDecoderStream()).pipeTo(
    new WritableStream({ write: (part) => void (printed += part) }),
  );
  try {
    await until("it prints its address", () => /#\w+\n/.test(printed));
    const url = /http\S+/.exec(printed)![0];
    assert.equal((await fetch(new URL("/setup/start", url), { method: "POST" })).status, 401, "it needs the secret");
    await work(await open(url));
  } catch (error) {
    command.kill("SIGKILL");
    throw error;
  }
  await read;
  return (await command.status).code;
}

function formsOf(page: Page) {
  const field = (path: string) => page.locator(`[id="${path}"]`);
  return {
    field,
    step: (name: string) => page.getByRole("navigation").getByRole("button", { name }).click(),
    more: (path: string) => page.getByRole("button", { name: `More settings for ${path}`, exact: true }).click(),
    noteAt: (path: string, text: RegExp) => field(`${path}/notes`).getByText(text).first().waitFor(),
    async add(path: string, name: string) {
      await page.getByLabel(`Add to ${path}`, { exact: true }).fill(name);
      await page.keyboard.press("Enter");
    },
  };
}

async function createCluster(page: Page, tieBreakerPort: number): Promise<void> {
  const { field, step, more, add, noteAt } = formsOf(page);
  // Of two edits in one frame only the last is reviewed. A late answer for the first would disable the buttons.
  const reviewed: string[] = [];
  page.on("request", (request) => void reviewed.push(request.postData() ?? ""));
  await field("cluster").evaluate(async (input) => {
    for (const value of ["outdated", "my shop"]) {
      Object.assign(input, { value }).dispatchEvent(new Event("input", { bubbles: true }));
      for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    }
  });
  await noteAt("cluster", /letters, digits/);
  assert.deepEqual(reviewed.filter((body) => body.includes("outdated")), []);
  await field("cluster").fill("shop");
  await more("the cluster");
  await field("state").fill("state");
  await step("Servers");
  for (const name of ["server1", "server2"]) {
    await add("servers", name);
    await field(`servers.${name}.interconnect`).fill(`127.0.0.1:${freePort()}`);
  }
  await step("Network partition");
  await add("quorum", "web");
  await field("quorum.web.type").selectOption("tcp");
  await field("quorum.web.host").fill("127.0.0.1");
  await field("quorum.web.port").fill(String(tieBreakerPort));
  await step("Groups");
  await add("groups", "orders");
  await add("groups.orders.resources", "app");
  const app = "groups.orders.resources.app";
  await field(`${app}.type`).selectOption("script");
  await field(`${app}.start`).fill("/nowhere/start");
  await field(`${app}.stop`).fill("true");
  await page.getByRole("button", { name: "Run preflight" }).click();
  await noteAt(app, /\/nowhere\/start/);
  await assertAccessible(page, "the forms");
  if (Deno.env.get("UPDATE") === "1") {
    await page.evaluate(`document.documentElement.style.fontFamily = "Lato"`);
    await page.locator("main").screenshot({ path: join(ROOT, "docs/console/setup.png") });
  }
  await field(`${app}.start`).fill("true");
  await step("Review");
  await assertAccessible(page, "the review");
  await page.getByRole("button", { name: "Save configuration and key" }).click();
  await page.getByText(/Wrote \S*cluster\.yaml\./).waitFor();
}

browserTest("setup: from nothing to a running cluster, and then a change of it", async (open) => {
  await using cluster = await Cluster.on(loopback);
  using tieBreaker = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  // The wizard writes the files, which `cluster.add` would.
  const machines = await Promise.all(
    ["server1", "server2"].map((name) => loopback(name, join(cluster.directory, name))),
  );
  cluster.hosts.push(...machines);
  const [one, two] = machines as [Machine, Machine];
  assert.equal(await withWizard(open, one, (page) => createCluster(page, tieBreaker.addr.port)), 0);
  assert.equal((await Deno.stat(join(one.directory, "cluster.yaml"))).mode! & 0o777, 0o600);
  for (const name of ["cluster.yaml", "baton.key"]) {
    await Deno.copyFile(join(one.directory, name), join(two.directory, name));
  }
  for (const machine of machines) machine.start();
  await until("a server carries the group", async () => await online(one) || await online(two));
  await until(
    "both are heard",
    async () => (await one.status())?.view.servers.every(({ status }) => status === "online") ?? false,
  );

  const status = await withWizard(open, one, async (page) => {
    const { field, step, more } = formsOf(page);
    await until("the form has the values of the file", async () => await field("cluster").inputValue() === "shop");
    await step("Groups");
    await more("groups.orders");
    await field("groups.orders.failback").selectOption("auto");
    await step("Review");
    await page.getByText("+ groups.orders.failback: auto").waitFor();
    await page.getByLabel("Allow groups to move").check();
    await page.getByRole("button", { name: "Apply to all servers" }).click();
    await page.getByText("The servers have received the new configuration").waitFor();
  });
  assert.equal(status, 0);
  await until(
    "the other server has it",
    async () => /failback: auto/.test(await Deno.readTextFile(join(two.directory, "cluster.yaml"))),
  );
});
