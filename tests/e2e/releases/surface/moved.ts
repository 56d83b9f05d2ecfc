/** The files of 0.1.0 that declare a part of its surface, and where that part is today. */
export const MOVED: Readonly<Record<string, string>> = {
  "core/agent/agent_view.ts": "core/agent/view.ts",
  "core/agent/apply/coordinator.ts": "core/features/apply/coordinator.ts",
  "core/agent/histogram.ts": "core/agent/lateness.ts",
  "core/cli/apply.ts": "core/features/apply/command.ts",
  "core/cli/commands.ts": "core/app/commands.ts",
  "core/cli/drill.ts": "core/features/drill/command.ts",
  "core/cli/drill/drill_text.ts": "core/features/drill/text.ts",
  "core/cli/drill/rehearsal.ts": "core/features/drill/run_drill.ts",
  "core/cli/init.ts": "core/features/setup/init_command.ts",
  "core/cli/main.ts": "core/app/main.ts",
  "core/cli/mirror.ts": "core/features/mirror/command.ts",
  "core/cli/mirror/sides.ts": "core/features/mirror/status.ts",
  "core/cli/mirror/status.ts": "core/features/mirror/status.ts",
  "core/cli/plugin/conformance.ts": "core/features/plugin_kit/conformance.ts",
  "core/cli/plugin/test.ts": "core/features/plugin_kit/test.ts",
  "core/cli/plugin/try.ts": "core/features/plugin_kit/try.ts",
  "core/cli/report/report.ts": "core/features/report/command.ts",
  "core/compat/status.ts": "core/status/compat/status.ts",
  "core/http/status_report.ts": "core/status/report.ts",
  "core/notify/senders/command.ts": "core/features/notify/senders/mod.ts",
  "core/preflight/report.ts": "core/agent/reports.ts",
  "plugins/fence/script.ts": "plugins/script/fence.ts",
  "plugins/lib/drbd/judgement.ts": "plugins/mirror-disk/health.ts",
  "plugins/lib/drbd/state.ts": "plugins/mirror-disk/state.ts",
  "plugins/lib/exec_program.ts": "plugins/exec/program.ts",
  "plugins/monitors/exec.ts": "plugins/exec/monitor.ts",
  "plugins/monitors/script.ts": "plugins/script/monitor.ts",
  "plugins/resources/script_events.ts": "plugins/script/environment.ts",
};

/** The types of 0.1.0 that declare a part of its surface, and their names today. */
export const RENAMED: Readonly<Record<string, string>> = {
  Judgement: "MirrorHealth",
  Rehearsed: "DrillRun",
  Tried: "CallResult",
};
