/**
 * Sets whether the service manager may start a group's services on this server.
 *
 * A service is barred (policy `skip`) from the moment that Baton stops it, including in the startup cleanup. So a
 * running service that an agent adopts or inherits, as in a frozen group, is never barred. All services are allowed as
 * soon as the group starts, because one may pull in a later one as a dependency. They are also allowed while a frozen
 * group that is down is left to the operator (`core/cluster/freeze/unmanaged.ts`).
 *
 * @module
 */
import type { GroupConfig, ResourceConfig } from "../../config/config.ts";
import type { Fencing, StartPolicy } from "../../os/fencing.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";

export class StartPolicies {
  /** The services that have a policy. */
  readonly #services = new Set<string>();

  constructor(
    private readonly group: () => GroupConfig,
    private readonly os: Pick<Fencing, "setStartPolicy">,
    private readonly server: string,
  ) {}

  skip(resource: ResourceConfig): void {
    for (const service of this.#barrable([resource])) this.#set(service, "skip");
  }

  allow(): void {
    for (const service of this.#servicesOf(this.group().resources)) this.#set(service, "allow");
  }

  /** Applies a new configuration of a group that is down here. */
  renew(): void {
    const barred = this.#barrable(this.group().resources);
    for (const service of this.#services) if (!barred.includes(service)) this.#set(service, undefined);
    for (const service of barred) this.#set(service, "skip");
  }

  forget(): void {
    for (const service of this.#services) this.#set(service, undefined);
  }

  /** Returns the services to bar. A group with only one server has none, because it can't be running elsewhere. */
  #barrable(resources: readonly ResourceConfig[]): string[] {
    if (this.group().servers.length < 2) return [];
    return this.#servicesOf(resources.filter((one) => !traitsOf(one, this.server).startsOnStandby));
  }

  #servicesOf(resources: readonly ResourceConfig[]): string[] {
    return resources.flatMap((resource) => {
      const { occupies } = traitsOf(resource, this.server);
      return occupies?.kind === "service" ? [occupies.name] : [];
    });
  }

  #set(service: string, policy: StartPolicy | undefined): void {
    if (policy === undefined) this.#services.delete(service);
    else this.#services.add(service);
    this.os.setStartPolicy?.(service, policy);
  }
}
