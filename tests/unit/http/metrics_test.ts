import assert from "node:assert/strict";
import { readFrom } from "./endpoint.ts";
import { measuredView } from "./measured_view.ts";

Deno.test("metrics: what checks measured, and the state of the cluster, in the text format of Prometheus", async () => {
  const response = await readFrom({ view: measuredView }, "/metrics");
  assert.equal(response.status, 200);
  assert.match(response.headers.get("Content-Type") ?? "", /^text\/plain; version=0\.0\.4/);
  const text = await response.text();
  const lines = text.trimEnd().split("\n");
  for (
    const line of [
      'baton_info{cluster="c\\"1",server="server1",version="1.2.3"} 1',
      'baton_problems{kind="disk-slow",severity="warning"} 1',
      "baton_votes_visible 2",
      'baton_disk_write_seconds_bucket{le="0.25"} 7',
      "baton_disk_write_seconds_sum 1.7",
      "baton_disk_write_seconds_count 8",
      "baton_disk_write_waiting_seconds 2.5",
      "baton_disk_slow 1",
      "baton_start_time_seconds 1767225600",
      'baton_server_silent_seconds{server="server2"} 0.25',
      'baton_group_active{group="failover1"} 1',
      'baton_group_carrier{group="failover1",server="server1"} 1',
      'baton_group_ready{group="failover1",server="server2"} 1',
      'baton_group_outages_total{group="failover1"} 2',
      'baton_group_outage_seconds_total{group="failover1"} 7.5',
      'baton_group_failovers_total{group="failover1"} 3',
      'baton_monitor_recoveries_total{monitor="httpw1"} 4',
      'baton_loop_lateness_seconds_bucket{le="0.005"} 90',
      'baton_loop_lateness_seconds_bucket{le="0.25"} 99',
      'baton_loop_lateness_seconds_bucket{le="+Inf"} 100',
      "baton_loop_lateness_seconds_sum 2.5",
      "baton_loop_lateness_seconds_count 100",
      'baton_loop_delay_seconds_bucket{source="a packet",le="0.025"} 1',
      'baton_loop_delay_seconds_count{source="a packet"} 2',
      'baton_group_latest_outage_seconds{group="failover1"} 3.02',
      'baton_problems{kind="group-down",severity="critical"} 0',
      'baton_group_lease_seconds{group="failover1"} 3.8',
      'baton_resource_online{group="failover1",resource="app1"} 0',
      'baton_monitor_status{monitor="httpw1",type="http",status="warning"} 1',
      'baton_monitor_status{monitor="httpw1",type="http",status="normal"} 0',
      'baton_monitor_check_seconds{monitor="httpw1"} 0.012',
      'baton_monitor_measurement{monitor="httpw1",name="answer_seconds"} 0.0115',
      'baton_monitor_measurement{monitor="httpw1",name="queue\\"s"} 3',
      'baton_drop_in_memory_bytes{type="port443"} 67108864',
      'baton_drop_in_failures_total{type="port443"} 2',
    ]
  ) assert.ok(lines.includes(line), `${line}\nis not in\n${text}`);
  // A tie-breaker or monitor that has not run yet has no sample.
  assert.ok(!text.includes("baton_tie_breaker_reached") && !text.includes("idlew1"));
});

Deno.test("metrics: every sample appears once, under the HELP and TYPE of its name", async () => {
  const lines = (await (await readFrom({ view: measuredView }, "/metrics")).text()).trimEnd().split("\n");
  const seen = new Set<string>();
  let current = "";
  for (const line of lines) {
    const [, help] = /^# HELP (\w+) ./.exec(line) ?? [];
    if (help !== undefined) {
      assert.ok(!seen.has(help), `${help} begins twice`);
      seen.add(current = help);
    } else if (line.startsWith("# TYPE")) {
      assert.match(line, new RegExp(`^# TYPE ${current} (?:gauge|counter|histogram)$`));
    } else {
      const name = `${current}(?:_(?:bucket|sum|count))?`;
      assert.match(line, new RegExp(`^${name}(?:\\{(?:\\w+="(?:[^"\\\\]|\\\\.)*",?)+\\})? -?[\\d.e+-]+$`));
    }
  }
  assert.ok(seen.size > 8);
});
