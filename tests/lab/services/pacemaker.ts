/**
 * Debian's Corosync and Pacemaker on both servers, with the service's resource agent and `IPaddr2`. It detects an
 * unreachable server and checks the service as Baton's recipes do. The fence cuts a guest's power at once, where EC2
 * would take many seconds.
 *
 * @module
 */
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { addressOf, OUTSIDE } from "../../kit/guests/network.ts";
import { DETECTION_MS, type Manager } from "./manager.ts";
import { ADDRESS, type Service } from "./services.ts";

const CIB = "/var/lib/pacemaker/cib/cib.xml";

function corosyncFile(servers: readonly Guest[], { name }: Guest): string {
  const nodes = servers.map(({ name, number, ip }) => `node {\nname: ${name}\nnodeid: ${number}\nring0_addr: ${ip}\n}`);
  return `totem {\nversion: 2\ncluster_name: lab\ntoken: ${DETECTION_MS}\n}
system {\nsched_rr: no\nmove_to_root_cgroup: no\nallow_knet_handle_fallback: yes\n}
quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}
logging {\nto_logfile: yes\nlogfile: /host/${name}.log\n}
nodelist {\n${nodes.join("\n")}\n}\n`;
}

function fenceAgent(port: number): string {
  return `#!/bin/bash
while IFS== read -r key value; do case $key in action) action=$value ;; nodename) server=$value ;; esac; done
case $action in
  metadata) echo '<resource-agent name="fence_lab"><parameters/><actions><action name="off"/></actions></resource-agent>' ;;
  off) exec timeout 5 busybox wget -qO- "http://${addressOf(OUTSIDE)}:${port}/$server" ;;
esac
`;
}

function pairs(id: string, values: Record<string, string>): string {
  return Object.entries(values).map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join("");
}

/** Without `check`, the monitor has the usual interval and timeout. */
function primitive(id: string, agent: string, values: Record<string, string>, check?: { depth?: string }): string {
  const operation = (name: string, interval: string, timeout: string, more: Record<string, string> = {}) =>
    `<op id="${id}-${name}" name="${name}" interval="${interval}" timeout="${timeout}">
    <instance_attributes id="${id}-${name}-values">${pairs(`${id}-${name}`, more)}</instance_attributes></op>`;
  const monitor = check
    ? operation("monitor", "1s", "3500ms", check.depth ? { OCF_CHECK_LEVEL: check.depth } : {})
    : operation("monitor", "10s", "30s");
  return `<primitive id="${id}" ${agent}><instance_attributes id="${id}-values">${pairs(id, values)}
    </instance_attributes><operations>${operation("start", "0s", "120s")}${operation("stop", "0s", "120s")}${monitor}
    </operations></primitive>`;
}

const ocf = (type: string): string => `class="ocf" provider="heartbeat" type="${type}"`;

/** `dc-deadtime` only shortens the first start of the cluster. */
function configuration({ scored }: Service): string {
  const { agent } = scored!;
  return `<cib validate-with="pacemaker-3.5" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="cluster">${pairs("cluster", { "stonith-action": "off", "dc-deadtime": "3s" })}
</cluster_property_set></crm_config><nodes/>
<resources>
${primitive("power", 'class="stonith" type="fence_lab"', { pcmk_host_list: "n1 n2" })}
<group id="main">
${primitive("app", ocf(agent.type), agent.values, agent)}
${primitive("vip", ocf("IPaddr2"), { ip: ADDRESS, cidr_netmask: "24", nic: "vec0" })}
</group></resources><constraints/>
<rsc_defaults><meta_attributes id="all">${pairs("all", { "resource-stickiness": "100" })}
</meta_attributes></rsc_defaults></configuration><status/></cib>`;
}

/** Configures and starts Pacemaker. The fence's power switch is added to `parts` for disposal. */
export async function startPacemaker(guests: Guests, service: Service, parts: AsyncDisposableStack): Promise<Manager> {
  const power = parts.use(Deno.serve({ hostname: addressOf(OUTSIDE), port: 0, onListen() {} }, async ({ url }) => {
    await guests.all.find(({ name }) => url.endsWith(name))!.pullPower();
    return new Response("off");
  }));
  await Promise.all(guests.all.map(async (guest) => {
    await guest.write("/etc/corosync/corosync.conf", corosyncFile(guests.all, guest));
    await guest.write("/usr/sbin/fence_lab", fenceAgent(power.addr.port), "755");
    await guest.write(CIB, configuration(service), "600");
    await guest.run(`chown hacluster:haclient ${CIB}`);
    await guest.enable("corosync pacemaker");
  }));
  const first = guests.guest(1);
  return {
    thirdPort: power.addr.port,
    reset: () => first.run("crm_resource --cleanup"),
    useQueryCheck: (query) =>
      first.run(`crm_resource -r app -p monitor_sql -v '${query}' && crm_resource --wait`, 180_000),
    // Together they do what Baton's agent does.
    signal: (name) => `pkill -${name} '^(corosync|pacemaker)'`,
    move({ standby }) {
      const move = `crm_resource --move -r main --node ${standby!.name}`;
      return standby!.run(`${move} && crm_resource --wait && crm_resource --clear -r main`, 180_000);
    },
    async isReady() {
      const status = await first.run("crm_mon --output-as=xml").catch(() => "");
      const leader = /<current_dc present="true".* name="(\w+)"/.exec(status)?.[1];
      if (status.match(/<node name=.* online="true".* pending="false"/g)?.length !== 2 || !leader) return false;
      const { out, err } = await first.try(`crmadmin --status=${leader}`, 10_000);
      return `${out}${err}`.includes("S_IDLE");
    },
  };
}
