/** The interval between calls of `MonitorPlugin.look`, a monitor's quick local check between its regular checks. */
export const QUICK_CHECK_INTERVAL_MS = 5_000;
