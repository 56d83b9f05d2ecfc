/** Provokes each row of the troubleshooting table in chapter 7 of docs/guide.md, and checks what an operator sees. */
import assert from "node:assert/strict";
import { causesOf, meaningOf } from "../../../../core/explain/codes.ts";
import { GUIDE_ROWS } from "../../../../core/explain/entry.ts";
import { failuresIn } from "../../../../core/explain/facts.ts";
import { LinuxOs } from "../../../../core/os/linux/mod.ts";
import { az, eip, type GuideBench, type GuideSetting, onGuide, vip } from "./guide_bench.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** One way to provoke a row, and the expected output. */
interface Case {
  setting: GuideSetting;
  /** Once the agent runs. */
  provoke?: (bench: GuideBench) => Promise<void> | void;
  name: string;
  /** The code and the facts that the failure must show. */
  message: RegExp;
}

const denied = (code: string): GuideSetting["prepare"] => ({ sandbox }) =>
  void sandbox.faults.add({ kind: "error", code });
const silent: Partial<GuideSetting> = {
  expectsTimeout: true,
  prepare: ({ sandbox }) => void sandbox.faults.add({ kind: "hang" }),
};
const noRole: Partial<GuideSetting> = {
  usesRole: true,
  prepare: ({ sandbox }) => sandbox.region.instances.forEach((one) => one.role = ""),
};
/** A search path without any program. */
const NO_PROGRAMS = "/nonexistent-folder-without-programs";

const online = ({ until, status }: GuideBench) =>
  until("the group is online", () => status().view.groups[0]?.status === "online");

