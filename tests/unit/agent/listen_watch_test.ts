/** A service that clients of the group's address can't reach is reported, and a loopback-only side port is not. */
import assert from "node:assert/strict";
import { unboundPort } from "../../../core/agent/watchers/listen_check.ts";
import { ListenWatch } from "../../../core/agent/watchers/listen_watch.ts";
import { loopbackPort } from "../../../core/config/checked_ports.ts";
import { delay } from "../../../core/base/deadline.ts";
import { hasRedirect, type Listener } from "../../../core/os/linux/listeners.ts";
import { timerTest } from "../fake_clock.ts";
import http from "../../../plugins/http/monitor.ts";
import postgresql from "../../../plugins/postgresql/monitor.ts";
import tcpMonitor from "../../../plugins/tcp/monitor.ts";

const PLUGINS = { http, postgresql, tcp: tcpMonitor };

const VIP = "10.1.0.20";
const tcp = (ip: string, port: number): Listener => ({ protocol: "tcp", ip, port });
const udp = (ip: string, port: number): Listener => ({ protocol: "udp", ip, port });

Deno.test("listening: there is a finding only if nothing on the address could be the service", () => {
  const beside = (...others: Listener[]) => unboundPort([tcp("127.0.0.1", 5432), ...others], [VIP], [5432]);
  assert.equal(beside(), 5432);
  assert.equal(beside(tcp("10.0.1.10", 5432), tcp("::", 22), udp(VIP, 123), udp("0.0.0.0", 40_000)), 5432);
  for (const other of [tcp(VIP, 5432), tcp("::", 5432), tcp("0.0.0.0", 6432), udp("0.0.0.0", 53), udp(VIP, 51_820)]) {
    assert.equal(beside(other), undefined, JSON.stringify(other));
  }
  assert.equal(unboundPort([], [VIP], [80]), undefined, "a port without a socket is redirected");
  assert.equal(unboundPort([tcp("0.0.0.0", 22)], [VIP], [22]), undefined, "SSH may be the service");
  assert.equal(unboundPort([tcp("0.0.0.0", 80)], ["fd00::20"], [80]), 80);
});

Deno.test("listening: a redirection counts unless it is for another address", () => {
  const rules: Record<string, boolean> = {
    "-A DOCKER ! -i docker0 -p tcp --dport 80 -j DNAT --to-destination 172.17.0.2:80": true,
    "-A DOCKER -d 127.0.0.1/32 -p tcp --dport 80 -j DNAT --to-destination 172.17.0.2:80": false,
    "-A PREROUTING ! -d 127.0.0.1/32 -p tcp -j REDIRECT --to-ports 8080": true,
    "-A PREROUTING -d 10.1.0.0/24 -j DNAT --to-destination 172.17.0.2": true,
    "ip daddr 10.1.0.20 tcp dport 80 dnat ip to 172.17.0.2": true,
    "ip daddr 10.1.0.21 tcp dport 80 dnat to 172.17.0.2": false,
    "dnat ip to ip daddr . tcp dport map @ports": true,
    "ct status dnat accept": false,
  };
  for (const [rule, counts] of Object.entries(rules)) assert.equal(hasRedirect(rule, [VIP]), counts, rule);
});

Deno.test("listening: only checks of a loopback port count", () => {
  const port = (type: string, options: Record<string, unknown>) =>
    loopbackPort({ type, plugin: PLUGINS[type] ?? {}, options: new Map([["a", options]]) }, "a");
  assert.equal(port("http", { url: "https://localhost/up" }), 443);
  assert.equal(port("http", { url: "http://[::1]:8080" }), 8080);
  assert.equal(port("mysql", { host: "127.0.0.1", port: 3306 }), 3306);
  assert.equal(port("postgresql", { host: "/run/postgresql", port: 5432 }), undefined);
  assert.equal(port("tcp", { host: VIP, port: 80 }), undefined);
});

timerTest("listening: a finding is reported on its second occurrence, and ends with a fix or a restart", async () => {
  const options = new Map([["a", { host: "127.0.0.1", port: 80 }]]);
  const vip = { options, plugin: { stopTraits: () => ({ occupies: { kind: "address", name: VIP } }) } };
  const monitors = [{ name: "up", type: "tcp", plugin: tcpMonitor, options, recovery: { target: { group: "g" } } }];
  const group = { name: "g", phase: "online" as const, awaited: null, sinceMs: 0 };
  let found: number | undefined = 80;
  const watch = new ListenWatch({
    server: "a",
    config: () => ({ groups: [{ name: "g", resources: [vip] }], monitors }) as never,
    state: () => ({ groups: [group], monitors: [{ name: "up", status: "normal", failures: 0 }] }),
    findPort: () => Promise.resolve(found),
  });
  const stop = new AbortController();
  const running = watch.run(stop.signal);
  const after = (ms: number) => delay(ms, stop.signal).then(() => watch.troubles());
  const trouble = { kind: "not-listening", group: "g", name: "up", port: 80, is: { kind: "address", name: VIP } };
  assert.deepEqual(await after(6_000), []);
  assert.deepEqual(await after(5_000), [trouble]);
  group.sinceMs = 11_000;
  assert.deepEqual(await after(0), []);
  assert.deepEqual(await after(10_000), [trouble]);
  found = undefined;
  assert.deepEqual(await after(10_000), []);
  stop.abort();
  await running;
});
