/**
 * Baton on both servers, under its own unit, with `timing: standard` and a witness.
 *
 * @module
 */
import type { GroupView } from "../../../core/cluster/view.ts";
import type { WhyAnswer } from "../../../core/features/history/why_route.ts";
import { cooked } from "../../../core/features/setup/init/recipes.ts";
import type { Etcd } from "../../independent/etcd.ts";
import { clusterFile, install } from "../lab/baton.ts";
import type { Guest } from "../lab/guest.ts";
import type { Guests } from "../lab/guests.ts";
import { addressOf } from "../lab/network.ts";
import { follow } from "../lab/recipe.ts";
import { WITNESS_NAME } from "./dns.ts";
import { BROKEN_SCRIPT, type Column, DETECTION_MS, logToHost, type Manager, type Verdict } from "./manager.ts";
import { ADDRESS, check, PASSWORD_FILE, type Service } from "./services.ts";

/** This port leads to the status endpoint, which tells stories only to its own machine. */
const STATUS_PORT = 2224;
const NEW_FILE = "/etc/baton/new.yaml";
const UNITS = "/etc/systemd/system";
/** The check of a resource, on one line or as a block. */
const CHECK = /check:(?: \{.*?\}|(?:\n {10}.*)+)/;

/** The probe for the address is the shortest, because its time is neither that of Baton nor of the service. */
function fileOf({ recipe, resource, group = "" }: Service, guests: readonly Guest[], etcd: Etcd): string {
  const quorum = `{ third: { type: etcd, endpoints: ["http://${WITNESS_NAME}:${etcd.port}"] } }`;
  const vip = `{ type: floating-ip, ip: ${ADDRESS}, nic: vec0, probe: 50ms }`;
  const servers = `{ ${guests.map(({ name, ip }) => `${name}: ${ip}`).join(", ")} }`;
  if (recipe !== undefined) return cooked(recipe, { cluster: "lab", servers, quorum, vip, volume: "/dev/ubdb" });
  const rest = `quorum: ${quorum}
groups:
  main:
    ${group}
    resources:
      app: { ${resource} }
      vip: ${vip}
`;
  return clusterFile(guests, rest, `${DETECTION_MS}ms`);
}

/** Returns the answer of an agent to `GET /api/v1/PATH`. The command line would take seconds of the guest. */
async function read<Answer>({ number }: Guest, path: string): Promise<Answer> {
  const url = `http://${addressOf(number, "shell")}:${STATUS_PORT}/api/v1/${path}`;
  const response = await fetch(url, { signal: AbortSignal.timeout(DETECTION_MS) });
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  return await response.json();
}

/** Installs and starts Baton. */
export async function startBaton(guests: Guests, service: Service, etcd: Etcd, column: Column): Promise<Manager> {
  const current = fileOf(service, guests.all, etcd);
  // The recipes of 0.2.0 differ only in their checks.
  const yaml = column === "main"
    ? current
    : current.replace(CHECK, check(service.protocol)).replace(/^ +(?:contains|requestTimeout):.*\n/gm, "");
  await Promise.all(guests.all.map(async (guest) => {
    await guest.write(`${UNITS}/baton.service.d/log.conf`, logToHost(guest));
    await guest.write(`${UNITS}/status.socket`, `[Socket]\nListenStream=${STATUS_PORT}\n`);
    await guest.write(
      `${UNITS}/status.service`,
      "[Service]\nExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:7711\n",
    );
    await follow(yaml, "On all servers", guest);
    await install(guests, guest, yaml);
  }));
  const first = guests.guest(1);
  await follow(yaml, "On the first server", first);
  await follow(yaml, "On the second server", guests.guest(2));
  await Promise.all(guests.all.map((guest) => guest.enable("status.socket baton")));
  const isReady = async (guest: Guest) => {
    const { servers } = (await read<{ view: { groups: GroupView[] } }>(guest, "status")).view.groups[0]!;
    return servers.some(({ status }) => status === "online") &&
      servers.every(({ status, ready }) => status === "online" || status === "offline" && (ready || service.elects));
  };
  return {
    thirdPort: etcd.port,
    configuration: { path: "/etc/baton/cluster.yaml", typo: "s/resources:/resorces:/" },
    reset: () => first.try("baton reset main"),
    async health(guest) {
      const answer = await read<{ verdict: Verdict }>(guest, "problems").catch(() => undefined);
      return answer?.verdict ?? "unknown";
    },
    cluster: {
      unit: "baton",
      heartbeatPort: 7710,
      signal: (name) => `systemctl kill --kill-whom=main --signal=${name} baton`,
      async move(to) {
        await to.run(`baton move main ${to.name} --wait 180`, 200_000);
      },
      async useLoginCheck() {
        const { login, builtInLogin } = service.scored!;
        const keys = column === "main" ? builtInLogin : `type: script, command: ${JSON.stringify(login)}`;
        await Promise.all(guests.all.map((guest) => guest.write(PASSWORD_FILE, "secret", "600")));
        await first.write(NEW_FILE, yaml.replace(CHECK, `check: { ${keys}, interval: 2s }`));
        await first.run(`baton apply ${NEW_FILE} --allow-restart --wait 180`, 200_000);
      },
      async addBrokenGroup(active) {
        const standby = guests.all.find((guest) => guest !== active)!;
        await active.write(
          NEW_FILE,
          `${yaml}  new:
    servers: [${active.name}, ${standby.name}]
    resources:
      job: { type: script, start: [${BROKEN_SCRIPT}, start], stop: [${BROKEN_SCRIPT}, stop] }
`,
        );
        // The machine may go down before the command returns.
        await active.run(`systemd-run -q baton apply ${NEW_FILE} --wait 20`);
      },
    },
    isReady: () => Promise.all(guests.all.map(isReady)).then((all) => all.every(Boolean), () => false),
    async toldMs(fromMs, cutsClient) {
      const { story, earlier } = await read<WhyAnswer>(guests.guest(1), "why");
      if (story === null || (story.servedMs ?? Infinity) < fromMs) return 0;
      // Where it tells two figures, the longer one is that of clients who were cut off too.
      const latestMs = (story.outageMs ?? 0) + (cutsClient ? story.began?.cutOffMs ?? 0 : 0);
      return Math.max(latestMs, ...earlier.map(({ ms, outageMs }) => ms! + outageMs! > fromMs ? outageMs ?? 0 : 0));
    },
  };
}
