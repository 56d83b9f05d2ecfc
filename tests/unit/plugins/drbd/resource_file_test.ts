import assert from "node:assert/strict";
import { TIMING_PRESETS, timingFor } from "../../../../core/cluster/timing.ts";
import { parseOptions } from "../../../../core/plugin/option_values.ts";
import { handlerIn } from "../../../../plugins/mirror-disk/linux/handler.ts";
import { MIRROR_DISK_OPTIONS } from "../../../../plugins/mirror-disk/options.ts";
import { isOurs, resourceFile } from "../../../../plugins/mirror-disk/resource_file.ts";
import { describeTimes, drbdTimes } from "../../../../plugins/mirror-disk/times.ts";

function file(version: 8 | 9, written: Record<string, unknown> = {}, directory = "/var/lib/baton/mirrors/md"): string {
  const raw = { dataPartition: "/dev/vdb", mountPoint: "/data", ...written };
  const { values: options, problems } = parseOptions(MIRROR_DISK_OPTIONS, raw, { baseDir: "/" });
  assert.deepEqual(problems, []);
  const server = (name: string, address: string) => ({ name, hostname: `ip-${name}`, addresses: [address], options });
  const home = {
    folder: directory,
    secret: "0123",
    timing: TIMING_PRESETS.standard,
    servers: [server("server1", "10.0.0.1"), server("server2", "fd00::2")],
  };
  return resourceFile({
    name: "md",
    server: "server1",
    home,
    hostname: "here",
    version,
    handler: handlerIn(directory),
  });
}

Deno.test("drbd: the resource file suspends writes after a loss of the peer, and never resolves a split brain automatically", () => {
  for (const version of [8, 9] as const) {
    const text = file(version);
    assert.ok(isOurs(text));
    assert.match(text, /fencing resource-and-stonith;/);
    assert.match(text, /fence-peer "\/bin\/sh '\/var\/lib\/baton\/mirrors\/md\/handler' fence-peer 10";/);
    assert.match(text, /on-io-error call-local-io-error;/);
    // Settings that the file omits would be inherited from the "common" section of other files.
    for (
      const own of ["allow-two-primaries no", "disk-flushes yes", "md-flushes yes"]
    ) {
      assert.ok(text.includes(`${own};`), own);
    }
    assert.ok(text.includes("on-no-data-accessible suspend-io;"));
    for (const when of ["0pri", "1pri", "2pri"]) assert.ok(text.includes(`after-sb-${when} disconnect;`));
    assert.match(text, /on here \{[^}]*address 10\.0\.0\.1:7788;/);
    assert.match(text, /on ip-server2 \{[^}]*address ipv6 \[fd00::2\]:7788;/);
    // Version 8 refuses what only version 9 has.
    assert.equal(text.includes("auto-promote no;"), version === 9);
    assert.equal(text.includes("node-id 1;"), version === 9);
  }
  assert.match(file(9, { mode: "async" }), /on-no-data-accessible io-error;/);
  const asynchronous = file(8, { mode: "async", clusterPartition: "/dev/vdc" });
  assert.match(asynchronous, /protocol A;[^]*fencing resource-only;[^]*meta-disk "\/dev\/vdc";/);
});

Deno.test("drbd: an interconnect path that a server lacks, or a directory that can't be quoted, is refused", () => {
  assert.throws(() => file(8, { interconnect: 2 }), /`interconnect` is 2.*server1 .* 1/);
  assert.throws(() => file(8, {}, "/var/lib/it's"), RangeError);
});

Deno.test("drbd: a lost server is noticed within the detection time, whatever that is", () => {
  for (const detectionMs of [1_500, 3_000, 10_000, 30_000, 600_000]) {
    const times = drbdTimes(timingFor(detectionMs));
    assert.ok(times.noticedMs < detectionMs, `${detectionMs}: ${times.noticedMs}`);
    // The limits of DRBD.
    assert.ok(times.timeoutTenths < 10 * times.pingIntervalS && times.timeoutTenths < 10 * times.connectIntervalS);
  }
  assert.deepEqual(drbdTimes(TIMING_PRESETS.standard), {
    pingIntervalS: 2,
    pingTimeoutTenths: 10,
    timeoutTenths: 19,
    connectIntervalS: 2,
    noticedMs: 3_000,
    fencePeerTimeoutS: 10,
    koCount: 7,
    diskTimeoutTenths: 300,
  });
});

Deno.test("drbd: a disk that hangs counts as failed, but not one that stalls for a few seconds", () => {
  for (const version of [8, 9] as const) {
    assert.match(file(version), /^ {2}disk \{[^}]*^ {4}disk-timeout 300;$/m);
    assert.match(file(version), /^ {2}net \{[^}]*^ {4}ko-count 7;$/m);
  }
  for (const detectionMs of [1_500, 10_000, 30_000, 600_000]) {
    const { diskTimeoutTenths } = drbdTimes(timingFor(detectionMs));
    // The upper limit is DRBD's. Below the lower limit, a disk that recovers would cause a needless kernel panic.
    assert.ok(diskTimeoutTenths >= 300 && diskTimeoutTenths <= 6_000, `${detectionMs}: ${diskTimeoutTenths}`);
    assert.ok(100 * diskTimeoutTenths >= detectionMs);
  }
  assert.match(describeTimes(TIMING_PRESETS.relaxed).join("\n"), /unresponsive local disk .* after 90 s/);
});
