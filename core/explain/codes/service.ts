/**
 * The entry of `baton explain` for a system service that is not running.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 27, specific to Baton. */
export const SERVICE: CodeEntry = {
  code: 27,
  title: "a service is not running",
  meaning: "The service manager reports that a service has stopped, or is being restarted repeatedly. The " +
    "corresponding warning, code 127, means that the service is starting or stopping.",
  from: ["monitor service"],
  causes: [
    {
      what: "The service crashed, or was stopped or restarted outside Baton.",
      symptoms: ["service-down"],
      check: "`systemctl status SERVICE` and `journalctl -u SERVICE` show the reason; on Windows, see the event log",
      remedy: "fix the service; before you work on it by hand, run `baton freeze GROUP`",
    },
    {
      what: "The service crashes repeatedly, and systemd restarts it each time.",
      symptoms: ["service-restarts"],
      check: "`journalctl -u SERVICE` shows each exit",
      remedy: "fix the service or, if it exits by design, increase its monitor's `restarts` option (the number of " +
        "restarts tolerated within 5 minutes)",
    },
    {
      what: "A container has outlived its unit, and Baton can't identify it, so the group can't be stopped or moved.",
      symptoms: ["unstoppable"],
      check: "the container engine is down, or lists a container that the unit has left",
      remedy: "start the engine, stop the container, and give it a name in the unit",
    },
  ],
  commands: ["baton status", "baton why"],
  guide: [],
};
