/**
 * As much of each protocol as a client needs to learn that it is served.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** A dialogue over one connection. */
export interface Protocol {
  port: number;
  /** Returns request number `count` of a connection, from 0. */
  request(count: number): Uint8Array;
  /** Matches a good answer, read as Latin-1. */
  served: RegExp;
  /** Matches an answer after which no good one follows. */
  refused: RegExp;
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Returns a message of PostgreSQL, whose length counts itself. */
function message(type: string, body: string): Buffer {
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), Buffer.from(body, "latin1")]);
}

/** Returns a query, preceded by the login if it is the first one of its connection. */
export function query(text: string, isFirst = false): Uint8Array {
  return Buffer.concat([...isFirst ? [message("", "\0\x03\0\0user\0postgres\0\0")] : [], message("Q", `${text}\0`)]);
}

/** Queries that a replica answers with no row. */
export const SQL: Protocol = {
  port: 5432,
  request: (count) => query("select 1 where not pg_is_in_recovery()", count === 0),
  served: /SELECT 1/,
  refused: /SELECT 0|FATAL/,
};

export const INSERT = "insert into orders values (now())";

/** Commits: a database whose disk is blocked still answers reads. */
export const SQL_WRITES: Protocol = {
  ...SQL,
  request: (count) => query(INSERT, count === 0),
  served: /(INSERT 0 1|COMMIT|SELECT 1)\0Z.{4}[IT]$/s,
  refused: /ERROR|FATAL|PANIC|ROLLBACK/,
};

/** Returns a packet of MySQL. */
function packet(sequence: number, body: string): Buffer {
  return Buffer.from(`${String.fromCharCode(body.length, 0, 0, sequence)}${body}`, "latin1");
}

/** Commits, as the user `lab`. It has no password, so the login need not wait for the greeting. */
export const MYSQL: Protocol = {
  port: 3306,
  request: (count) =>
    Buffer.concat([
      // The flags of protocol 4.1, the largest packet, the character set, filler, the user, an empty password.
      ...count === 0 ? [packet(1, `\x01\x82\0\0\0\0\0\x01\x21${"\0".repeat(23)}lab\0\0`)] : [],
      packet(0, "\x03insert into lab.orders values (now())"),
    ]),
  // An OK packet with one affected row.
  served: new RegExp(`${packet(1, "\0\x01\0\x02\0\0\0").toString("latin1")}$`),
  refused: /\xff..#\w{5}/s,
};

/** Requests for the first page. */
export const HTTP: Protocol = {
  port: 80,
  request: () => Buffer.from("GET / HTTP/1.1\r\nHost: lab\r\n\r\n"),
  served: /^HTTP\/1.. 200 .*<\/html>\n$/s,
  refused: /^HTTP\/1.. [^2]/,
};

/** The path of a download that outlasts any event, at 10 kB/s. BusyBox runs programs only from this directory. */
export const DOWNLOAD_PATH = "/cgi-bin/download";

/** The beginning of that download. */
export const DOWNLOAD: Protocol = {
  ...HTTP,
  request: () => Buffer.from(`GET ${DOWNLOAD_PATH} HTTP/1.1\r\nHost: lab\r\n\r\n`),
  served: /^HTTP\/1.. 200 /,
};

/** NEGOTIATE for SMB 2.1, then ECHO. */
export const SMB: Protocol = {
  port: 445,
  request(count) {
    const packet = Buffer.alloc(count === 0 ? 102 : 68);
    packet.write("\xfeSMB\x40", "latin1");
    packet.writeUInt16LE(count === 0 ? 0 : 13, 12); // the command
    packet.writeUInt16LE(1, 14); // credits that are asked for
    packet.writeUInt32LE(count, 24); // the id of the message
    packet.writeUInt16LE(count === 0 ? 36 : 4, 64); // the size of the body
    if (count === 0) {
      packet.writeUInt16LE(1, 66); // one dialect
      // Samba hands all connections with the same client ID to one process.
      crypto.getRandomValues(packet.subarray(76, 92));
      packet.writeUInt16LE(0x210, 100);
    }
    return Buffer.concat([int32(packet.length), packet]);
  },
  // The status is the second word after the name of the protocol.
  served: /^.{5}SMB.{4}\0{4}/s,
  refused: /^.{5}SMB.{4}(?!\0{4}).{4}/s,
};
