/**
 * Converts failed requests of the `etcd` witness into a `Fault` with a message and a remedy for operators.
 *
 * @module
 */
import { defined } from "../../core/base/defined.ts";
import { isTimeout } from "../../core/base/deadline.ts";
import { DeadlineExceeded } from "../../core/aws/aws_call.ts";
import { classify } from "../../core/aws/failure.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { errorResponse } from "./responses.ts";
import type { EtcdResponse } from "./request.ts";

/** The gRPC status codes in etcd's responses. 16 is UNAUTHENTICATED. */
const GRPC = {
  invalid: 3,
  deadline: 4,
  denied: 7,
  exhausted: 8,
  failedPrecondition: 9,
  unavailable: 14,
  unauthenticated: 16,
};

/** A failure of one endpoint. */
export class EtcdFault extends Fault {
  constructor(
    code: number,
    message: string,
    details: Fault["details"],
    /** The token has expired, so a new one may help. The request did nothing. */
    readonly token = false,
    /** True when another member may succeed. */
    readonly elsewhere = false,
    /** True when the user's role does not cover the key. */
    readonly denied = false,
  ) {
    super(code, message, details);
  }
}

/** Returns the fault for an error response. */
export function refusalFault(where: string, what: string, { status, text }: EtcdResponse): EtcdFault {
  const { message, code } = parseError(text);
  const description = `${what} was refused by ${where}: ${message ?? "no reason given"} (HTTP ${status}` +
    `${code === undefined ? "" : `, gRPC ${code}`})`;
  const fault = (
    remedy: string,
    uncertain: boolean,
    more: { token?: boolean; elsewhere?: boolean; denied?: boolean } = {},
  ) =>
    new EtcdFault(
      FAULT_CODES.requestFailed,
      description,
      { symptom: "store-refuses", remedy, uncertain },
      more.token,
      more.elsewhere,
      more.denied,
    );
  if (/CommonName/.test(text)) {
    return fault(
      "use a client certificate without a CN: when authentication is enabled, etcd's JSON gateway rejects " +
        "certificates that have one",
      false,
    );
  }
  const stale = code === GRPC.unauthenticated || /revision of auth store is old/.test(message ?? "");
  if (stale) return fault("check the options user and passwordFile", true, { token: true });
  if (/user name is empty|authentication failed/.test(message ?? "")) {
    return fault("set the options user and passwordFile to valid credentials for this etcd cluster", true);
  }
  if (code === GRPC.denied || status === 403) {
    return fault("grant the etcd user a role that can read and write all keys under the configured prefix", true, {
      denied: true,
    });
  }
  if (code === GRPC.failedPrecondition && /authentication is not enabled/.test(message ?? "")) {
    return fault("remove the options user and passwordFile, or enable authentication in etcd", false);
  }
  if (code === GRPC.exhausted) {
    return fault("check whether etcd's storage is full (etcdctl alarm list), and whether etcd is overloaded", true);
  }
  if (code === GRPC.unavailable || code === GRPC.deadline || status >= 500) {
    return fault("check that a majority of etcd's members are up and can reach each other", true, {
      elsewhere: true,
    });
  }
  if (status === 404) return fault(`check that ${where} is etcd 3.4 or later with its JSON gateway enabled`, false);
  return fault("check that the endpoint is etcd 3.4 or later", code !== GRPC.invalid);
}

/** Returns the fault for a request that got no response. */
export function noResponseFault(where: string, what: string, error: unknown): Fault {
  if (error instanceof Fault) return error;
  const detail = error instanceof Error ? error.message : String(error);
  const timedOut = error instanceof DeadlineExceeded ||
    (isTimeout(error));
  return new Fault(
    FAULT_CODES.timeout,
    timedOut ? `${what} timed out at ${where}: ${detail}` : `${what} got no usable response from ${where}: ${detail}`,
    {
      symptom: "store-silent",
      uncertain: true,
      remedy: "check that the endpoint is a running etcd server that is reachable from this server, and for " +
        "https that its certificate is signed by caFile or a public CA",
      cause: error,
    },
  );
}

/** Returns true when the request certainly did not reach etcd, so that it can be sent to another member. */
export function notSent(error: unknown): boolean {
  return !(error instanceof Fault) && classify(error).unsent;
}

/** Returns the fault for a response that is not a valid etcd response. */
export function invalidResponseFault(where: string, what: string): Fault {
  return new Fault(
    FAULT_CODES.requestFailed,
    `${where} sent a response to ${what} that is not a valid etcd 3.4 response`,
    {
      symptom: "store-refuses",
      uncertain: true,
      remedy: "check that the endpoint is etcd itself, version 3.4 or later, and not a proxy",
    },
  );
}

function parseError(text: string): { message?: string; code?: number } {
  try {
    const { message, error, code } = errorResponse.parse(JSON.parse(text));
    const description = message ?? error;
    return { ...defined({ message: description, code }) };
  } catch {
    const line = text.trim().split("\n", 1)[0]!.slice(0, 200);
    return line === "" ? {} : { message: line };
  }
}
