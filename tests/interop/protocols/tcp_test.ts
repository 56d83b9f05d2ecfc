/** `send` and `expect` against Redis and an SMTP server. */
import tcp from "../../../plugins/tcp/monitor.ts";
import { PASSWORD, ServerFixture } from "./fixture.ts";

const PING = { send: "PING\r\n", expect: "+PONG" };

Deno.test("tcp: Redis serves, hangs, rejects a login, is full and loads", async () => {
  await using redis = await ServerFixture.create(tcp);
  const { port } = redis;
  const command = ["redis-server", "--bind", "127.0.0.1", "--port", `${port}`, "--save", ""];
  const cli = (...args: string[]): Promise<string> => redis.run("redis-cli", "-p", `${port}`, ...args);
  await redis.expect("error connection-refused", PING);
  redis.start(...command);
  await redis.until("normal", PING);
  await redis.expect("normal", { sendHex: "50494e47 0d0a", expect: "+PONG" });
  await redis.expect("error answer-wrong", { ...PING, send: `AUHT ${PASSWORD}\r\nQUIT\r\n` });
  {
    using _ = redis.freeze();
    await redis.expect("normal");
    await redis.expect("error silent", { ...PING, connectTimeout: "300ms" });
  }
  await cli("eval", "for i = 1, 2000 do redis.call('set', i, i) end", "0");
  await cli("save");
  await cli("config", "set", "requirepass", PASSWORD, "maxclients", "2");
  await redis.expect("error login-refused", PING);
  await redis.expect("error login-refused", { ...PING, send: "AUTH wrong\r\nPING\r\n" });
  await redis.expect("normal", { ...PING, send: `AUTH ${PASSWORD}\r\nPING\r\n` });
  await redis.expect("normal", { ...PING, expect: "-NOAUTH" });
  using clients = new DisposableStack();
  for (let count = 0; count < 4; count++) clients.use(await Deno.connect({ hostname: "127.0.0.1", port }));
  await redis.expect("warning overloaded", PING);
  await redis.stop();
  redis.start(...command, "--key-load-delay", "5000", "--loading-process-events-interval-bytes", "1024");
  await redis.until("error starting", PING);
});

Deno.test("tcp: the banner of an SMTP server", async () => {
  await using smtp = await ServerFixture.create(tcp);
  smtp.start("/usr/bin/python3", "-m", "aiosmtpd", "-n", "-l", `127.0.0.1:${smtp.port}`);
  await smtp.until("normal", { expect: "220 " });
  await smtp.expect("error answer-wrong", { send: "QUIT\r\n", expect: "+OK" });
  using _ = smtp.freeze();
  await smtp.expect("error silent", { expect: "220 ", connectTimeout: "300ms" });
});
