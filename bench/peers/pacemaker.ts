/**
 * Corosync and Pacemaker from Debian, with the agent `aws-vpc-move-ip` and the AWS CLI. The detection time is the
 * token's timeout. Everything else has its default, except that there is no fencing, which would add to every failover.
 *
 * @module
 */
import { join } from "node:path";
import { run } from "../../tests/kit/commands.ts";
import type { Contender } from "./contender.ts";
import { SERVERS, type Testbed } from "./testbed.ts";

/** The boot script, which gives each server its own directories. */
const BOOT = `hostname "$1"
for folder in /run /dev/shm /var/lib/corosync /var/lib/pacemaker /var/log/pacemaker /var/log/corosync; do
  mount -t tmpfs tmpfs $folder
done
mkdir -p /run/resource-agents /run/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/cores
chown -R hacluster:haclient /run/pacemaker /var/lib/pacemaker /var/log/pacemaker
(sleep 1; exec pacemakerd) &
exec corosync -f -c "$PWD/corosync.conf"`;

/** Three servers with Pacemaker. */
export class Pacemaker implements Contender {
  readonly name = "Pacemaker, aws-vpc-move-ip";
  readonly servers = SERVERS.pacemaker;
  readonly vip = "10.1.0.21";
  readonly isRouted = true;
  readonly #pids = new Map<string, number>();
  #isConfigured = false;

  /** `awsCli` is the path of that program. */
  constructor(
    private readonly testbed: Testbed,
    private readonly detectionMs: number,
    private readonly awsCli: string,
  ) {
    // The resource agent only replaces a route that exists.
    testbed.route(this.vip);
  }

  /** An estimate: its token has no fixed interval. */
  get intervalMs(): number {
    return this.detectionMs / 3;
  }

  async start(server: string): Promise<number> {
    const { network, sandbox } = this.testbed;
    const file = (name: string) => join(this.testbed.directoryOf(server), name);
    await Deno.writeTextFile(file("corosync.conf"), this.#corosync());
    await Deno.writeTextFile(file("aws"), "[default]\n");
    // The resource agent knows the metadata service only at its real address.
    const { host } = new URL(sandbox.imdsEndpoint(server));
    const chain =
      `chain output { type nat hook output priority -100; ip daddr 169.254.169.254 tcp dport 80 dnat to ${host}; }`;
    await network.run(server, ["nft", "-f", "-"], `flush ruleset\ntable ip imds {\n${chain}\n}\n`);
    await network.run(server, ["ip", "route", "replace", "169.254.169.254", "dev", "eth0"]);
    const aws = {
      ...sandbox.env(server),
      AWS_DEFAULT_REGION: sandbox.region.name,
      AWS_CONFIG_FILE: file("aws"),
      no_proxy: "*",
      NO_PROXY: "*",
    };
    const pid = this.testbed.daemon(server, ["unshare", "--mount", "--uts", "sh", "-ec", BOOT, "sh", server], aws);
    this.#pids.set(server, pid);
    return pid;
  }

  async isReady(): Promise<boolean> {
    const [first] = this.servers;
    const status = await this.#on(first, "crm_mon", "--output-as=xml").catch(() => "");
    const leader = /<current_dc present="true".* name="(\w+)"/.exec(status)?.[1];
    if (leader === undefined || status.match(/<node name=.* online="true".* pending="false"/g)?.length !== 3) {
      return false;
    }
    if (!this.#isConfigured) await this.#configure();
    if (status.includes("cli-prefer") || !/<resource id="vip".* role="Started"/.test(status)) return false;
    await this.#on(first, "crm_resource", "--clear", "--resource=vip");
    return (await this.#on(first, "crmadmin", `--status=${leader}`).catch(() => "")).includes("S_IDLE");
  }

  async move(activeServer: string, to: string): Promise<void> {
    await this.#on(activeServer, "crm_resource", "--move", "--resource=vip", `--node=${to}`);
  }

  async #configure(): Promise<void> {
    const [first] = this.servers;
    const values = {
      ip: this.vip,
      routing_table: "rtb-0000ab01",
      interface: "eth0",
      lookup_type: "NetworkInterfaceId",
      awscli: this.awsCli,
    };
    const pairs = Object.entries(values).map(([name, value]) =>
      `<nvpair id="vip-${name}" name="${name}" value="${value}"/>`
    );
    await this.#on(first, "crm_attribute", "--name=stonith-enabled", "--update=false");
    await this.#on(first, "crm_attribute", "--type=rsc_defaults", "--name=resource-stickiness", "--update=100");
    await this.#on(
      first,
      ...["cibadmin", "--create", "--scope=resources", "--xml-text"],
      `<primitive id="vip" class="ocf" provider="heartbeat" type="aws-vpc-move-ip">
        <instance_attributes id="vip-values">${pairs.join("")}</instance_attributes>
        <operations><op id="vip-monitor" name="monitor" interval="60s" timeout="30s"/></operations>
      </primitive>`,
    );
    this.#isConfigured = true;
  }

  #on(server: string, ...command: string[]): Promise<string> {
    return run(["nsenter", `--target=${this.#pids.get(server)}`, "--mount", "--net", "--uts", ...command]);
  }

  #corosync(): string {
    const nodes = this.servers.map((name, index) =>
      `node {\nname: ${name}\nnodeid: ${index + 1}\nring0_addr: ${this.testbed.network.host(name).ip}\n}\n`
    );
    return `totem {
version: 2
cluster_name: bench
token: ${this.detectionMs}
token_coefficient: 0
}
quorum {
provider: corosync_votequorum
}
logging {
to_syslog: no
}
nodelist {
${nodes.join("")}}
`;
  }
}
