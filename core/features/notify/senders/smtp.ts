/**
 * Sends a notification by email.
 *
 * @module
 */
import { rootCertificates } from "node:tls";
import type { ServiceSettings } from "../../../aws/service_sdk.ts";
import { until } from "../../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../../base/fault.ts";
import type { SmtpDestination } from "../../../config/receiver.ts";
import { subjectOf, textOf } from "../alert.ts";
import { readCaFile, Secrets, type Sender } from "./sender.ts";
import { resolver } from "../../../base/resolver.ts";
import { fallbackAddress } from "./dns_fallback.ts";

const load = () => import("./smtp_library.ts");

/** Returns the sender. The email counts as delivered if the server accepts it for at least one recipient. */
export function smtpSender(destination: SmtpDestination, aws: ServiceSettings): Sender {
  const { server: { host, port }, from, to, tls, login, caFile } = destination;
  const secrets = new Secrets(destination, aws);
  resolver.watch(host);
  return {
    prepare: () => Promise.all([load(), secrets.prepare()]),
    async send(notification, signal) {
      const { MailComposer, SmtpConnection } = await load();
      const auth = login && { user: login.user, pass: await secrets.read(login.password, signal) };
      const mail = await new MailComposer({
        from,
        to,
        subject: subjectOf(notification),
        text: textOf(notification),
        messageId: `<${notification.id}@${from.split("@")[1]}>`,
        // RFC 3834: suppresses automatic replies.
        headers: { "Auto-Submitted": "auto-generated" },
      }).compile().build();
      const address = await fallbackAddress(host, port, signal);
      const connection = new SmtpConnection({
        ...address === undefined ? { host } : { host: address, servername: host },
        port,
        secure: tls === "implicit",
        requireTLS: tls === "starttls",
        ignoreTLS: tls === "none",
        tls: caFile === undefined ? {} : { ca: [...rootCertificates, await readCaFile(caFile)] },
      });
      const sent = new Promise<void>((resolve, reject) => {
        const next = (step: () => void) => (error?: Error | null) => error ? reject(error) : step();
        const send = () => connection.send({ from, to }, mail, next(resolve));
        connection.on("error", reject);
        connection.on("end", () => reject(new Error("the server closed the connection")));
        connection.connect(next(auth ? () => connection.login(auth, next(send)) : send));
      });
      try {
        await until(sent, signal);
      } catch (cause) {
        signal.throwIfAborted();
        const message = secrets.redact((cause as Error).message).slice(0, 300);
        throw new Fault(
          FAULT_CODES.notification,
          `the mail server ${host}:${port} did not accept the message: ${message}`,
          {
            symptom: "not-delivered",
          },
        );
      } finally {
        connection.close();
      }
    },
  };
}
