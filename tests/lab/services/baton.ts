/**
 * Baton as a cluster manager in the services lab: on both servers, under its own unit, with `timing: standard` and a
 * witness.
 *
 * @module
 */
import type { WhyAnswer } from "../../../core/features/history/why_route.ts";
import type { Brief } from "../../../core/status/brief.ts";
import { fillRecipe } from "../../../core/features/setup/init/recipes.ts";
import type { Etcd } from "../../interop/independent/etcd.ts";
import { clusterFile, install } from "../../kit/guests/baton.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { runRecipeCommands } from "../../kit/guests/recipe.ts";
import { exposeAgent, queryAgent } from "./agent.ts";
import { WITNESS_NAME } from "./dns.ts";
import { BROKEN_SCRIPT, DETECTION_MS, type Manager, type Verdict } from "./manager.ts";
import { ADDRESS, PASSWORD_FILE, type Service } from "./services.ts";

const NEW_FILE = "/etc/baton/new.yaml";
/** The check of a resource, on one line or as a block. */
const CHECK = /check:(?: \{.*?\}|(?:\n {10}.*)+)/;

function fileOf({ recipe, resource, group = "" }: Service, guests: readonly Guest[], etcd: Etcd): string {
  const quorum = `{ third: { type: etcd, endpoints: ["http://${WITNESS_NAME}:${etcd.port}"] } }`;
  const vip = `{ type: floating-ip, ip: ${ADDRESS}, nic: vec0 }`;
  const servers = `{ ${guests.map(({ name, ip }) => `${name}: ${ip}`).join(", ")} }`;
  if (recipe !== undefined) {
    return fillRecipe(recipe, { cluster: "lab", servers, quorum, vip, address: ADDRESS, volume: "/dev/ubdb" });
  }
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

/** Installs and starts Baton. */
export async function startBaton(guests: Guests, service: Service, etcd: Etcd): Promise<Manager> {
  const yaml = fileOf(service, guests.all, etcd);
  await Promise.all(guests.all.map(async (guest) => {
    await exposeAgent(guest);
    await runRecipeCommands(yaml, "On all servers", guest);
    await install(guests, guest, yaml);
    // A kernel guest can't link a file of /host. The agent would copy itself, and lock its code in memory twice.
    await guest.run("cp --remove-destination /host/baton-executable /usr/local/bin/baton");
    await guest.sync();
  }));
  const first = guests.guest(1);
  await runRecipeCommands(yaml, "On the first server", first);
  await runRecipeCommands(yaml, "On the second server", guests.guest(2));
  await Promise.all(guests.all.map((guest) => guest.enable("baton")));
  const isReady = async (guest: Guest) => {
    const { groups: [group], problems } = await queryAgent<Brief>(guest, "summary");
    // The address of an elected leader has no standby, because the other server's check fails.
    const hasStandby = service.elects
      ? !problems.some(({ kind }) => kind === "server-silent" || kind === "server-left")
      : group!.readyStandbys.length > 0;
    // After lost leases in earlier cells, a server is refused as the target of a move for the detection time.
    return group!.state === "online" && hasStandby && !problems.some(({ kind }) => kind === "server-late");
  };
  const useLogin = async (keys: string): Promise<void> => {
    await Promise.all(guests.all.map((guest) => guest.write(PASSWORD_FILE, "secret", "600")));
    await first.write(NEW_FILE, yaml.replace(CHECK, `check: { ${service.scored!.login}, ${keys} }`));
    await first.run(`baton apply ${NEW_FILE} --allow-restart --wait 180`, 200_000);
  };
  return {
    thirdPort: etcd.port,
    reset: () => first.try("baton reset main"),
    async health(guest) {
      const answer = await queryAgent<{ verdict: Verdict }>(guest, "problems").catch(() => undefined);
      return answer?.verdict ?? "unknown";
    },
    signal: (name) => `systemctl kill --kill-whom=main --signal=${name} baton`,
    move: ({ standby }) => standby!.run(`baton move main ${standby!.name} --wait 180`, 200_000),
    useQueryCheck: (query) => useLogin(`role: primary, query: ${query}, interval: 1s, timeout: 3500ms, retries: 1`),
    baton: {
      useLoginCheck: () => useLogin("interval: 2s"),
      async predictedHangMs() {
        const output = await first.run("baton check");
        const seconds = /service hang .*?(?:to|within) ([\d.]+) s/.exec(output)?.[1];
        // Releases up to 0.4.0 have no such line.
        return seconds === undefined ? 0 : 1_000 * Number(seconds);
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
      const { story, earlier } = await queryAgent<WhyAnswer>(guests.guest(1), "why");
      if (story === null || (story.servedMs ?? Infinity) < fromMs) return 0;
      // If the report has two figures, the longer one applies to clients that were cut off too.
      const latestMs = (story.outageMs ?? 0) + (cutsClient ? story.began?.cutOffMs ?? 0 : 0);
      return Math.max(latestMs, ...earlier.map(({ ms, outageMs }) => ms! + outageMs! > fromMs ? outageMs ?? 0 : 0));
    },
  };
}
