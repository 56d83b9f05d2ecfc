/** Tests the type `bgp` against canned output of BIRD 2. `tests/interop/bgp` uses the real program. */
import assert from "node:assert/strict";
import { filesOf } from "../../../plugins/bgp/bird_config.ts";
import { addressProblems, type BgpOptions } from "../../../plugins/bgp/options.ts";
import monitor from "../../../plugins/bgp/monitor.ts";

const OPTIONS: BgpOptions = {
  ...{
    ip: "10.1.0.20",
    peers: ["10.0.0.253", "10.0.0.254"],
    socket: "/run/bird/bird.ctl",
    folder: "/etc/bird-baton",
  },
  ...{ asn: 65001, peerAsn: 65000, bfd: true, bfdInterval: 300 },
};
const UP = "up     09:41:20.305  Established   ";
const DOWN = "start  2026-12-25    Active        Socket: Connection refused";
const ROUTE = "1007-Table baton_ipv4:\n 10.1.0.20/32         unicast [baton_ip_10_1_0_20 09:41:21.000] * (240)\n";

/** Returns the verdict on a server that has the address. */
function verdictOf(states: readonly string[], route = ROUTE, bfd = "Up") {
  const rows = states.map((state, at) => ` baton_peer_10_0_0_25${3 + at} BGP        ---        ${state}\n`);
  const protocols = `0001 BIRD 2.0.12 ready.\n1002-device1    Device     ---        up     09:41:19.000\n${
    rows.join("")
  }0000 \n`;
  const watched =
    `1020-baton_bfd:\n IP address  Interface  State  Since  Interval  Timeout\n 10.0.0.254  eth0  ${bfd}  09:41:20.305  0.300  0.900\n`;
  const context = {
    options: OPTIONS,
    signal: new AbortController().signal,
    os: { nics: () => Promise.resolve([{ name: "lo", addresses: [{ ip: OPTIONS.ip, prefix: 32 }] }]) },
    exec: (words: string[]) =>
      Promise.resolve({
        status: 0,
        stdout: words.includes("route") ? route : words.includes("bfd") ? watched : protocols,
      }),
  };
  return monitor.check(context as never).then(({ status, message }) => `${status}: ${message}`);
}

Deno.test("bgp: one peer without the route is a warning, and all of them are an error", async () => {
  assert.match(await verdictOf([UP, UP]), /^normal: 10\.1\.0\.20 .* 10\.0\.0\.253, 10\.0\.0\.254$/);
  assert.match(await verdictOf([UP, DOWN]), /^warning: no BGP session with 10\.0\.0\.254 \(Active Socket: Connection/);
  assert.match(await verdictOf([DOWN]), /^error: no BGP session with .*, 10\.0\.0\.254 \(not configured\)/);
  assert.equal(await verdictOf([UP, UP], "8001 Network not found\n"), "error: BIRD does not announce 10.1.0.20");
  assert.match(await verdictOf([UP, UP], ROUTE, "Down"), /^warning: BFD with 10\.0\.0\.254 is not up/);
});

Deno.test("bgp: resources with the same peer write the same file for it", () => {
  const [one, other] = [filesOf(OPTIONS), filesOf({ ...OPTIONS, ip: "10.1.0.21" })];
  assert.deepEqual(Object.keys(one).filter((name) => one[name] !== other[name]), ["baton_ip_10_1_0_20.conf"]);
  assert.equal(Object.keys(one).sort()[0], "all.conf", "the tables have to be read first");
});

Deno.test("bgp: the peers need the IP version of the address", () => {
  assert.deepEqual(addressProblems(OPTIONS), []);
  assert.match(
    addressProblems({ ...OPTIONS, source: "fd00::1" }).join(),
    /^fd00::1 and 10\.1\.0\.20 have different IP versions/,
  );
});
