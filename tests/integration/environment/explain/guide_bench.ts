/**
 * Runs a real agent with the built-in types on a simulated machine, against the sandbox's EC2 and metadata service.
 * Tests read the output of `baton explain` and `baton status` from it.
 *
 * @module
 */
import assert from "node:assert/strict";
import { join } from "node:path";
// Import the SDK before any call's deadline starts: on a busy machine, loading it takes longer than the call timeout.
import "../../../../core/aws/sdk.ts";
import type { Agent } from "../../../../core/agent/agent.ts";
import type { Status } from "../../../../core/cli/agent_client.ts";
import { renderExplanation } from "../../../../core/cli/explain.ts";
import { renderDetails } from "../../../../core/cli/status/details.ts";
import { reportOf } from "../../../../core/status/report.ts";
import { renderReport } from "../../../../core/status/text.ts";
import { styleFor } from "../../../../core/base/style.ts";
import { pluginLoader } from "../../../../core/config/context.ts";
import { loadConfig } from "../../../../core/config/load.ts";
import type { Explanation } from "../../../../core/explain/explanation.ts";
import { explainName } from "../../../../core/explain/subject.ts";
import type { Nic } from "../../../../core/os/machine_state.ts";
import { builtIns } from "../../../../plugins/mod.ts";
import { eipTopology, type Sandbox, startSandbox, type Topology, vipTopology } from "../../../../sandbox/mod.ts";
import { freePorts } from "../../../unit/agent/helpers.ts";
import { setEnv } from "../variables.ts";
import { KeyRing } from "../../../../core/agent/keys/key_ring.ts";
import { until } from "../../../kit/wait.ts";
import { Machine as OwnMachine, startOwnAgent, withAgents } from "../../agent/own_agents.ts";

const SELF = "server1";
const USER_KEY = { AWS_ACCESS_KEY_ID: "AKIAMOCK", AWS_SECRET_ACCESS_KEY: "mock" };
/** Far longer than any wait should take. */
const WAIT_TIMEOUT_MS = 120_000;

/** A machine without a real dead man's switch, whose interfaces a test may change. */
export class Machine extends OwnMachine {
  /** A hook that replaces the list of network interfaces. */
  overrideNics: (nics: Nic[], signal: AbortSignal) => Nic[] | Promise<Nic[]> = (nics) => nics;

  override async nics(signal: AbortSignal): Promise<Nic[]> {
    return await this.overrideNics(await super.nics(signal), signal);
  }
}

/** The objects that a test can inspect and change. */
export interface GuideBench {
  sandbox: Sandbox;
  machine: Machine;
  status(): Status;
  /** The text of `baton explain NAME`. */
  explain(name: string): string;
  explanation(name: string): Explanation;
  /** Waits until both `baton status` and `baton explain NAME` show `message`. Resolves with the latter's text. */
  shows(name: string, message: RegExp): Promise<string>;
  until(what: string, met: () => boolean): Promise<void>;
}

/** The configuration of a test. */
export interface GuideSetting {
  topology: Topology;
  /** Groups and monitors. */
  yaml: string;
  env?: Record<string, string>;
  /** Shortens the AWS timeout. Otherwise it is long, so that a busy machine cannot turn another error into a timeout. */
  expectsTimeout?: true;
  /** Takes the credentials from the role. Otherwise there is a key, because the SDK waits only a second for a role's. */
  usesRole?: true;
  /** Before the agent starts. */
  prepare?: (bench: Pick<GuideBench, "sandbox" | "machine">) => void;
}

/** The guide's chapter 4: one virtual IP, whose start fails at once when it fails. */
export function vip(options: { ip?: string; vpc?: string; eni?: string; monitor?: string } = {}): GuideSetting {
  const { ip = "10.1.0.20", vpc = "vpc-1234abcd", eni = "eni-4bc00502", monitor = "" } = options;
  return {
    topology: vipTopology(),
    yaml: group("awsvip1", `type: aws-vip, ip: ${ip}, vpc: ${vpc}, eni: ${eni}`, monitor),
  };
}

