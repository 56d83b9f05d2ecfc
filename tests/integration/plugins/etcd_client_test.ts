/** Which etcd members the client contacts, and with what, when some of them fail. */
import assert from "node:assert/strict";
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";
import { Fault } from "../../../core/base/fault.ts";
import { EtcdClient } from "../../../plugins/etcd/client.ts";
import { inDirectory } from "../../kit/directory.ts";
import { certificates } from "./certificates.ts";

type Member = (request: IncomingMessage, response: ServerResponse) => void;

const WRITTEN = { header: { revision: "7" }, succeeded: true };
const signal = () => AbortSignal.timeout(20_000);

const healthyMember: Member = (_request, response) => void response.end(JSON.stringify(WRITTEN));
const breaking: Member = (request) => void request.socket.destroy();
const refusing = (status: number, code: number): Member => (_request, response) => {
  response.statusCode = status;
  response.end(JSON.stringify({ message: "no", code }));
};

/**
 * Runs a test with fake members, where null is a member that is down. `contacted` lists the members that got a request,
 * in order.
 */
async function withMembers(
  members: readonly (Member | null)[],
  work: (client: EtcdClient, contacted: number[]) => Promise<void>,
): Promise<void> {
  const contacted: number[] = [];
  const servers = members.map((member, at) =>
    createServer((request, response) => {
      contacted.push(at);
      request.resume().on("end", () => member?.(request, response));
    })
  );
  const endpoints: string[] = [];
  for (const server of servers) {
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    endpoints.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }
  const close = (server: (typeof servers)[number]) =>
    new Promise<void>((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  await Promise.all(servers.filter((_, at) => members[at] === null).map(close));
  try {
    await work(new EtcdClient({ endpoints }), contacted);
  } finally {
    await Promise.all(servers.filter((_, at) => members[at] !== null).map(close));
  }
}

const write = (client: EtcdClient) => client.put("/baton/c/g", null, "x", signal());
const read = (client: EtcdClient) => client.get("/baton/c/g", signal());

Deno.test("etcd: a failed read moves on to the next member, whatever the failure, and later reads begin there", async () => {
  for (const first of [null, breaking, refusing(503, 14)]) {
    await withMembers([first, healthyMember], async (client, contacted) => {
      assert.equal(await read(client), null);
      assert.equal(await read(client), null);
      assert.deepEqual(contacted.filter((at) => at === 1).length, 2);
      assert.deepEqual(contacted.slice(-2), [1, 1]);
    });
  }
});

Deno.test("etcd: a write moves on only from a member that can't have received it", async () => {
  await withMembers([null, healthyMember], async (client, contacted) => {
    assert.equal(await write(client), "7");
    assert.deepEqual(contacted, [1]);
  });
  for (const first of [breaking, refusing(503, 14)]) {
    await withMembers([first, healthyMember], async (client, contacted) => {
      await assert.rejects(write(client), (error) => error instanceof Fault && error.uncertain);
      assert.deepEqual(contacted, [0], "a second one could undo what came after the first");
    });
  }
});

Deno.test("etcd: a permanent refusal is not retried on another member; if none responds, the last one is named", async () => {
  await withMembers([refusing(403, 7), healthyMember], async (client, contacted) => {
    await assert.rejects(read(client), /was refused by .* gRPC 7/);
    assert.deepEqual(contacted, [0]);
  });
  await withMembers([breaking, refusing(503, 14)], async (client, contacted) => {
    await assert.rejects(read(client), /was refused by .* gRPC 14/);
    assert.deepEqual(contacted, [0, 1]);
  });
});

Deno.test("etcd: a member that requires a client certificate gets this server's", () =>
  inDirectory(async (directory) => {
    const { ca, cert, key } = await certificates(directory);
    let from: string | undefined;
    const answer: RequestListener = (request, response) => {
      from = String((request.socket as TLSSocket).getPeerCertificate().subject?.CN);
      healthyMember(request, response);
    };
    const server = createTlsServer({ ca, cert, key, requestCert: true, rejectUnauthorized: true }, answer);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    try {
      const client = new EtcdClient({
        endpoints: [`https://localhost:${(server.address() as AddressInfo).port}`],
        caFile: join(directory, "ca.pem"),
        certFile: join(directory, "server.pem"),
        keyFile: join(directory, "server.key"),
      });
      assert.equal(await write(client), "7");
      assert.equal(from, "localhost");
    } finally {
      await new Promise((resolve) => server.close(resolve));
    }
  }));
