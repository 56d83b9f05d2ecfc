/** Alerts and receivers for tests. */
import type { Destination, ReceiverConfig } from "../../../core/config/receiver.ts";
import { type Alert, type Notification, notificationOf } from "../../../core/features/notify/alert.ts";

export function alert(name: string, more: Partial<Alert> = {}): Alert {
  return {
    key: `group-down/group/${name}`,
    status: "firing",
    kind: "group-down",
    severity: "critical",
    subject: { kind: "group", name },
    what: `${name} is down`,
    why: "No server is ready.",
    todo: [`type baton explain ${name}`],
    since: new Date().toISOString(),
    ...more,
  };
}

export function receiverConfig(more: Partial<ReceiverConfig> = {}): ReceiverConfig {
  const to: Destination = { kind: "command", command: ["page"] };
  return { name: "ops", to, severity: "warning", except: [], afterMs: 0, timeoutMs: 60_000, ...more };
}

export function notification(...alerts: Alert[]): Notification {
  const link = "https://{server}.example.com/";
  return notificationOf(receiverConfig({ link }), { cluster: "shop", server: "server1" }, alerts);
}

/** Returns alerts as short texts. */
export function brief(alerts: readonly Alert[]): string[] {
  return alerts.map(({ status, subject }) => `${status} ${subject.name}`);
}
