import assert from "node:assert/strict";
import { join } from "node:path";
import { identify, IdentityError } from "../../../core/agent/identity.ts";
import { KeyError, MIN_KEY_BYTES, newKey, readKeys } from "../../../core/agent/keys/key.ts";
import type { ServerConfig } from "../../../core/config/config.ts";
import { inDirectory } from "../../kit/directory.ts";

const SERVERS: ServerConfig[] = [
  { name: "server1", interconnect: [{ host: "10.0.110.10", port: 7710 }] },
  { name: "server2", interconnect: [{ host: "10.0.120.20", port: 7710 }], hostname: "ip-10-0-120-20.ec2.internal" },
];

Deno.test("--server selects the server, and an unknown name is refused with the list of known ones", () => {
  assert.equal(identify(SERVERS, { hostname: "server1", addresses: [] }, "server2"), "server2");
  assert.throws(
    () => identify(SERVERS, { hostname: "server1", addresses: [] }, "server3"),
    (error: Error) => error instanceof IdentityError && /--server server3.*server1, server2/.test(error.message),
  );
});

Deno.test("the host name selects the server: by name, in any case, without its domain, or by the `hostname` key", () => {
  for (const hostname of ["server1", "SERVER1", "server1.ec2.internal"]) {
    assert.equal(identify(SERVERS, { hostname, addresses: ["10.0.120.20"] }), "server1");
  }
  assert.equal(identify(SERVERS, { hostname: "ip-10-0-120-20.ec2.internal", addresses: [] }), "server2");
  const short = [SERVERS[0]!, { ...SERVERS[1]!, hostname: "ip-10-0-120-20" }];
  assert.equal(identify(short, { hostname: "ip-10-0-120-20.ec2.internal", addresses: [] }), "server2");
});

Deno.test("a server whose `hostname` is another machine is not found by its own name", () => {
  assert.throws(() => identify(SERVERS, { hostname: "server2", addresses: [] }), IdentityError);
});

Deno.test("an interconnect address selects the server if the host name matches none", () => {
  assert.equal(identify(SERVERS, { hostname: "other", addresses: ["127.0.0.1", "10.0.120.20"] }), "server2");
});

Deno.test("for a machine that matches no server, or two, the error names what was compared and what to do", () => {
  assert.throws(
    () => identify(SERVERS, { hostname: "other", addresses: ["10.9.9.9"] }),
    /other.*10\.9\.9\.9.*--server/,
  );
  assert.throws(
    () => identify(SERVERS, { hostname: "other", addresses: ["10.0.110.10", "10.0.120.20"] }),
    /server1 and server2.*--server/,
  );
});

async function keyFile(dir: string, text: string, mode = 0o600): Promise<string> {
  const path = join(dir, "baton.key");
  await Deno.writeTextFile(path, text);
  if (Deno.build.os !== "windows") await Deno.chmod(path, mode);
  return path;
}

Deno.test("a new key is accepted with or without a final newline, and no two are alike", () =>
  inDirectory(async (dir) => {
    const key = newKey();
    assert.match(key, /^[0-9a-f]{64}$/);
    assert.notEqual(key, newKey());
    for (const text of [key, `${key}\n`, `${key}\r\n`]) {
      assert.deepEqual(await readKeys(await keyFile(dir, text)), [new TextEncoder().encode(key)]);
    }
  }));

Deno.test({
  name: "a key file that others can read or change is refused, with the command that fixes it",
  ignore: Deno.build.os === "windows",
  fn: () =>
    inDirectory(async (dir) => {
      for (const mode of [0o644, 0o640, 0o604, 0o620, 0o660]) {
        const path = await keyFile(dir, newKey(), mode);
        await assert.rejects(
          readKeys(path),
          (error: Error) => error instanceof KeyError && error.message.includes(`chmod 600 ${path}`),
        );
      }
      await readKeys(await keyFile(dir, newKey(), 0o400));
    }),
});

Deno.test("a key that is too short is refused, and its text is not shown", () =>
  inDirectory(async (dir) => {
    const short = "s3cret".repeat(6).slice(0, MIN_KEY_BYTES - 1);
    await assert.rejects(
      readKeys(await keyFile(dir, `${short}\n`)),
      (error: Error) =>
        error instanceof KeyError && error.message.includes("has 31 characters, but at least 32 are required") &&
        !error.message.includes("s3cret"),
    );
    await assert.rejects(readKeys(await keyFile(dir, "")), /has 0 characters/);
  }));

Deno.test("the error for a missing key file names the command that creates one", () =>
  inDirectory(async (dir) => {
    const path = join(dir, "baton.key");
    await assert.rejects(
      readKeys(path),
      (error: Error) =>
        error instanceof KeyError &&
        error.message.includes(`${path} does not exist`) && error.message.includes(`\`baton key > ${path}\``),
    );
    await assert.rejects(readKeys(dir), /can't be read/);
  }));

Deno.test("a multi-line key, as the preview release accepted it, is one key; a list with a mistake is still refused", () =>
  inDirectory(async (dir) => {
    const read = async (text: string) =>
      (await readKeys(await keyFile(dir, text))).map((key) => new TextDecoder().decode(key));
    const [line, key] = ["Ab+/".repeat(16), newKey()];
    for (const wrapped of [`${line}\nAbCdEfGhIjKlMnOpQrStUv==`, `${line}\n${line}\n${line}`]) {
      assert.deepEqual(await read(`${wrapped}\n`), [wrapped]);
      assert.deepEqual(await read(`${key}\n${wrapped}\n`), [key, wrapped], "after baton key --add");
    }
    assert.deepEqual(await read(`${line}\n${line}x\n`), [line, `${line}x`]);
    await assert.rejects(read(`${key}\nshort\n`), /has 5 characters/);
    await assert.rejects(read(`${key}\n${newKey()}\n${newKey()}\n`), /has 3 keys \(one per line\)/);
    await assert.rejects(read("too\nshort\n"), /has 9 characters/);
  }));
