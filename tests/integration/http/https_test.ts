/** The HTTPS endpoint for remote clients: its certificate, and tokens that change while it runs. */
import assert from "node:assert/strict";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { directRequest } from "../../../core/base/direct_request.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { StatusError } from "../../../core/http/refusal.ts";
import { serveStatus, type StatusParts, type StatusServer } from "../../../core/http/serve.ts";
import { hashesPath, hashOf, newToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";
import { viewOf } from "../../unit/http/agent_view.ts";
import { agentOf, journalOf } from "../../unit/http/endpoint.ts";
import { certificates } from "../plugins/certificates.ts";

const WAIT = { withinMs: 120_000, everyMs: 100 };
const AT = { host: "127.0.0.1", port: 0 };

interface Bench {
  server: StatusServer;
  dir: string;
  reasons: Reason[];
  /** Returns the response's status, or undefined if no connection can be made with this CA. */
  ask(ca: string, token?: string): Promise<number | undefined>;
}

function onHttps(
  work: (bench: Bench, ca: string) => Promise<void>,
  prepare: (dir: string) => Promise<void> = async () => {},
): Promise<void> {
  return inDirectory(async (dir) => {
    await prepare(dir);
    const { ca } = await certificates(dir);
    const reasons: Reason[] = [];
    const agent = agentOf({ view: () => viewOf(), journal: journalOf((recorded) => void reasons.push(...recorded)) });
    const https = { at: { host: "localhost", port: 0 }, certificate: `${dir}/server.pem`, key: `${dir}/server.key` };
    const server = await serveStatus({
      features: FEATURES,
      at: AT,
      https,
      agent,
      token: "t",
      stateDir: dir,
      version: "1",
      names: [],
    });
    const ask = (ca: string, token?: string) =>
      new Promise<number | undefined>((resolve) => {
        const headers = token === undefined ? {} : { Authorization: `Bearer ${token}` };
        const request = directRequest(`${server.httpsUrl}/api/v1/status`, { ca, headers }, (response) => {
          resolve(response.statusCode);
          response.destroy();
        });
        request.on("error", () => resolve(undefined));
        request.end();
      });
    try {
      await work({ server, dir, reasons, ask }, ca);
    } finally {
      await server.close();
    }
  });
}

Deno.test("https: a token works soon after it is written, and stops working when it is replaced", () =>
  onHttps(async ({ dir, reasons, ask }, ca) => {
    const [first, second] = [newToken("view"), newToken("view")];
    assert.equal(await ask(ca, first), 401);
    for (const [token, former] of [[first, second], [second, first]] as const) {
      await Deno.writeTextFile(hashesPath(dir), JSON.stringify({ view: hashOf(token) }));
      // Poll slowly, because wrong tokens are rate-limited.
      await sleep(2_500);
      await until("the new token works", async () => await ask(ca, token) === 200, WAIT);
      assert.equal(await ask(ca, former), 401);
    }
    await Deno.writeTextFile(hashesPath(dir), '{"view": "short"}');
    await until("the damage is reported", () => reasons.some(({ kind }) => kind === "access-unusable"), WAIT);
    assert.equal(await ask(ca, second), 200, "the earlier tokens stay in use");
  }));

const UNUSABLE: Readonly<Record<string, (path: string) => Promise<void>>> = {
  damaged: (path) => Deno.writeTextFile(path, "{"),
  unreadable: (path) => Deno.mkdir(path),
};

for (const [kind, spoil] of Object.entries(UNUSABLE)) {
  Deno.test(`https: with a token file that is ${kind}, it starts without tokens, reports that, and loads the next file`, () =>
    onHttps(async ({ dir, reasons, ask }, ca) => {
      const token = newToken("view");
      assert.equal(await ask(ca, token), 401);
      await until("the damage is reported", () => reasons.some(({ kind }) => kind === "access-unusable"), WAIT);
      await Deno.remove(hashesPath(dir));
      await Deno.writeTextFile(hashesPath(dir), JSON.stringify({ view: hashOf(token) }));
      // Poll slowly, because wrong tokens are rate-limited.
      await sleep(2_500);
      await until("the new token works", async () => await ask(ca, token) === 200, WAIT);
      assert.equal(reasons.length, 1, "it is told once");
    }, (dir) => spoil(hashesPath(dir))));
}

Deno.test("https: a renewed certificate is used without a restart, and a damaged one is not", () =>
  onHttps(async ({ dir, reasons, ask }, ca) => {
    assert.equal(await ask(ca), 401);
    await Deno.writeTextFile(`${dir}/server.pem`, "nothing");
    await until("the damage is reported", () => reasons.some(({ kind }) => kind === "access-unusable"), WAIT);
    assert.equal(await ask(ca), 401, "the earlier certificate stays in use");
    const renewed = await certificates(dir);
    await until("the new one is used", async () => await ask(renewed.ca) === 401, WAIT);
    assert.equal(await ask(ca), undefined);
  }));

Deno.test("https: without a usable certificate there is no endpoint, and the message names the file", () =>
  inDirectory(async (dir) => {
    await certificates(dir);
    const open = (certificate: string) => {
      const https: StatusParts["https"] = { at: AT, certificate: `${dir}/${certificate}`, key: `${dir}/server.key` };
      return serveStatus({
        features: FEATURES,
        at: AT,
        https,
        agent: agentOf({}),
        token: "t",
        stateDir: dir,
        version: "1",
        names: [],
      });
    };
    for (
      const [file, expected] of [["none.pem", /none\.pem.*`https`/], [
        "ca.pem",
        /certificate/,
      ]] as const
    ) {
      await assert.rejects(open(file), (error: Error) => error instanceof StatusError && expected.test(error.message));
    }
  }));

Deno.test("https: a private key that others may read or change is refused, with the fix", () =>
  inDirectory(async (dir) => {
    await certificates(dir);
    const key = `${dir}/server.key`;
    const https: StatusParts["https"] = { at: AT, certificate: `${dir}/server.pem`, key };
    const open = () =>
      serveStatus({
        features: FEATURES,
        at: AT,
        https,
        agent: agentOf({}),
        token: "t",
        stateDir: dir,
        version: "1",
        names: [],
      });
    for (const [mode, remedy] of [[0o644, "chmod o-r"], [0o602, "chmod go-w"]] as const) {
      await Deno.chmod(key, mode);
      await assert.rejects(open(), (error: Error) => {
        assert.ok(error instanceof StatusError);
        assert.ok(error.message.includes(`run \`${remedy} ${key}\``), error.message);
        return true;
      });
    }
    // Distributions give such keys a dedicated group.
    await Deno.chmod(key, 0o640);
    await (await open()).close();
  }));
