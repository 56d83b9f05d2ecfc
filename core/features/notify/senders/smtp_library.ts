/** The parts of nodemailer that Baton uses. Only agents that send mail load them. */
export { default as MailComposer } from "nodemailer/lib/mail-composer";
export { default as SmtpConnection } from "nodemailer/lib/smtp-connection";
