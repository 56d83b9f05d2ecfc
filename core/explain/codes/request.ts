import { inArea } from "../areas.ts";
import type { Cause, CodeEntry } from "../entry.ts";
import { AWS_ACCESS } from "./aws_access.ts";
import { AWS_THINGS } from "./aws_things.ts";

/** Answers of a witness's store. */
const STORES: readonly Cause[] = [
  {
    what: "The bucket or table of the witness does not exist in this region.",
    symptoms: ["no-store"],
    check: "look for it in the console, in the region of the option region",
    remedy: "create it, or correct bucket, table or region of the witness",
  },
  {
    what: "The object is not a record of Baton.",
    symptoms: ["not-a-record"],
    check: "look at the object or item in the message",
    remedy: "choose another prefix; stop all servers before you remove the object",
  },
  {
    what: "etcd refuses the user, or lacks its JSON gateway or its majority.",
    symptoms: ["store-refuses"],
    check: "etcdctl endpoint status, etcdctl alarm list, and the role of the user",
    remedy: "do what the message says after the semicolon",
  },
];

/** Answers of another program on the network. */
const NETWORK: readonly Cause[] = [
  {
    what: "No program listens on this port.",
    symptoms: ["connection-refused"],
    check: "on that machine, ss -ltn (Windows: netstat -an) shows the programs and addresses that listen",
    remedy: "start the service, or correct host, port or url",
  },
  {
    what: "This server has no route to the address, or can't resolve the name.",
    symptoms: ["unreachable"],
    check: "ip route get ADDRESS, and getent hosts NAME, on this server",
    remedy: "correct the route table of the subnet, the name, or the name service",
  },
  {
    what: "The answer of the service is not the expected one.",
    symptoms: ["answer-wrong"],
    check: "send the same request from this server, for example with curl -i URL",
    remedy: "repair the service, or correct status, contains, method, url, expect or query",
  },
  {
    what: "The service says that it is starting or recovering.",
    symptoms: ["starting"],
    check: "the log of the service shows its progress",
    remedy: "wait; recovery after a crash can take minutes",
  },
  {
    what: "The service is running, but has no free connection.",
    symptoms: ["overloaded"],
    check: "compare the number of its connections with its limit",
    remedy: "close idle connections, use a connection pool, or raise the limit",
  },
  {
    what: "The service rejects the check's login, or the secret can't be read.",
    symptoms: ["login-refused"],
    check: "log in from this server with the user and the password of the check",
    remedy: "correct the secret, or grant the user access; a restart of the service does not help",
  },
  {
    what: "The database is a replica where a primary is expected, or the reverse.",
    symptoms: ["role-wrong"],
    check: "SELECT pg_is_in_recovery() on PostgreSQL, SELECT @@read_only on MySQL",
    remedy: "promote or demote the database, or correct role",
  },
  {
    what: "The check can't log in to confirm the role of the database.",
    symptoms: ["role-unknown"],
    check: "the message says why the login fails",
    remedy: "correct the secret or the certificate, or free a connection",
  },
  {
    what: "The URL is invalid.",
    symptoms: ["url-invalid"],
    check: "it must begin with http:// or https://",
    remedy: "correct url",
  },
  {
    what: "The agent can't verify the certificate.",
    symptoms: ["certificate-invalid"],
    check: "openssl s_client -connect HOST:PORT shows its issuer and its expiry date",
    remedy: "renew the certificate, or set caFile to your own CA",
  },
];

/** 5: the guide's "the AWS CLI command failed". Baton has no command line client; here the service itself refused. */
export const REQUEST: CodeEntry = {
  code: 5,
  title: "a request was refused, or its target does not exist",
  meaning:
    "EC2, a store, a web server or this machine has refused a request: something in cluster.yaml does not exist, " +
    "may not " +
    "be used, or is in the wrong state. As a warning (105), Baton does not know whether this is so.",
  from: [
    "resource aws-vip",
    "resource aws-eip",
    "resource aws-ebs",
    "resource aws-secondary-ip",
    "resource aws-dns",
    "resource floating-ip",
    "resource service",
    "monitor aws-vip",
    "monitor aws-eip",
    "monitor aws-ebs",
    "monitor aws-az",
    "monitor aws-instance-event",
    "monitor aws-secondary-ip",
    "monitor aws-dns",
    "monitor http",
    "monitor tcp",
    "monitor postgresql",
    "monitor mysql",
    "quorum http",
    "quorum tcp",
    "quorum s3",
    "quorum dynamodb",
    "quorum etcd",
    "fence aws-stop",
  ],
  causes: [
    ...inArea("aws", [...AWS_ACCESS, ...AWS_THINGS]),
    ...inArea("network", NETWORK),
    ...inArea("stores", STORES),
  ],
  commands: ["baton check", "baton status", "baton explain NAME"],
  guide: ["vip-5", "vip-5-vpc", "vip-5-eni", "eip-5", "eip-5-allocation", "eip-5-eni", "az-5", "az-5-zone"],
};