const CASES: Readonly<Record<string, readonly Case[]>> = {
  "vip-99": [{
    setting: {
      ...vip(),
      env: { PATH: NO_PROGRAMS },
      prepare: ({ machine }) => machine.overrideNics = (_nics, signal) => new LinuxOs().nics(signal),
    },
    name: "awsvip1",
    message: /\(99 : .*\bprogram ip\b/,
  }],
  "vip-5": [
    {
      setting: { ...vip(), ...noRole },
      name: "awsvip1",
      message: /\(5 : .*CredentialsProviderError/,
    },
    {
      setting: { ...vip(), prepare: denied("AuthFailure") },
      name: "awsvip1",
      message: /\(5 : .*AuthFailure/,
    },
    {
      setting: { ...vip(), prepare: denied("UnauthorizedOperation") },
      name: "awsvip1",
      message: /\(5 : .*UnauthorizedOperation/,
    },
    {
      setting: {
        ...vip(),
        env: { AWS_REGION: "", AWS_DEFAULT_REGION: "" },
        usesRole: true,
        prepare: ({ sandbox }) => sandbox.imds("server1").mode = "unreachable",
      },
      name: "awsvip1",
      message: /\(5 : .*\bregion\b/,
    },
    {
      setting: {
        ...vip(),
        prepare: ({ sandbox }) => {
          for (const table of sandbox.region.routeTables) {
            table.routes = table.routes.filter(({ destination }) => destination !== "10.1.0.20/32");
          }
        },
      },
      name: "awsvip1",
      message: /\(5 : .*vpc-1234abcd .*10\.1\.0\.20\/32/,
    },
  ],
  "vip-5-vpc": [{
    setting: vip({ vpc: "vpc-0000dead" }),
    name: "awsvip1",
    message: /\(5 : The vpc ID 'vpc-0000dead' does not exist/,
  }],
  "vip-5-eni": [{
    setting: vip({ eni: "eni-0000dead" }),
    name: "awsvip1",
    message: /\(5 : The networkInterface ID 'eni-0000dead' does not exist/,
  }],
  "vip-6": [{
    setting: { ...vip(), ...silent },
    name: "awsvip1",
    message: /\(6 : /,
  }],
  "vip-7": [{
    setting: vip({ ip: "10.0.110.50" }),
    name: "awsvip1",
    message: /\(7 : .*10\.0\.110\.50 .*10\.0\.0\.0\/16/,
  }],
  "vip-12": [{
    setting: {
      ...vip(),
      prepare: ({ machine }) =>
        machine.overrideNics = (nics) =>
          nics.map((nic) => ({ ...nic, addresses: [...nic.addresses, { ip: "10.1.0.20", prefix: 24 }] })),
    },
    name: "awsvip1",
    message: /\(12 : .*10\.1\.0\.20 .*eth0 .*\/24/,
  }],
  "vip-ping": [{
    setting: {
      ...vip(),
      prepare: ({ sandbox }) => sandbox.region.networkInterfaces.forEach((eni) => eni.sourceDestCheck = true),
    },
    name: "awsvipw1",
    message: /\(120 : .*eni-4bc00502/,
  }],
  "vipw-8": [{
    setting: vip(),
    async provoke(bench) {
      await online(bench);
      const routes = bench.sandbox.region.routeTables.flatMap((table) => table.routes);
      for (const route of routes) if (route.destination === "10.1.0.20/32") route.eniId = "eni-5a3a7902";
    },
    name: "awsvipw1",
    message: /\(8 : .*10\.1\.0\.20/,
  }],
  "eip-5": [
    {
      setting: { ...eip(), ...noRole },
      name: "awseip1",
      message: /\(5 : .*CredentialsProviderError/,
    },
    {
      setting: { ...eip(), prepare: denied("UnauthorizedOperation") },
      name: "awseip1",
      message: /\(5 : .*UnauthorizedOperation/,
    },
  ],
  "eip-5-allocation": [{
    setting: eip({ allocation: "eipalloc-0000dead" }),
    name: "awseip1",
    message: /\(5 : The allocation ID 'eipalloc-0000dead' does not exist/,
  }],
  "eip-5-eni": [{
    setting: eip({ eni: "eni-0000dead" }),
    name: "awseip1",
    message: /\(5 : The networkInterface ID 'eni-0000dead' does not exist/,
  }],
  "eip-6": [{
    setting: { ...eip(), ...silent },
    name: "awseip1",
    message: /\(6 : /,
  }],
  "eipw-7": [{
    setting: eip(),
    async provoke(bench) {
      await online(bench);
      bench.sandbox.region.addresses.forEach((address) => delete address.association);
    },
    name: "awseipw1",
    message: /\(7 : .*203\.0\.113\.10 .*eni-249f6c6d/,
  }],
  "az-5": [
    {
      setting: { ...az("ap-northeast-1a"), ...noRole },
      name: "awsazw1",
      message: /\(105 : .*CredentialsProviderError/,
    },
    {
      // An inconclusive check counts as an error only if cluster.yaml says so.
      setting: {
        ...az("ap-northeast-1a", ", recovery: { onUnknown: recover }"),
        prepare: denied("UnauthorizedOperation"),
      },
      name: "awsazw1",
      message: /\(5 : .*UnauthorizedOperation/,
    },
  ],
  "az-5-zone": [{
    setting: az("ap-northeast-1x"),
    name: "awsazw1",
    message: /\(105 : Invalid availability zone: \[ap-northeast-1x\]/,
  }],
  "az-6": [{
    setting: { ...az("ap-northeast-1a"), ...silent },
    name: "awsazw1",
    message: /\(106 : /,
  }],
};

for (const [id, cases] of Object.entries(CASES)) {
  for (const [index, { setting, provoke, name, message }] of cases.entries()) {
    const which = cases.length === 1 ? "" : `, ${index + 1} of ${cases.length}`;
    Deno.test(`guide, chapter 7, ${id}${which}`, (t) =>
      onGuide(setting, async (bench) => {
        await provoke?.(bench);
        const text = await bench.shows(name, message);
        const code = Number(/\((\d+) : /.exec(message.exec(text)![0])![1]);
        const { failures: [failure], todo } = bench.explanation(name);
        assert.equal(failure?.code, code);
        const { entry } = meaningOf(code)!;
        assert.ok(entry.guide.includes(id));
        const [cause] = causesOf(entry, failure).shown;
        await wording(t, [`${failure.symptom}: ${cause!.what}`, cause!.remedy]);
        // The cause comes first with its remedy, and that remedy is also the next step.
        const first = text.split(" - ").find((item) => entry.causes.some(({ what }) => item.startsWith(what))) ?? "";
        assert.ok(first.startsWith(cause!.what) && first.includes(cause!.remedy), text);
        assert.ok(todo.some((step) => step.endsWith(cause!.remedy) && text.includes(step)), text);
        assert.match(text, /EXPRESSCLUSTER.* chapter 7 .*docs\/guide\.md/);
        const lines = () =>
          bench.status().reasons.filter((reason) => failuresIn(reason).some((failure) => failure.code === code));
        const isJournaled = () => lines().some((line) => message.test(line.text));
        await bench.until("the journal has the same words and the number as data", isJournaled);
      }));
  }
}

Deno.test("guide, chapter 7, python and eip-99: AWS calls need no external program", () =>
  onGuide({ ...eip(), env: { PATH: NO_PROGRAMS } }, async (bench) => {
    await online(bench);
    await bench.until("its monitor is normal", () => bench.status().view.monitors[0]?.status === "normal");
    assert.match(bench.explain("awseip1"), /What to do now:\n {2}nothing/);
  }));

Deno.test("guide, chapter 7, language: a role works whatever the language of the system is", () =>
  onGuide(
    { ...az("ap-northeast-1a"), usesRole: true, env: { LANG: "ja_JP.UTF-8", LC_ALL: "ja_JP.UTF-8" } },
    async (bench) => {
      await bench.until("the zone is normal", () => bench.status().view.monitors[0]?.status === "normal");
      assert.match(bench.explain("awsazw1"), /State: normal on server1/);
    },
  ));

Deno.test("guide, chapter 7, installer: there is none, and one executable serves every language", async () => {
  const main = new URL("../../../../main.ts", import.meta.url).pathname;
  const { code, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "-q", main, "version"],
    env: { LANG: "ja_JP.UTF-8", LC_ALL: "ja_JP.UTF-8", NO_COLOR: "1" },
    stdin: "null",
  }).output();
  assert.equal(code, 0);
  assert.match(new TextDecoder().decode(stdout), /^baton \d+\.\d+\.\d+ \(/);
});

Deno.test("guide, chapter 7: every row is provoked, or is shown not to happen", () => {
  const shown = [...Object.keys(CASES), "python", "eip-99", "language", "installer"];
  assert.deepEqual(shown.sort(), GUIDE_ROWS.map(({ id }) => id).sort());
  for (const { id, code } of GUIDE_ROWS) assert.equal(code !== null, id in CASES, id);
});
