import type { NotifyHappenings } from "../cluster/reasons/notify.ts";
import { SERVICE_SENTENCES } from "./service.ts";
import type { Wording } from "./words.ts";

/** The sentences about receivers of notifications. */
export const NOTIFY_SENTENCES: Wording<NotifyHappenings> = {
  ...SERVICE_SENTENCES,
  "receiver-fails": ({ receiver, message }) =>
    `A notification has not reached ${receiver}, and Baton goes on trying. ${message}`,
  "receiver-works": ({ receiver }) => `Notifications reach ${receiver} again.`,
  "notifications-forgotten": ({ path, message }) =>
    `${path} can't be used, so notifications that the agent before had not sent yet are lost. ${message}`,
};
