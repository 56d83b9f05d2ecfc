/** A real Redis or Valkey on a loopback address, which starts as a replica of the group's address. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../../kit/wait.ts";
import { PASSWORD } from "./fixture.ts";

export const FLAVORS = ["redis", "valkey"] as const;
export type Flavor = typeof FLAVORS[number];
export const ADDRESS = "127.0.0.100";
/** With these settings, the keys of {@linkcode RedisServer.fill} load until `key-load-delay` is set to 0. */
export const SLOW_LOAD = ["key-load-delay 20000", "loading-process-events-interval-bytes 1024"];
/** The rights that docs/redis.md lists for Baton's user. */
const RIGHTS = /^user baton on >PASSWORD (.*)$/m.exec(
  await Deno.readTextFile(new URL("../../../docs/redis.md", import.meta.url)),
)![1];

function programOf(flavor: Flavor): string {
  if (flavor === "redis") return "redis-server";
  const bin = Deno.env.get("BATON_TEST_VALKEY");
  assert.ok(
    bin,
    "set BATON_TEST_VALKEY to the directory with valkey-server, or run `.ci/labs tests/interop/protocols`",
  );
  return join(bin, "valkey-server");
}

export class RedisServer implements AsyncDisposable {
  readonly directory: string = Deno.makeTempDirSync();
  #process: Deno.ChildProcess | undefined;

  constructor(private readonly flavor: Flavor, readonly host: string, readonly port: number) {
    Deno.writeTextFileSync(join(this.directory, "password"), PASSWORD, { mode: 0o600 });
  }

  /** The options with which Baton logs in. */
  get login(): { host: string; port: number; user: string; password: string } {
    return { host: this.host, port: this.port, user: "baton", password: `file:${join(this.directory, "password")}` };
  }

  async start(...settings: string[]): Promise<void> {
    const [file, data] = [join(this.directory, "redis.conf"), join(this.directory, "data")];
    await Deno.mkdir(data, { recursive: true });
    const lines = [
      ...[`bind ${this.host}`, `port ${this.port}`, `dir ${data}`, `replicaof ${ADDRESS} ${this.port}`],
      ...[`requirepass ${PASSWORD}`, `masterauth ${PASSWORD}`, `user baton on >${PASSWORD} ${RIGHTS}`],
      ...["appendonly yes", 'save ""', "repl-diskless-sync-delay 0", ...settings],
    ];
    await Deno.writeTextFile(file, lines.join("\n"));
    this.#process = new Deno.Command(programOf(this.flavor), { args: [file], stdout: "null" }).spawn();
    await this.shows("run_id:");
  }

  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.#process?.status;
    this.#process = undefined;
  }

  /** Crashes the server, once its append-only file is complete, and starts it again. */
  async restart(...settings: string[]): Promise<void> {
    await this.shows("aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0");
    await this.kill();
    await this.start(...settings);
  }

  async restartEmpty(...settings: string[]): Promise<void> {
    await this.kill();
    await Deno.rename(join(this.directory, "data"), join(this.directory, crypto.randomUUID()));
    await this.start(...settings);
  }

  signal(signal: Deno.Signal): void {
    this.#process?.kill(signal);
  }

  async cli(...words: string[]): Promise<string> {
    const { stdout } = await new Deno.Command("timeout", {
      args: ["60", "redis-cli", "-h", this.host, "-p", `${this.port}`, ...words],
      env: { REDISCLI_AUTH: PASSWORD },
    }).output();
    return new TextDecoder().decode(stdout).trim();
  }

  async shows(text: string): Promise<void> {
    await until(`${this.host} shows ${text}`, async () => (await this.cli("info")).includes(text));
  }

  async isPrimary(): Promise<boolean> {
    return (await this.cli("role")).startsWith("master");
  }

  async fill(): Promise<void> {
    await this.cli("eval", "for i = 1, 10000 do redis.call('set', i, redis.sha1hex(i) .. redis.sha1hex(-i)) end", "0");
  }

  /** Turns the append-only file into a snapshot, during whose load Redis answers often. */
  async compact(): Promise<void> {
    await this.shows("aof_rewrite_in_progress:0");
    await this.cli("bgrewriteaof");
  }

  /** Ends the replication until `masterauth` is corrected. */
  async cutOff(): Promise<void> {
    await this.cli("config", "set", "masterauth", "wrong");
    await this.cli("client", "kill", "type", "master");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A child process that saves the data would outlive the kill, and write into the directory.
    this.signal("SIGCONT");
    if (this.#process) await this.cli("shutdown", "nosave", "now", "force");
    await this.#process?.[Symbol.asyncDispose]();
    await Deno.remove(this.directory, { recursive: true });
  }
}
