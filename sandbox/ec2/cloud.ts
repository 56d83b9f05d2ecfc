/**
 * A running mock region: executes actions, and keeps enough earlier states for stale reads.
 *
 * @module
 */
import type { Action } from "./action.ts";
import { ACTIONS } from "./actions.ts";
import { dryRun, Ec2Error, unauthorized } from "./errors.ts";
import { type Region, settle } from "./model.ts";
import { API_VERSION, type Query } from "./query.ts";
import type { XmlElements } from "./xml.ts";

/** The maximum number of earlier states that are kept. */
const MAX_HISTORY = 128;

/** Settings of a running region. */
export interface CloudSettings {
  /** The time that an instance takes to start, and to stop with a shutdown of its operating system, in milliseconds. */
  instanceDelayMs: number;
  /** The time that it takes to stop without that, in milliseconds. */
  skipShutdownDelayMs: number;
  /** The time after which a forced stop no longer waits for the operating system, in milliseconds. */
  forceDelayMs: number;
  /** Called after every change that instances have to follow. */
  changed?: (region: Region) => void;
  /** The sandbox's clock in milliseconds; it never goes back. */
  now: () => number;
}

/** The caller and its permissions. */
export interface Caller {
  /** The ARN for error messages. */
  principal: string;
  /** The allowed actions, such as `ec2:Describe*`. Absent: all. */
  allow?: readonly string[];
  /** Absent: the account of the region. */
  accountId?: string;
}

/** A region in operation. */
export class Cloud {
  readonly #region: Region;
  /** The states before each change, with the time of the change. */
  readonly #history: { until: number; region: Region }[] = [];

  constructor(region: Region, readonly settings: CloudSettings) {
    this.#region = region;
  }

  /** The current region. Direct changes to it are visible to everybody at once. */
  get region(): Region {
    settle(this.#region, this.settings.now());
    return this.#region;
  }

  /** Returns the action of a request. Throws EC2's error when it does not exist. */
  actionOf(query: Query): Action {
    if (query.action === "") throw new Ec2Error("MissingAction", "The request must contain the parameter Action");
    const action = Object.hasOwn(ACTIONS, query.action) ? ACTIONS[query.action] : undefined;
    if (!action || query.version !== API_VERSION) {
      throw new Ec2Error("InvalidAction", `The action ${query.action} is not valid for this web service.`);
    }
    return action;
  }

  /** Runs a request. A read sees the region as it was `staleMs` milliseconds ago. */
  run(query: Query, caller: Caller, staleMs = 0): XmlElements {
    const action = this.actionOf(query);
    if (!allowed("ec2", query.action, caller.allow)) throw unauthorized(query.action, caller.principal);
    if (action.dryRun === false && query.optional("DryRun") !== undefined) {
      throw new Ec2Error("UnknownParameter", "The parameter DryRun is not recognized");
    }
    const now = this.settings.now();
    const region = action.mutating || staleMs <= 0 ? this.region : this.#past(now - staleMs);
    const { instanceDelayMs, skipShutdownDelayMs, forceDelayMs, changed } = this.settings;
    const accountId = caller.accountId ?? region.accountId;
    const apply = action.plan({ region, query, accountId, now, instanceDelayMs, skipShutdownDelayMs, forceDelayMs });
    if (query.flag("DryRun")) throw dryRun();
    if (!action.mutating) return apply();
    this.#remember(now);
    const answer = apply();
    changed?.(this.#region);
    return answer;
  }

  #remember(now: number): void {
    this.#history.push({ until: now, region: structuredClone(this.#region) });
    if (this.#history.length > MAX_HISTORY) this.#history.shift();
  }

  /** Returns the region at an earlier time: the copy from before the first change after that time. */
  #past(at: number): Region {
    const copy = this.#history.find((one) => one.until > at);
    if (!copy) return this.region;
    settle(copy.region, at);
    return copy.region;
  }
}

/** Returns true when a pattern of the policy matches the action of a service. */
export function allowed(service: string, action: string, patterns: readonly string[] | undefined): boolean {
  if (!patterns) return true;
  return patterns.some((pattern) => {
    const [of, name] = pattern.includes(":") ? pattern.split(":") : ["ec2", pattern];
    if (of !== service && of !== "*") return false;
    return new RegExp(`^${(name ?? "").replace(/[^\w*]/g, "").replaceAll("*", ".*")}$`, "i").test(action);
  });
}