/** The guide's chapter 5: one Elastic IP. */
export function eip(options: { allocation?: string; eni?: string; monitor?: string } = {}): GuideSetting {
  const { allocation = "eipalloc-1234abcd", eni = "eni-249f6c6d", monitor = "" } = options;
  return {
    topology: eipTopology(),
    yaml: group("awseip1", `type: aws-eip, allocation: ${allocation}, eni: ${eni}`, monitor),
  };
}

/** The monitor of the availability zone. */
export function az(zone: string, more = ""): GuideSetting {
  return {
    topology: vipTopology(),
    yaml: `groups: { failover1: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
monitors: { awsazw1: { type: aws-az, zone: ${zone}, interval: 300ms, timeout: 20s, retries: 0${more} } }`,
  };
}

function group(name: string, options: string, monitor: string): string {
  // Recovery is off, because it would repair the fault before the test sees it.
  const settings = `interval: 300ms, timeout: 20s, retries: 0, recovery: { reactivations: 0, failovers: 0 }${monitor}`;
  return `groups:
  failover1:
    resources:
      ${name}: { ${options}, activation: { timeout: 20s, retries: 0 }, monitor: { ${settings} } }`;
}

/** Runs `work` on a bench, and cleans up. */
export function onGuide(setting: GuideSetting, work: (bench: GuideBench) => Promise<void>): Promise<void> {
  return withAgents(async (dir) => {
    const sandbox = await startSandbox(setting.topology);
    const restore = setEnv({ ...sandbox.env(SELF), ...!setting.usesRole && USER_KEY, ...setting.env });
    let agent: Agent | undefined;
    try {
      const [self] = setting.topology.servers;
      await Deno.mkdir(join(dir, "nics", "eth0", "addresses"), { recursive: true });
      await Deno.writeTextFile(join(dir, "nics", "eth0", "mac"), self!.mac);
      const [port] = freePorts(1);
      const path = join(dir, "cluster.yaml");
      await Deno.writeTextFile(
        path,
        `cluster: c\nstate: state\nemergencyStop: stop-service\ntiming: { detection: 1500ms }\n` +
          `aws: { timeout: ${setting.expectsTimeout ? "400ms" : "10s"} }\n` +
          `servers: { ${SELF}: { interconnect: "127.0.0.1:${port}" } }\n${setting.yaml}\n`,
      );
      const machine = new Machine(dir, () => {});
      setting.prepare?.({ sandbox, machine });
      const config = await loadConfig(path, { plugins: pluginLoader({ builtIns, dropInDirs: [] }), server: SELF });
      const key = new TextEncoder().encode("k".repeat(64));
      agent = await startOwnAgent({ config, server: SELF, keys: new KeyRing([key]), os: machine });
      await work(benchOf(agent, sandbox, machine));
    } finally {
      agent?.request({ op: "leave", by: "test" });
      const late = setTimeout(() => agent?.abandon("the test is over"), 3_000);
      await agent?.settled();
      clearTimeout(late);
      await sandbox.close();
      restore();
    }
  });
}

function benchOf(agent: Agent, sandbox: Sandbox, machine: Machine): GuideBench {
  const style = styleFor(false);
  const status = () => ({ version: "1.2.3", ...agent.view() });
  const shown = () => {
    const seen = status();
    return renderReport(reportOf(seen, Date.now()), style, renderDetails(seen, style)).join("\n");
  };
  const explanation = (name: string) => {
    const [found] = explainName(agent.view(), name, Date.now());
    assert.ok(found, name);
    return found;
  };
  const explain = (name: string) => renderExplanation(explanation(name), style);
  const describeFailure = () =>
    ["failover1", "awsvip1", "awsvipw1", "awseip1", "awseipw1", "awsazw1"]
      .flatMap((name) => explainName(agent.view(), name, Date.now()))
      .map((each) => renderExplanation(each, style)).join("\n\n");
  const wait = { withinMs: WAIT_TIMEOUT_MS, everyMs: 20, describeFailure };
  return {
    sandbox,
    machine,
    status,
    explain,
    explanation,
    until: async (what, met) => void await until(what, met, wait),
    async shows(name, message) {
      // Explanations are wrapped; a message is one line in the wide status.
      const flat = () => explain(name).replace(/\s+/g, " ");
      await until(
        `${name} shows ${message}`,
        () => message.test(shown()) && message.test(flat()),
        wait,
      );
      return flat();
    },
  };
}
