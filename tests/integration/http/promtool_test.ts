/** Validates the metrics and the example alerts with Prometheus' promtool. */
import assert from "node:assert/strict";
import { metrics } from "../../../core/http/metrics.ts";
import { inDirectory } from "../../kit/directory.ts";
import { lacks } from "../../kit/needs.ts";
import { measuredView } from "../../unit/http/measured_view.ts";

const ALERTS = new URL("../../../examples/prometheus/alerts.yaml", import.meta.url);
const DASHBOARD = new URL("../../../examples/prometheus/dashboard.json", import.meta.url);

async function promtool(cwd: string, args: string[], input = ""): Promise<{ status: number; text: string }> {
  const process = new Deno.Command("promtool", { args, cwd, stdin: "piped", stdout: "piped", stderr: "piped" }).spawn();
  const writer = process.stdin.getWriter();
  await writer.write(new TextEncoder().encode(input));
  await writer.close();
  const { code, stdout, stderr } = await process.output();
  return { status: code, text: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr) };
}

function named(name: string, test: () => Promise<void>): void {
  Deno.test({ name, ignore: lacks(name, "promtool of the package prometheus", here), fn: test });
}

const here = await new Deno.Command("promtool", { args: ["--version"], stdout: "null", stderr: "null" }).output()
  .then(({ success }) => success, () => false);

named("promtool has nothing against the names and the form of the metrics", async () => {
  const { status, text } = await promtool(".", ["check", "metrics"], metrics(measuredView(), "1"));
  assert.deepEqual([status, text], [0, ""]);
});

/** Checks that all metrics in a text are on the page. */
function known(text: string): void {
  const page = metrics(measuredView(), "1");
  for (const [name] of text.matchAll(/\bbaton_\w+/g)) {
    const histogram = name.replace(/_(?:bucket|sum|count)$/, "");
    const known = page.includes(`\n# TYPE ${name} `) || page.includes(`\n# TYPE ${histogram} histogram\n`);
    assert.ok(known, `there is no ${name}`);
  }
}

named("the example alerts do what their tests expect, and read metrics that there are", async () => {
  await inDirectory(async (dir) => {
    await Deno.copyFile(ALERTS, `${dir}/alerts.yaml`);
    await Deno.copyFile(new URL("alerts.yaml", import.meta.url), `${dir}/test.yaml`);
    const { status, text } = await promtool(dir, ["test", "rules", "test.yaml"]);
    assert.equal(status, 0, text);
    known(await Deno.readTextFile(ALERTS));
  });
});

named("the dashboard asks for metrics that there are, in expressions that Prometheus understands", async () => {
  const text = await Deno.readTextFile(DASHBOARD);
  known(text);
  const { panels }: { panels: { targets: { expr: string }[] }[] } = JSON.parse(text);
  const rules = panels.flatMap(({ targets }) => targets).map(({ expr }, index) => ({ record: `panel${index}`, expr }));
  await inDirectory(async (dir) => {
    await Deno.writeTextFile(`${dir}/rules.yaml`, JSON.stringify({ groups: [{ name: "panels", rules }] }));
    const { status, text } = await promtool(dir, ["check", "rules", "rules.yaml"]);
    assert.equal(status, 0, text);
    assert.match(text, new RegExp(`${rules.length} rules found`));
  });
});
