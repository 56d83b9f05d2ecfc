/**
 * Rejects a configuration in which two resources claim the same thing, such as an address, a DNS record or a service.
 * (Each resource type declares what its resources claim.) Such resources would take it from each other forever, and
 * each would look healthy right after taking it, so no server could detect the conflict at run time.
 *
 * @module
 */
import { resolve } from "node:path";
import { FAULT_CODES } from "../base/fault.ts";
import { canonicalIp } from "../base/ip_address.ts";
import type { Claim } from "../plugin/contract.ts";
import { type ResourceConfig, type ServerConfig, volumesOn } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { ReadGroup } from "./groups.ts";
import { optionPlace } from "./per_server.ts";
import type { Place } from "./problem.ts";

/** The kind of claim that is also compared with the addresses of the servers. */
const ADDRESS = "IP address";
/** The kind of claim that is also compared with the ports of the interconnect, which uses them for UDP and TCP. */
const PORT = "TCP port";

/** Functions that normalize the values of claims that can be written in several ways. */
const NORMALIZERS: Readonly<Record<string, (values: readonly string[]) => readonly string[]>> = {
  [ADDRESS]: addressOf,
  "secondary private IP": addressOf,
  "service": ([name = ""]) => [name.replace(/\.service$/, "")],
  "DNS record": ([name = "", zone = "", type]) => [name.toLowerCase().replace(/\.$/, ""), zone, type ?? "A"],
  "mount point": ([path = ""]) => [resolve(path)],
};

function addressOf([text = ""]: readonly string[]): readonly string[] {
  const [bare = ""] = text.split("/");
  return [canonicalIp(bare) ?? bare];
}

/** A thing that a resource claims on one server. */
interface Claimed {
  claim: Claim;
  resource: ResourceConfig;
  server: string;
  /** The claimed values, formatted for messages. */
  shown: string;
  place: Place;
}

/** Reports resources that claim the same thing, or an interconnect address of a server. */
export function checkClaims(
  groups: readonly ReadGroup[],
  servers: readonly ServerConfig[],
  context: FileContext,
): void {
  const interconnects = new Map(
    servers.flatMap(({ name, interconnect }) => interconnect.map(({ host }) => [host, name] as const)),
  );
  const taken = new Set(
    servers.flatMap(({ name, interconnect }) => interconnect.map(({ port }) => `${name} ${port}`)),
  );
  const owners = new Map<string, Claimed>();
  for (const { config, at } of groups.flatMap(({ resources }) => resources)) {
    const reported = new Set<string>();
    const reportOnce = (dedupKey: string, place: Place, message: string) => {
      if (reported.has(dedupKey)) return;
      reported.add(dedupKey);
      context.problems.add(place, message, FAULT_CODES.fileName);
    };
    const volumes = [...config.options.keys()].flatMap((server) =>
      volumesOn(config, server).map((options) => [server, options] as const)
    );
    for (const [server, options] of volumes) {
      for (const claim of config.plugin.claims ?? []) {
        const [first = ""] = claim.options;
        const place = optionPlace(at, first, server);
        for (const { key, value } of namesOf(claim, options)) {
          const shown = textOf(claim, value, config, options);
          const peer = claim.what === ADDRESS ? interconnects.get(key[0]!) : undefined;
          if (peer !== undefined) reportOnce(`peer ${value}`, place, interconnectProblem(value, peer));
          if (claim.what === PORT && taken.has(`${server} ${value}`)) {
            reportOnce(
              `port ${value}`,
              place,
              `${server} already uses port ${value} (UDP and TCP) for its interconnect; choose another port`,
            );
          }
          const mine: Claimed = { claim, resource: config, server, shown, place };
          const scope = claim.within === "cluster" ? "" : server;
          const id = JSON.stringify([claim.what, scope, key]);
          const owner = owners.get(id);
          if (owner === undefined) owners.set(id, mine);
          else if (owner.resource !== config) {
            reportOnce(`${claim.what} ${value}`, place, duplicateClaimMessage(mine, owner));
          }
        }
      }
    }
  }
}

/** Returns a normalized string for each thing that a resource claims on any of these servers. */
export function claimedBy(resource: ResourceConfig, servers: readonly string[]): string[] {
  const volumes = servers.flatMap((server) => volumesOn(resource, server));
  const claimed = (resource.plugin.claims ?? []).flatMap((claim) =>
    volumes.flatMap((options) => namesOf(claim, options)).map(({ key }) => `${claim.what} ${key}`)
  );
  return [...new Set(claimed)].sort();
}

/** Returns the names of the claimed things; a list claims each of its values. */
function namesOf({ what, options: names }: Claim, options: Readonly<Record<string, unknown>>) {
  const [first, ...others] = names.map((name) => options[name]);
  if (first === undefined) return [];
  const more = others.map((value) => value === undefined ? undefined : String(value)) as string[];
  return (Array.isArray(first) ? first : [first]).map((each) => {
    const value = typeof each === "object" ? JSON.stringify(each) : String(each);
    return { value, key: NORMALIZERS[what]?.([value, ...more]) ?? [value, ...more] };
  });
}

/** Formats a claim for messages, for example `eni-1 without privateIp`. */
function textOf(
  { options: [first = "", ...others] }: Claim,
  value: string,
  { plugin }: ResourceConfig,
  options: Readonly<Record<string, unknown>>,
): string {
  const more = others.map((name) => options[name] === undefined ? ` without ${name}` : `, ${name} ${options[name]}`);
  if ([first, ...others].some((name) => plugin.options[name]?.secret)) return `the value of ${first}`;
  return value + more.join("");
}

function duplicateClaimMessage({ claim, shown, server, resource }: Claimed, owner: Claimed): string {
  const where = resource.group === owner.resource.group ? "the same group" : `the group ${owner.resource.group}`;
  const scope = claim.within === "cluster" ? "" : ` on ${server}`;
  return `the ${claim.what} ${shown}${scope} already belongs to the resource "${owner.resource.name}" in ` +
    `${where} (line ${owner.place.line}); two resources can't share it: use a different value for each, or remove ` +
    "one resource";
}

function interconnectProblem(ip: string, server: string): string {
  return `${ip} is an interconnect address of ${server}, and a resource would take it away from that server; choose ` +
    "an address that no server uses";
}
