/** The checks of the recipes against nginx, HAProxy and Samba: without a backend, at the connection limit, and hung. */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { hasNoClients } from "../../../core/agent/monitors/client_traffic.ts";
import { RECIPES, SAMPLE_ADDRESS } from "../../../core/features/setup/init/recipes.ts";
import http from "../../../plugins/http/monitor.ts";
import tcp from "../../../plugins/tcp/monitor.ts";
import { sleep, until } from "../../kit/wait.ts";
import { ServerFixture } from "./fixture.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";

const LIMIT = 8;

/** Returns the options of a recipe's check, for a server on this port. */
function checkOf(recipe: string, port: number): Record<string, unknown> {
  const { url, ...check } = parse(RECIPES[recipe]!).groups.main.resources.app.check;
  for (const key of ["type", "interval", "timeout", "retries"]) delete check[key];
  return { ...check, ...url ? { url: url.replace("127.0.0.1", `127.0.0.1:${port}`) } : { port } };
}

/** Opens idle connections until `isFull`. */
async function fill(port: number, greeting: string, isFull: () => Promise<boolean>): Promise<Disposable> {
  using clients = new DisposableStack();
  await until("the connection limit", async () => {
    for (let count = 0; count <= LIMIT; count++) {
      const client = clients.use(await Deno.connect({ hostname: "127.0.0.1", port }));
      await client.write(new TextEncoder().encode(greeting)).catch(() => {});
      await sleep(20);
    }
    return await isFull();
  }, { withinMs: 30_000 });
  return clients.move();
}

Deno.test("recipes: nginx", async () => {
  await using nginx = await ServerFixture.create(http);
  const { directory, port } = nginx, check = checkOf("nginx", port);
  const former = { url: `http://127.0.0.1:${port}/`, statusBelow: 500 };
  await Deno.writeTextFile(
    `${directory}/nginx.conf`,
    `daemon off; master_process off; pid pid; events { worker_connections ${LIMIT}; }
    http { access_log off; server {
      listen 127.0.0.1:${port}; location / { proxy_pass http://unix:${directory}/backend; }
    } }`,
  );
  await nginx.expect("error connection-refused", check);
  nginx.start("/usr/sbin/nginx", "-e", "stderr", "-p", directory, "-c", "nginx.conf");
  await nginx.until("normal", check);
  await nginx.expect("error answer-wrong", former);
  using _clients = await fill(port, "GET / HTTP/1.1\r\n", async () => (await nginx.check(check)).status !== "normal");
  await nginx.loggedBy("warning overloaded", check);
  await nginx.expect("error connection-reset", former);
  using _hang = nginx.freeze();
  await nginx.expect("error silent", { ...check, requestTimeout: "300ms" });
});

Deno.test("recipes: an nginx that closes every connection is full only while it has clients", async () => {
  await using nginx = await ServerFixture.create(http);
  const { directory, port } = nginx, check = { ...checkOf("nginx", port), url: `http://127.0.0.1:${port}/` };
  const otherPort = freePort();
  await Deno.writeTextFile(
    `${directory}/nginx.conf`,
    `daemon off; master_process off; pid pid; events {}
    http { access_log off; server { listen 127.0.0.1:${port}; listen 127.0.0.1:${otherPort}; return 444; } }`,
  );
  nginx.start("/usr/sbin/nginx", "-e", "stderr", "-p", directory, "-c", "nginx.conf");
  await nginx.until("warning overloaded", check);
  const pids = [Number(await Deno.readTextFile(`${directory}/pid`))];
  const symptom = async (of: number[]) =>
    (await nginx.check(check, { isDeserted: () => hasNoClients(port, of, new AbortController().signal) })).symptom;
  assert.equal(await symptom(pids), "connection-reset");
  assert.equal(await symptom([]), "overloaded", "the clients of unknown processes can't be counted");
  const client = await Deno.connect({ hostname: "127.0.0.1", port: otherPort });
  await until("the client's connection", async () => await symptom(pids) === "overloaded");
  client.close();
  await until("the client's end", async () => await symptom(pids) === "connection-reset");
  using _local = Deno.listen({ transport: "unix", path: `${directory}/local` });
  assert.equal(await symptom([...pids, Deno.pid]), "overloaded", "the clients of a Unix socket can't be counted");
});

Deno.test("recipes: HAProxy", async () => {
  await using haproxy = await ServerFixture.create(tcp);
  const { directory, port } = haproxy, check = checkOf("haproxy", port), clientPort = freePort();
  await Deno.writeTextFile(`${directory}/haproxy.cfg`, `global\n  maxconn ${LIMIT}\ndefaults\n  mode http\n`);
  const setup = RECIPES.haproxy!.match(/printf .*/g)!.join("\n").replaceAll("/etc/haproxy/", "")
    .replace("127.0.0.1:80", `127.0.0.1:${port}`).replace(`${SAMPLE_ADDRESS}:80`, `127.0.0.1:${clientPort}`)
    .replace(/server app1 \S+/, `server app1 ${directory}/backend`);
  await haproxy.run("sh", "-ec", setup);
  haproxy.start("/usr/sbin/haproxy", "-db", "-f", "haproxy.cfg");
  await haproxy.until("normal", check);
  const client = { port: clientPort, send: "GET / HTTP/1.0\r\n\r\n", expect: " 503 ", connectTimeout: "1s" };
  await haproxy.until("normal", client);
  using _clients = await fill(clientPort, "GET", async () => (await haproxy.check(client)).symptom === "silent");
  await haproxy.loggedBy("normal", check);
  using _hang = haproxy.freeze();
  await haproxy.until("error silent", { ...check, connectTimeout: "300ms" });
});

Deno.test("recipes: Samba", async () => {
  await using samba = await ServerFixture.create(tcp);
  const { directory, port } = samba, check = checkOf("samba", port);
  const places = ["lock directory", "state directory", "cache directory", "pid directory", "private dir"];
  await Deno.writeTextFile(
    `${directory}/smb.conf`,
    `[global]
    smb ports = ${port}
    interfaces = 127.0.0.1
    bind interfaces only = yes
    load printers = no
    max smbd processes = ${LIMIT}
    ncalrpc dir = ${directory}/rpc
    ${places.map((key) => `${key} = ${directory}`).join("\n")}\n`,
  );
  samba.start("/usr/sbin/smbd", "--foreground", "-l", directory, "-s", `${directory}/smb.conf`);
  await samba.until("normal", check);
  const pids = [Number(await Deno.readTextFile(`${directory}/smbd.pid`))];
  await until("no client", () => hasNoClients(port, pids, new AbortController().signal));
  using _clients = await fill(port, "", async () => (await samba.check(check)).status !== "normal");
  await samba.expect("warning overloaded", check);
  await samba.expect("error connection-reset", { ...check, closesWhenFull: false });
  using _hang = samba.freeze();
  await samba.expect("error silent", { ...check, connectTimeout: "300ms" });
});
