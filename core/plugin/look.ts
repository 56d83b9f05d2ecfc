/** The interval between calls of `MonitorPlugin.look`, a monitor's quick local check between its regular checks. */
export const LOOK_MS = 5_000;
