import type { CodeEntry } from "../entry.ts";

/** 27: ours. */
export const SERVICE: CodeEntry = {
  code: 27,
  title: "a service does not run",
  meaning: "The service manager says that a service has ended, or that it keeps restarting it. As a warning: the " +
    "service is on its way up or down.",
  from: ["monitor service"],
  causes: [
    {
      what: "The service has crashed, or somebody has stopped or restarted it.",
      symptoms: ["service-down"],
      check: "systemctl status SERVICE and journalctl -u SERVICE say why; on Windows, the event log",
      remedy: "repair the service; to work on it by hand, type baton freeze first",
    },
    {
      what: "The service crashes again and again, and systemd restarts it each time.",
      symptoms: ["service-restarts"],
      check: "journalctl -u SERVICE shows each end",
      remedy: "repair the service, or raise restarts of its monitor if it ends by design",
    },
  ],
  commands: ["baton status", "baton why"],
  guide: [],
};
