/**
 * Parses the HTTP requests of one TCP connection, one at a time, and writes the responses. The runtime's HTTP server
 * parses everything that a connection has sent before other code runs: 2,400 small requests on each of 20 connections
 * can keep an agent from renewing its leases for 15 s. This module reads only as much as it needs next, and parses a
 * request only after it has responded to the previous one.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { STATUS_CODES } from "node:http";

/** The content type of a streaming response: server-sent events. */
export const EVENTS_TYPE = "text/event-stream";

/** The part of a connection that this module uses. */
export type Wire = Pick<Deno.Conn, "read" | "write">;

/** One request. Its body is read only on demand. */
export interface HttpRequest {
  method: string;
  /** The raw target of the request: a path, unless the client takes this server for a proxy. */
  target: string;
  headers: Headers;
  /** True for HTTP/1.0, where the `Host` header may be missing. */
  isHttp10: boolean;
  /** True when it has a body, of which nothing has been read yet. */
  hasBody: boolean;
  /**
   * Returns the body, or undefined when it has more than `maxBytes`; then the rest is not read. Rejects when it ends
   * early.
   */
  body(maxBytes: number): Promise<Uint8Array<ArrayBuffer> | undefined>;
}

/** The read sizes for headers and for bodies. */
const HEAD_PART_BYTES = 2_048;
const PART_BYTES = 64 * 1024;
/** The maximum length of a chunk-size line or a trailer line. */
const MAX_LINE_BYTES = 1_024;
const LINE_END = Buffer.from("\r\n");
const HEAD_END = Buffer.from("\r\n\r\n");
const REQUEST_LINE = /^([A-Z]{1,20}) ([!-~]+) HTTP\/1\.([01])$/;
const HEADER = /^([!#$%&'*+.^_`|~\w-]+):[ \t]*([\t -~\x80-\xff]*?)[ \t]*$/;
const LENGTH = /^\d{1,15}$/;
const CHUNK = /^([0-9a-fA-F]{1,8})[ \t]*(?:;.*)?$/;

/** One connection. */
export class HttpConnection {
  /** Bytes that were read but not parsed. */
  #buffered: Buffer = Buffer.alloc(0);
  #request: HttpRequest | undefined;

  /** @param maxHeadBytes The maximum size of the request line and the headers. */
  constructor(private readonly wire: Wire, private readonly maxHeadBytes: number) {}

  /** Returns the next request, or undefined when there is none, or none that can be parsed. */
  async next(): Promise<HttpRequest | undefined> {
    const head = await this.#readUntil(HEAD_END, this.maxHeadBytes, HEAD_PART_BYTES);
    const [first = "", ...lines] = head?.toString("latin1").split("\r\n") ?? [];
    const [, method, target, minor] = REQUEST_LINE.exec(first) ?? [];
    const headers = new Headers();
    for (const line of lines) {
      const [, name, value] = HEADER.exec(line) ?? [];
      if (name === undefined) return undefined;
      headers.append(name, value!);
    }
    const length = headers.get("Content-Length") ?? "0";
    const coding = headers.get("Transfer-Encoding");
    // Contradictory lengths are how requests are smuggled past a proxy.
    const isValid = LENGTH.test(length) && (coding === null || (coding.toLowerCase() === "chunked" && length === "0"));
    if (method === undefined || !isValid) return undefined;
    const request: HttpRequest = {
      method,
      target: target!,
      headers,
      isHttp10: minor === "0",
      hasBody: coding !== null || Number(length) > 0,
      body: async (maxBytes) => {
        if (!request.hasBody) return new Uint8Array();
        const body = await this.#body(coding === null ? Number(length) : undefined, maxBytes, request);
        if (body) request.hasBody = false;
        return body;
      },
    };
    return this.#request = request;
  }

  /**
   * Responds to the latest request. Returns true if the connection can be reused: the client wants that, and the body
   * was read completely. Calls `onProgress` whenever the client has read a part of the response.
   */
  async respond(response: Response, onProgress: () => void, keepAlive: boolean): Promise<boolean> {
    const { method, headers, isHttp10, hasBody } = this.#request!;
    const connectionHeader = headers.get("Connection")?.toLowerCase() ?? "";
    const isReusable = keepAlive && !hasBody && !isHttp10 && !connectionHeader.includes("close");
    const body = method === "HEAD" ? null : Buffer.from(await response.arrayBuffer());
    const lines = [...response.headers].filter(([name]) => name !== "content-length").map((pair) => pair.join(": "));
    if (body) lines.push(`Content-Length: ${body.length}`);
    if (!isReusable) lines.push("Connection: close");
    await this.#write(Buffer.concat([headOf(response, lines), body ?? Buffer.alloc(0)]), onProgress);
    return isReusable;
  }

  /**
   * Streams a response until it ends or the client disconnects. Calls `onWrite` before a part is sent, and `onIdle`
   * once the client has received it.
   */
  async respondStreaming(response: Response, onWrite: () => void, onIdle: () => void): Promise<void> {
    const parts = response.body!.getReader();
    try {
      onWrite();
      const lines = [...response.headers].map((pair) => pair.join(": "));
      await this.#write(headOf(response, [...lines, "Connection: close"]));
      onIdle();
      void this.#cancelOnDisconnect(parts);
      for (let part = await parts.read(); !part.done; part = await parts.read()) {
        onWrite();
        await this.#write(part.value, onWrite);
        onIdle();
      }
    } finally {
      await parts.cancel();
    }
  }

  /** Cancels a streaming response when the client disconnects. Clients send nothing more, so any input means that. */
  async #cancelOnDisconnect(parts: ReadableStreamDefaultReader): Promise<void> {
    try {
      await this.#read(1);
    } catch {
      // The connection is closed.
    }
    await parts.cancel();
  }

  async #write(bytes: Uint8Array, onProgress = () => {}): Promise<void> {
    for (let written = 0; written < bytes.length; onProgress()) {
      written += await this.wire.write(bytes.subarray(written, written + PART_BYTES));
    }
  }

  async #body(length: number | undefined, maxBytes: number, { headers }: HttpRequest) {
    if (length !== undefined && length > maxBytes) return undefined;
    if (headers.get("Expect")?.toLowerCase() === "100-continue") {
      await this.#write(Buffer.from("HTTP/1.1 100 Continue\r\n\r\n"));
    }
    const parts: Buffer[] = [];
    if (length !== undefined) await this.#readExactly(length, parts);
    for (let bytes = 0; length === undefined;) {
      const line = await this.#readUntil(LINE_END, MAX_LINE_BYTES, PART_BYTES);
      const [, size] = CHUNK.exec(line?.toString("latin1") ?? "") ?? [];
      if (size === undefined) throw new Error("the request body has invalid chunked encoding");
      bytes += parseInt(size, 16);
      if (bytes > maxBytes) return undefined;
      if (parseInt(size, 16) === 0) break;
      await this.#readExactly(parseInt(size, 16), parts);
      if (!await this.#readUntil(LINE_END, LINE_END.length, PART_BYTES)) {
        throw new Error("a chunk of the request body has the wrong length");
      }
    }
    // Trailers after the last chunk are not used.
    while (length === undefined) {
      const line = await this.#readUntil(LINE_END, MAX_LINE_BYTES, PART_BYTES);
      if (!line) throw new Error("the chunked request body is not terminated");
      if (line.length === 0) break;
    }
    return Uint8Array.from(Buffer.concat(parts));
  }

  /** Reads the next `bytes` bytes. */
  async #readExactly(bytes: number, into: Buffer[]): Promise<void> {
    for (let missing = bytes; missing > 0;) {
      if (this.#buffered.length === 0 && !await this.#read(PART_BYTES)) {
        throw new Error("the request body is truncated");
      }
      const part = this.#buffered.subarray(0, missing);
      this.#buffered = this.#buffered.subarray(part.length);
      missing -= part.length;
      into.push(part);
    }
  }

  /**
   * Reads everything up to the next `end`, including `end`. Returns undefined when it does not come within `maxBytes`.
   */
  async #readUntil(end: Buffer, maxBytes: number, partBytes: number): Promise<Buffer | undefined> {
    for (let scanned = 0;;) {
      const at = this.#buffered.indexOf(end, Math.max(0, scanned - end.length));
      if (at !== -1 && at + end.length <= maxBytes) {
        const content = this.#buffered.subarray(0, at);
        this.#buffered = this.#buffered.subarray(at + end.length);
        return content;
      }
      scanned = this.#buffered.length;
      if (at !== -1 || scanned >= maxBytes || !await this.#read(partBytes)) return undefined;
    }
  }

  async #read(bytes: number): Promise<boolean> {
    const part = Buffer.alloc(bytes);
    const read = await this.wire.read(part);
    if (read === null) return false;
    this.#buffered = Buffer.concat([this.#buffered, part.subarray(0, read)]);
    return true;
  }
}

function headOf({ status }: Response, lines: readonly string[]): Buffer {
  const head = [`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ""}`, ...lines, "", ""].join("\r\n");
  return Buffer.from(head, "latin1");
}
