/** The words for problems that monitors have found, or have themselves. */
import { duration } from "../../base/durations.ts";
import type { Said } from "../../cluster/reasons/kinds.ts";
import { quoted } from "../words.ts";
import type { Words } from "./told.ts";

type Kinds =
  | "monitor-error"
  | "group-unchecked"
  | "monitor-unsure"
  | "monitor-forced"
  | "recovery-loop"
  | "failback-waits"
  | "not-listening";

function said(failure: Said | null): string {
  return failure === null || failure.message === "" ? "" : ` ${quoted(failure)}`;
}

/** The words. */
export const MONITOR_WORDS: Words<Kinds> = {
  "monitor-error": ({ failure, failures, server, kept }, { name, group }) => {
    const there = server === undefined ? "" : ` on ${server}`;
    if (kept) {
      const cause = kept === "refused" ? "It fails for its own credentials or trust" : "No recovery has made it pass";
      return {
        what: `the monitor ${name} is in error${there}`,
        why: `${cause}, so ${group ?? "its group"} stays up without a working check.${said(failure)}`,
        todo: [`fix the check${kept === "refused" ? "" : " or the service"}: baton explain ${name}${there}`],
      };
    }
    const failed = server !== undefined
      ? "fails there"
      : failures === 1
      ? "failed once"
      : `failed ${failures} times in a row`;
    return {
      what: `the monitor ${name} is in error${there}`,
      why: `It ${failed}${group === undefined ? "" : `, so clients of ${group} may not be served`}.${said(failure)}`,
      todo: [`repair the cause: baton explain ${name}${there}`],
    };
  },
  "group-unchecked": ({ server, failure, unserved }, { name, group = "its group" }) => ({
    what: unserved ? `${group} does not answer on ${server}` : `nobody knows whether ${group} serves on ${server}`,
    why: `No check of it has passed for long: ${name} ${unserved ? "gets no answer" : "can't check its target"}. ` +
      `That starts no recovery.${said(failure)}`,
    todo: unserved
      ? [
        `if the service hangs: baton move ${group} SERVER; or baton stop ${group}, then baton start ${group}`,
        `to let Baton do that: add onTimeout: recover to the recovery of ${name}`,
      ]
      : [`repair the check: baton explain ${name} on ${server}`],
  }),
  "not-listening": ({ server, address, port }, { name, group = "its group" }) => ({
    what: `${group} does not listen on ${address}`,
    why: `${name} passes on loopback port ${port} of ${server}, but clients of ${address} can't connect. ` +
      "A service can't bind an address that is added after it starts.",
    todo: [
      `on every server, make the service listen on ${address.includes(":") ? "::" : "0.0.0.0"} ` +
      `(PostgreSQL: listen_addresses = '*'), then restart it on ${server}`,
      `or bind it to ${address}, and allow that before the address is there: ` +
      `sysctl net.${address.includes(":") ? "ipv6" : "ipv4"}.ip_nonlocal_bind=1`,
    ],
  }),
  "monitor-unsure": ({ status, failure }, { name }) => ({
    what: status === "warning" ? `the monitor ${name} warns` : `the monitor ${name} can't check its target`,
    why: status === "warning" ? quoted(failure) : `An error would not be noticed. ${quoted(failure)}`,
    todo: [`repair the cause: baton explain ${name}`],
  }),
  "monitor-forced": ({ by }, { name }) => ({
    what: `${by} makes the monitor ${name} fail`,
    why: "Its own checks do not count meanwhile.",
    todo: [`when the test is over: baton fail ${name} --clear`],
  }),
  "failback-waits": ({ to, monitor, passesMs }, { name }) => ({
    what: `the failback of ${name} to ${to} waits`,
    why: monitor === null
      ? `${name} has failed on ${to}. Nothing can show on a standby that it has recovered, and a blind return ` +
        "would interrupt a working service. The failback waits for baton reset."
      : `The monitor ${monitor} must first pass${passesMs === null ? "" : ` for ${duration(passesMs)}`}.`,
    todo: [
      monitor === null
        ? `when ${to} is fixed: baton reset ${name}`
        : `if it keeps failing: baton explain ${monitor} on ${to}`,
    ],
  }),
  "recovery-loop": ({ times }, { name }) => ({
    what: `the recovery of ${name} does not help`,
    why:
      `It has begun ${times} times within an hour. Each time the monitor was normal for a while, then in error again.`,
    todo: [`find the cause, for recovery can't remove it: baton explain ${name}`],
  }),
};
