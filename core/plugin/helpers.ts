/**
 * Functions in the context of every call, so that authors of plugins need no library for HTTP, DNS and files.
 *
 * All of them end when the signal of the call aborts. A plugin's own signal can only shorten a wait.
 *
 * @module
 */

/** Options of an HTTP request. */
export interface HttpRequest {
  /** The default is GET. */
  method?: "GET" | "HEAD" | "POST" | "PUT" | "DELETE";
  headers?: Record<string, string>;
  body?: string;
  /** CA certificates in PEM format for verifying the server. Default: the runtime's CA certificates. */
  ca?: string;
  signal?: AbortSignal;
}

/** An HTTP response, with any status code. */
export interface HttpResponse {
  status: number;
  /** The response headers, with lowercase names. */
  headers: Record<string, string>;
  /** The first 64 KiB of the body as text. */
  text: string;
  /** True if the body was longer than 64 KiB. */
  truncated: boolean;
  /** The time from sending the request to receiving the response headers, in milliseconds. */
  answerMs: number;
}

/** An HTTP and HTTPS client that uses no proxy, follows no redirects and reuses no connections. */
export interface HttpHelper {
  /**
   * Sends a request. Throws a `Fault` if there is no response; the `Fault` is marked `uncertain` if the request could
   * not be sent at all.
   */
  request(url: string, options?: HttpRequest): Promise<HttpResponse>;
}

/** The supported record types. A record with several fields is returned as one string, as `dig +short` prints it. */
export type DnsRecordType = "A" | "AAAA" | "CNAME" | "MX" | "NS" | "PTR" | "SRV" | "TXT";

/** A DNS client. */
export interface DnsHelper {
  /**
   * Returns the sorted records of a name, or an empty array if there are none. `server` is the address of the name
   * server to query (default: the system's name servers). Throws a `Fault` marked `uncertain` if no name server
   * responds.
   */
  resolve(name: string, type?: DnsRecordType, options?: { server?: string; signal?: AbortSignal }): Promise<string[]>;
}

/** Metadata of a file or directory. */
export interface FileFacts {
  kind: "file" | "folder" | "other";
  /** The size in bytes. */
  size: number;
  /** The modification time, in milliseconds since the Unix epoch. */
  modifiedMs: number;
}

/**
 * File access. A drop-in can read its own directory and the paths in `plugins.TYPE.allow.read`, and can write only to
 * its own directory.
 */
export interface FilesHelper {
  /** Returns the metadata of a path, or null if it does not exist. */
  stat(path: string): Promise<FileFacts | null>;
  /** Returns the text of a file of at most 1 MiB, or null when it does not exist. */
  read(path: string): Promise<string | null>;
  /** Replaces a file atomically: a reader sees either the old content or the new content. */
  write(path: string, text: string): Promise<void>;
}

/** Any value that JSON can represent. */
export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

/**
 * An in-memory cache that all calls share until the agent exits, for example for a client and its connection. Use an
 * object private to your module as the key, so that modules can't collide. Data that must survive a restart belongs in
 * {@linkcode PluginState}.
 */
export type PluginMemory = Map<object, unknown>;

/**
 * Data that one resource, monitor or tie-breaker keeps between calls. A drop-in's state survives restarts of its
 * process and of the agent. Use it for trends and counters; safety must not depend on it.
 */
export interface PluginState {
  /** Returns the stored value, or null if none has been stored. */
  get(): Promise<Json>;
  /** Stores a value of at most 16 KiB of JSON. */
  set(value: Json): Promise<void>;
}
