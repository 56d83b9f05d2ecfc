/**
 * The suites of tests. A suite's path is its only name: in `deno task suite`, in `.ci/labs` and in the docs.
 *
 * @module
 */

/** A directory of tests that run in the same way. */
export interface Suite {
  /** Its subject, and what it needs. */
  about: string;
  /** How many test files run at once. Without this, the suite is the program `main.ts` in its directory. */
  jobs?: number;
}

/** By path. A suite does not include the suites below it. */
export const SUITES: Readonly<Record<string, Suite>> = {
  "tests/unit": { about: "units and properties", jobs: 2 },
  "tests/sim": { about: "the simulator's own tests", jobs: 2 },
  "tests/sim/scenarios": { about: "transcripts of decisions, saved histories", jobs: 2 },
  "tests/sim/explore": { about: "every ordering of a few faults" },
  "tests/sim/mutations": { about: "listed bugs that the simulator must detect" },
  "tests/sim/random_mutations": { about: "random bugs that the tests must detect (root)" },
  "tests/integration": { about: "real sockets, processes, disks and clocks", jobs: 3 },
  "tests/integration/environment": { about: "tests that set environment variables", jobs: 1 },
  "tests/e2e/smoke": { about: "one failover, and a few simulated histories", jobs: 2 },
  "tests/e2e/agents": { about: "real agents on loopback", jobs: 2 },
  "tests/e2e/build": { about: "the executable and its packages", jobs: 1 },
  "tests/e2e/releases": { about: "compatibility with earlier releases (git)", jobs: 1 },
  "tests/e2e/console": { about: "the web console (chromium, fonts-lato)", jobs: 1 },
  "tests/interop/independent": { about: "moto, the AWS CLI, etcd, Ansible (Python)", jobs: 1 },
  "tests/interop/protocols": { about: "checks against real servers (root)", jobs: 1 },
  "tests/interop/ocf": { about: "the package resource-agents (root)", jobs: 1 },
  "tests/interop/bgp": { about: "BIRD against FRR (root)", jobs: 1 },
  "tests/lab/network": { about: "namespaces with link failures (root)" },
  "tests/lab/disk": { about: "disks that take seconds to sync (gcc)", jobs: 1 },
  "tests/lab/flood": { about: "20,000 packets a second (root, gcc)" },
  "tests/lab/overload": { about: "many groups on an overloaded machine" },
  "tests/lab/systemd": { about: "units and installation in containers (root)" },
  "tests/lab/services": { about: "Debian's services under faults (root)" },
  "tests/lab/shapes": { about: "services as they are packaged (root)" },
  "tests/lab/campaign": { about: "random faults over those services (root)" },
  "tests/lab/typos": { about: "a typo in each value of two recipes (root)" },
  "tests/lab/route": { about: "times a switchover with a slow route (root)" },
  "tests/lab/scorecard": { about: "measures docs/scorecard.md (root)" },
  "tests/lab/kernel": { about: "DRBD, watchdogs, memory, power (root)" },
  "tests/lab/mirror": { about: "PostgreSQL on a mirror disk (root)" },
  "tests/lab/windows": { about: "baton.exe under Wine (root)" },
};

/** Returns the path of the suite that a file or directory belongs to. */
export function suiteOf(path: string): string | undefined {
  return Object.keys(SUITES).filter((suite) => `${path}/`.startsWith(`${suite}/`)).sort().at(-1);
}
