/**
 * Debian's Corosync and Pacemaker on both servers, with the agents `pgsql` and `IPaddr2`. The token's timeout is
 * Baton's detection time. The fence pulls the power of a guest at once, where EC2 would take many seconds.
 *
 * @module
 */
import { basename } from "node:path";
import type { Guest } from "../lab/guest.ts";
import type { Guests } from "../lab/guests.ts";
import { addressOf, OUTSIDE } from "../lab/network.ts";
import { BROKEN_SCRIPT, DETECTION_MS, type Manager } from "./manager.ts";
import { ADDRESS, POSTGRES } from "./services.ts";

function corosyncFile(servers: readonly Guest[], { name }: Guest): string {
  const nodes = servers.map(({ name, number, ip }) => `node {\nname: ${name}\nnodeid: ${number}\nring0_addr: ${ip}\n}`);
  return `totem {\nversion: 2\ncluster_name: lab\ntoken: ${DETECTION_MS}\n}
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

function primitive(id: string, agent: string, values: Record<string, string>): string {
  const operations = [["start", 0, 120], ["stop", 0, 120], ["monitor", 10, 30]].map(([name, interval, timeout]) =>
    `<op id="${id}-${name}" name="${name}" interval="${interval}s" timeout="${timeout}s"/>`
  );
  return `<primitive id="${id}" ${agent}><instance_attributes id="${id}-values">${pairs(id, values)}
    </instance_attributes><operations>${operations.join("")}</operations></primitive>`;
}

const ocf = (type: string): string => `class="ocf" provider="heartbeat" type="${type}"`;

function database(login: Record<string, string>): string {
  return primitive("app", ocf("pgsql"), {
    pgctl: `${POSTGRES.bin}/pg_ctl`,
    pgdata: POSTGRES.data,
    socketdir: "/var/run/postgresql",
    config: `${POSTGRES.settings}/postgresql.conf`,
    ...login,
  });
}

const CONFIGURATION = `<configuration>
<crm_config><cluster_property_set id="cluster">${pairs("cluster", { "stonith-action": "off" })}
</cluster_property_set></crm_config>
<rsc_defaults><meta_attributes id="all">${pairs("all", { "resource-stickiness": "100" })}
</meta_attributes></rsc_defaults>
<resources>
${primitive("power", 'class="stonith" type="fence_lab"', { pcmk_host_list: "n1 n2" })}
<group id="main">
${database({})}
${primitive("vip", ocf("IPaddr2"), { ip: ADDRESS, cidr_netmask: "24", nic: "vec0" })}
</group></resources></configuration>`;

/** Configures and starts Pacemaker. `parts` gets the power switch, to end it. */
export async function startPacemaker(guests: Guests, parts: AsyncDisposableStack): Promise<Manager> {
  const power = parts.use(Deno.serve({ hostname: addressOf(OUTSIDE), port: 0, onListen() {} }, async ({ url }) => {
    await guests.all.find(({ name }) => url.endsWith(name))!.pullPower();
    return new Response("off");
  }));
  await Promise.all(guests.all.map(async (guest) => {
    await guest.write("/etc/corosync/corosync.conf", corosyncFile(guests.all, guest));
    await guest.write("/usr/sbin/fence_lab", fenceAgent(power.addr.port), "755");
    await guest.enable("corosync pacemaker");
  }));
  const first = guests.guest(1);
  await first.up(`crm_mon --output-as=xml | grep -q 'current_dc present="true"'`, 300_000);
  await first.run(`cibadmin --modify --allow-create --xml-text '${CONFIGURATION}'`);
  return {
    thirdPort: power.addr.port,
    configuration: { path: "/etc/corosync/corosync.conf", typo: "s/^nodelist/nodelsit/" },
    reset: () => first.run("crm_resource --cleanup"),
    cluster: {
      unit: "pacemaker",
      heartbeatPort: 5405,
      // Together they do what Baton's agent does.
      signal: (name) => `pkill -${name} '^(corosync|pacemaker)'`,
      async move(to) {
        const move = `crm_resource --move -r main --node ${to.name}`;
        await to.run(`${move} && crm_resource --wait && crm_resource --clear -r main`, 180_000);
      },
      useLoginCheck() {
        // The agent also makes the server listen on `pghost`.
        const login = { monitor_user: "checker", monitor_password: "secret", pghost: "0.0.0.0", pgdb: "postgres" };
        return first.run(`cibadmin --replace --xml-text '${database(login)}' && crm_resource --wait`, 180_000);
      },
      addBrokenGroup: ({ name }) =>
        first.run(`cibadmin --modify --allow-create --xml-text '<configuration>
      <resources>${primitive("new", ocf(basename(BROKEN_SCRIPT)), {})}</resources>
      <constraints><rsc_location id="new-place" rsc="new" node="${name}" score="50"/></constraints></configuration>'`),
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
