/** The findings of a preflight with a secondary address and with a floating one. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { assertFound, type Breakage, onBench, type PreflightBench, problemsOf } from "./bench.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const VIP = "aws-vip, ip: 10.1.0.20, vpc: vpc-1234abcd";
const secondary = (ip: string, more: Partial<Breakage> = {}): Breakage => ({
  file: [[VIP, `aws-secondary-ip, ip: ${ip}`]],
  ...more,
});
const tried = ({ sandbox }: PreflightBench) =>
  sandbox.calls.list().filter(({ action }) => !action.startsWith("Describe"));

Deno.test("preflight of a secondary address finds no problem, and assigns nothing", () =>
  onBench("vip", secondary("10.0.120.50"), async (bench) => {
    assert.deepEqual(problemsOf(await bench.run()), []);
    assert.ok(!tried(bench).some(({ action }) => action.startsWith("Assign")), "EC2 has no dry run for it");
    assert.ok(tried(bench).every(({ params }) => params.DryRun === "true"));
  }));

Deno.test("preflight of a secondary address finds one of another subnet", (t) =>
  onBench("vip", secondary("10.0.110.50"), async (bench) => {
    await wording(t, assertFound(await bench.run(), ["error", 7, "awsvip1"]));
  }));

Deno.test("preflight of a secondary address finds a foreign interface that has it", (t) =>
  onBench("vip", {
    ...secondary("10.0.120.50"),
    world: ({ sandbox }) => {
      const { networkInterfaces } = sandbox.region;
      networkInterfaces.push({
        ...structuredClone(networkInterfaces[0]!),
        id: "eni-0f0f0f0f",
        privateIps: ["10.0.120.50"],
      });
    },
  }, async (bench) => {
    await wording(t, assertFound(await bench.run(), ["error", 44, "awsvip1"]));
  }));

Deno.test("preflight of a floating address finds a server without its subnet", () =>
  onBench("vip", {
    file: [
      [
        `awsvip1: { type: ${VIP}, eni: eni-4bc00502, individually: { server2: { eni: eni-5a3a7902 } } }`,
        "fip1: { type: floating-ip, ip: 10.9.0.9, nic: eth9 }",
      ],
    ],
    world: ({ directory }) => Deno.writeTextFile(join(directory, "machine/nics/eth0/addresses/10.0.120.100"), ""),
  }, async (bench) => {
    const found = problemsOf(await bench.run());
    assert.ok(
      found.some(({ subject, status, message }) => subject === "fip1" && status === "error" && /eth9/.test(message)),
      JSON.stringify(found),
    );
  }));

const ADDRESSES: Record<string, [Parameters<typeof onBench>[0], Breakage]> = {
  "aws-vip": ["vip", {}],
  "aws-eip": ["eip", {}],
  "aws-secondary-ip": ["vip", secondary("10.0.120.50")],
};
for (const [type, [kind, change]] of Object.entries(ADDRESSES)) {
  Deno.test(`preflight of ${type}: a missing link is only a warning`, () =>
    onBench(kind, {
      ...change,
      world: ({ directory }) => Deno.writeTextFile(join(directory, "machine/nics/eth0/link"), "down"),
    }, async (bench) => {
      const found = problemsOf(await bench.run()).map(({ status, symptom }) => `${status} ${symptom}`);
      assert.deepEqual([...new Set(found)], ["warning no-link"]);
    }));
}

for (const timer of ["refresh-policy-routes@eth0.timer", "nm-cloud-setup.timer"]) {
  Deno.test(`preflight of a secondary address warns while ${timer} runs`, (t) =>
    onBench("vip", secondary("10.0.120.50"), async (bench) => {
      const unit = join(bench.directory, "machine/services", timer);
      await Deno.writeTextFile(unit, "running");
      await wording(t, assertFound(await bench.run(), ["warning", 12, "awsvip1"]));
      await Deno.writeTextFile(unit, "stopped");
      assertFound(await bench.run());
    }));
}

for (const [type, broken] of Object.entries({ "a VIP": {}, "a secondary address": secondary("10.0.120.50") })) {
  Deno.test(`preflight of ${type} warns if another interface would drop its replies`, (t) =>
    onBench("vip", broken, async (bench) => {
      const [mac, ip] = ["02:00:00:00:0f:0f", "10.0.120.77"];
      const nic = join(bench.directory, "machine/nics/eth1");
      await Deno.mkdir(join(nic, "addresses"), { recursive: true });
      await Deno.writeTextFile(join(nic, "mac"), mac);
      await Deno.writeTextFile(join(nic, "addresses", ip), "");
      const { networkInterfaces } = bench.sandbox.region;
      const other = { ...structuredClone(networkInterfaces[0]!), id: "eni-0f0f0f0f", mac, privateIps: [ip] };
      networkInterfaces.push(other);
      other.sourceDestCheck = true;
      assertFound(await bench.run());
      Object.assign(bench.os, { replyDetour: () => Promise.resolve("eth1") });
      await wording(t, assertFound(await bench.run(), ["warning", 20, "awsvip1"]));
      other.sourceDestCheck = false;
      assertFound(await bench.run());
    }));
}
