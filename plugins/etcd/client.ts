/**
 * Reads and writes the records of the `etcd` witness through etcd's JSON gateway. Tries the members in turn, and
 * authenticates if a user is set.
 *
 * @module
 */
import { defined } from "../../core/base/defined.ts";
import type * as z from "zod/mini";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { base64, fromBase64, rangeResponse, tokenResponse, txnResponse } from "./responses.ts";
import { EtcdFault, invalidResponseFault, noResponseFault, notSent, refusalFault } from "./fault.ts";
import { type EtcdRequest, postJson, type TlsFiles } from "./request.ts";
import { hostOf, resolver } from "../../core/base/resolver.ts";

/** How to reach etcd. */
export interface EtcdSettings {
  /** `http://host:port` or `https://host:port`, without a final slash. */
  endpoints: readonly string[];
  user?: string;
  /** These files are read for each connection, because certificates and passwords are renewed while the agent runs. */
  passwordFile?: string;
  caFile?: string;
  certFile?: string;
  keyFile?: string;
}

interface Call<Shape extends z.ZodMiniType> {
  /** A description for messages: `the read of /baton/c/g`. */
  what: string;
  path: string;
  body: unknown;
  answer: Shape;
  /** True for a request that changes nothing, so that it can be sent to another member if one does not respond. */
  read: boolean;
}

/** The time that a member gets to respond to a read before the next member is tried. */
const MEMBER_TIMEOUT_MS = 500;
/** The time limit of a request, even if its signal allows more. */
const REQUEST_TIMEOUT_MS = 30_000;

/** The client of one etcd cluster. */
export class EtcdClient {
  /** The index of the member to try first: the one that responded last. */
  #first = 0;
  #token: string | undefined;

  constructor(private readonly settings: EtcdSettings) {
    // Resolve all members in advance: the others are first needed after a failure, which may also affect DNS.
    for (const endpoint of settings.endpoints) resolver.watch(hostOf(new URL(endpoint)));
  }

  /**
   * Returns the latest version of a record. A range request without `serializable` is linearizable: it is confirmed by
   * a majority of the members.
   */
  async get(key: string, signal: AbortSignal): Promise<{ version: string; text: string } | null> {
    const what = `the read of ${key}`;
    const body = { key: base64(key) };
    const { kvs = [] } = await this.#send(
      { what, path: "/v3/kv/range", body, answer: rangeResponse, read: true },
      signal,
    );
    const [found] = kvs;
    return found ? { version: found.mod_revision, text: fromBase64(found.value ?? "") } : null;
  }

  /** Writes a record if it still has the revision `expected` (null: if it does not exist). Returns the new revision. */
  async put(key: string, expected: string | null, text: string, signal: AbortSignal): Promise<string | "conflict"> {
    const condition = expected === null
      ? { target: "CREATE", create_revision: "0" }
      : { target: "MOD", mod_revision: expected };
    const body = {
      compare: [{ key: base64(key), result: "EQUAL", ...condition }],
      // No etcd lease: it would delete the record of an unreachable server, with its epoch, which must never be
      // forgotten. It would also expire by the clock of etcd's leader, which is unrelated to Baton's clocks.
      success: [{ request_put: { key: base64(key), value: base64(text) } }],
    };
    const what = `the write of ${key}`;
    const { succeeded, header } = await this.#send(
      { what, path: "/v3/kv/txn", body, answer: txnResponse, read: false },
      signal,
    );
    return succeeded === true ? header.revision : "conflict";
  }

  /** Sends a request. If the token has expired, the request did nothing, and is retried with a new token. */
  async #send<Shape extends z.ZodMiniType>(call: Call<Shape>, signal: AbortSignal): Promise<z.output<Shape>> {
    const known = this.#token;
    try {
      return await this.#sendToAnyMember(call, known ?? await this.#authenticate(signal), signal);
    } catch (error) {
      if (!(error instanceof EtcdFault && error.token) || known === undefined) throw error;
      this.#token = undefined;
      return await this.#sendToAnyMember(call, await this.#authenticate(signal), signal);
    }
  }

  async #authenticate(signal: AbortSignal): Promise<string | undefined> {
    const { user, passwordFile } = this.settings;
    if (user === undefined || passwordFile === undefined) return undefined;
    const password = (await fileText(passwordFile)).replace(/\r?\n$/, "");
    const { token } = await this.#sendToAnyMember(
      {
        what: `the login of the etcd user "${user}"`,
        path: "/v3/auth/authenticate",
        body: { name: user, password },
        answer: tokenResponse,
        read: true,
      },
      undefined,
      signal,
    );
    return this.#token = token;
  }

  /** Tries the members in turn. A write goes to the next member only if it certainly did not reach the previous one. */
  async #sendToAnyMember<Shape extends z.ZodMiniType>(
    call: Call<Shape>,
    token: string | undefined,
    signal: AbortSignal,
  ): Promise<z.output<Shape>> {
    const { endpoints } = this.settings;
    const tls = await this.#tls();
    for (let tried = 1;; tried++) {
      const at = this.#first;
      const endpoint = endpoints[at]!;
      const last = tried === endpoints.length;
      try {
        const request = { url: endpoint + call.path, body: call.body, tls, ...defined({ token }) };
        return await exchange(
          call,
          endpoint,
          request,
          call.read && !last ? MEMBER_TIMEOUT_MS : REQUEST_TIMEOUT_MS,
          signal,
        );
      } catch (error) {
        if (signal.aborted) {
          this.#skipMember(at);
          throw noResponseFault(endpoint, call.what, signal.reason);
        }
        const isMemberUnavailable = !(error instanceof EtcdFault) || error.elsewhere;
        if (isMemberUnavailable) this.#skipMember(at);
        if (last || !isMemberUnavailable || !(call.read || notSent(error))) {
          throw noResponseFault(endpoint, call.what, error);
        }
      }
    }
  }

  #skipMember(at: number): void {
    // Another call may have changed it already.
    if (this.#first === at) this.#first = (at + 1) % this.settings.endpoints.length;
  }

  async #tls(): Promise<TlsFiles> {
    const { caFile, certFile, keyFile } = this.settings;
    return {
      ...(caFile === undefined ? {} : { ca: await fileText(caFile) }),
      ...(certFile === undefined ? {} : { cert: await fileText(certFile) }),
      ...(keyFile === undefined ? {} : { key: await fileText(keyFile) }),
    };
  }
}

async function exchange<Shape extends z.ZodMiniType>(
  call: Call<Shape>,
  endpoint: string,
  request: EtcdRequest,
  ms: number,
  signal: AbortSignal,
): Promise<z.output<Shape>> {
  const answer = await postJson(request, ms, signal);
  if (answer.status !== 200) throw refusalFault(endpoint, call.what, answer);
  try {
    return call.answer.parse(JSON.parse(answer.text)) as z.output<Shape>;
  } catch {
    throw invalidResponseFault(endpoint, call.what);
  }
}

async function fileText(path: string): Promise<string> {
  try {
    return await Deno.readTextFile(path);
  } catch (error) {
    throw new Fault(FAULT_CODES.internal, `${path} can't be read: ${error instanceof Error ? error.message : error}`, {
      symptom: "file-unusable",
      remedy: "check that the file exists and that the agent's user account can read it",
      cause: error,
    });
  }
}
