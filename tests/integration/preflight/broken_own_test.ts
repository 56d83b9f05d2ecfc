/** Problems on the machine itself that preflight finds before an agent or a recovery would hit them. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { assertFound, type Breakage, onBench, type Wanted } from "./bench.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function finds(what: string, broken: Breakage, ...wanted: Wanted[]) {
  Deno.test(`preflight of the machine finds ${what}`, (t) =>
    onBench("vip", broken, async (bench) => await wording(t, assertFound(await bench.run(), ...wanted))));
}

const AZ = "awsazw1: { type: aws-az, timeout: 3s }";
const recovering = (steps: string): [string, string] => [
  AZ,
  `awsazw1: { type: aws-az, timeout: 3s, recovery: { target: failover1, ${steps} } }`,
];
const watched = (more: string): [string, string] => [
  "state: state\n",
  `state: state\nwatchdog: { timeout: 4s${more} }\n`,
];

finds("an interconnect address that this machine does not have", {
  world: async ({ directory, config }) => {
    const { host } = config.servers[1]!.interconnect[0]!;
    const addresses = join(directory, "machine/nics/eth0/addresses");
    await Deno.rename(join(addresses, host), join(addresses, "10.0.120.9"));
  },
}, ["error", 309, "interconnect of server2"]);

finds("a recovery script that is not there", {
  file: [recovering("script: { command: [FOLDER/repair.sh] }")],
}, ["error", 99, "awsazw1"]);

finds("a script before a failover that may not be executed", {
  file: [recovering("failovers: 1, before: { failover: { command: [FOLDER/baton.key] } }")],
}, ["error", 99, "awsazw1"]);

finds("a state directory that everybody may write into", {
  world: async ({ directory }) => {
    await Deno.mkdir(join(directory, "state"), { recursive: true });
    await Deno.chmod(join(directory, "state"), 0o777);
  },
}, ["error", 308, "state TMP/state"]);

finds("a drop-in that everybody may change", {
  world: async ({ directory }) => {
    await Deno.mkdir(join(directory, "plugins"), { recursive: true });
    await Deno.writeTextFile(join(directory, "plugins", "mine.js"), "");
    await Deno.chmod(join(directory, "plugins", "mine.js"), 0o666);
  },
}, ["error", 304, "TMP/plugins/mine.js"]);

finds("a watchdog that is required and not there", {
  file: [watched(", required: true")],
}, ["error", 310, "watchdog /dev/watchdog"]);

finds("a watchdog that is not required and not there", {
  file: [watched(", required: false")],
}, ["warning", 310, "watchdog /dev/watchdog"]);

Deno.test("preflight of the machine lists what is present, and leaves the watchdog closed", () =>
  onBench("vip", {
    file: [watched(""), recovering("script: { command: [sh, FOLDER/start.sh] }")],
    world: async ({ directory }) => {
      const sys = join(directory, "machine/sys/watchdog0");
      await Deno.mkdir(join(directory, "machine/dev"), { recursive: true });
      await Deno.mkdir(sys, { recursive: true });
      await Deno.writeTextFile(join(directory, "machine/dev/watchdog"), "");
      for (const [name, text] of Object.entries({ timeout: "4", state: "inactive", nowayout: "0", identity: "soft" })) {
        await Deno.writeTextFile(join(sys, name), text);
      }
    },
  }, async ({ directory, run }) => {
    const { findings } = await run();
    const passed = findings.filter(({ status }) => status === "ok").map(({ subject, message }) =>
      `${subject}: ${message}`
    );
    for (
      const wanted of [
        /^interconnect of server2: [\d.]+ is on eth0$/,
        /^awsazw1: recovery\.script: sh exists$/,
        /^watchdog \/dev\/watchdog: the device exists \(soft, 4 s\)$/,
      ]
    ) assert.ok(passed.some((line) => wanted.test(line)), passed.join("\n"));
    assert.equal(await Deno.readTextFile(join(directory, "machine/dev/watchdog")), "");
  }));

Deno.test("preflight of the machine advises setting watchdog.required to false, because its default is true", () =>
  onBench("vip", { file: [watched("")] }, async (bench) => {
    const { findings } = await bench.run();
    const finding = findings.find(({ subject }) => subject === "watchdog /dev/watchdog");
    assert.equal(finding?.status, "error");
    assert.match(finding.remedy!, /set `watchdog\.required` to false/);
  }));
