/**
 * An etcd of its own for each test: one member on loopback, on ports that were free, with its data in a temporary
 * directory.
 *
 * @module
 */
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { happensWithin } from "../../kit/wait.ts";

/** The PEM files for TLS with client certificates. */
export interface EtcdTls {
  certFile: string;
  keyFile: string;
  clientCaFile: string;
}

/** The startup timeout. It takes about 1 s on an idle machine. */
const START_MS = 60_000;
/** The polling interval during the start. */
const POLL_INTERVAL_MS = 50;
/** Another process may take a free port before etcd binds it, but hardly three times. */
const STARTS = 3;

/** A running etcd. Dispose of it with `await using`. */
export class Etcd implements AsyncDisposable {
  #process: Deno.ChildProcess;

  private constructor(
    private readonly directory: string,
    readonly port: number,
    private readonly host: string,
    private readonly tls?: EtcdTls,
  ) {
    this.#process = this.#spawn();
  }

  /** Starts one and waits until it answers. Only a lab with a network of its own names another `host`. */
  static async start(tls?: EtcdTls, host = "127.0.0.1"): Promise<Etcd> {
    for (let start = 1;; start++) {
      const directory = await Deno.makeTempDir({ prefix: "baton-etcd-" });
      const etcd = new Etcd(directory, freePort(), host, tls);
      if (await etcd.#answers()) return etcd;
      await etcd[Symbol.asyncDispose]();
      if (start === STARTS) throw new Error(`etcd did not start within ${START_MS / 1_000} s`);
    }
  }

  get url(): string {
    // The certificates of the tests are for this name.
    return this.tls ? `https://localhost:${this.port}` : `http://${this.host}:${this.port}`;
  }

  /** Kills it and starts it again with the same data, as a reboot of its machine does. */
  async restart(): Promise<void> {
    await this.#kill();
    this.#process = this.#spawn();
    if (!await this.#answers()) throw new Error("etcd did not start again");
  }

  /** A request to its JSON gateway that must succeed. Only without TLS. */
  async ask(path: string, body: unknown, token?: string): Promise<Record<string, unknown>> {
    const response = await fetch(this.url + path, {
      method: "POST",
      body: JSON.stringify(body),
      ...(token === undefined ? {} : { headers: { Authorization: token } }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`etcd answered ${path} with ${response.status}: ${text}`);
    return JSON.parse(text);
  }

  /** Turns authentication on, with `root` and a user `baton` that may use the keys under `prefix`. */
  async lock(passwords: { root: string; baton: string }, prefix: string): Promise<void> {
    const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
    await this.ask("/v3/auth/user/add", { name: "root", password: passwords.root });
    await this.ask("/v3/auth/role/add", { name: "root" });
    await this.ask("/v3/auth/user/grant", { user: "root", role: "root" });
    await this.ask("/v3/auth/user/add", { name: "baton", password: passwords.baton });
    await this.ask("/v3/auth/role/add", { name: "votes" });
    const perm = { permType: "READWRITE", key: btoa(prefix), range_end: btoa(end) };
    await this.ask("/v3/auth/role/grant", { name: "votes", perm });
    await this.ask("/v3/auth/user/grant", { user: "baton", role: "votes" });
    await this.ask("/v3/auth/enable", {});
  }

  #spawn(): Deno.ChildProcess {
    const clients = `${this.tls ? "https" : "http"}://${this.host}:${this.port}`;
    const peers = `http://127.0.0.1:${freePort()}`;
    const args = [
      ...["--data-dir", join(this.directory, "data"), "--logger", "zap"],
      ...["--listen-client-urls", clients, "--advertise-client-urls", clients],
      ...["--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers],
      ...["--initial-cluster", `default=${peers}`],
      ...(this.tls
        ? ["--cert-file", this.tls.certFile, "--key-file", this.tls.keyFile, "--client-cert-auth"].concat(
          ["--trusted-ca-file", this.tls.clientCaFile],
        )
        : []),
    ];
    try {
      return new Deno.Command("etcd", { args, stdin: "null", stdout: "null", stderr: "null" }).spawn();
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) throw new Error("there is no etcd: install Debian's etcd-server");
      throw error;
    }
  }

  /** True once it listens; false when it has exited or does not listen in time. */
  async #answers(): Promise<boolean> {
    let ended = false;
    const exit = this.#process.status.then(() => ended = true);
    const listens = await happensWithin(START_MS, async () => ended || await this.#listens(), POLL_INTERVAL_MS);
    if (!ended) return listens;
    await exit;
    return false;
  }

  async #listens(): Promise<boolean> {
    try {
      if (this.tls) (await Deno.connect({ hostname: this.host, port: this.port })).close();
      else await this.ask("/v3/kv/range", { key: btoa("up") });
      return true;
    } catch (error) {
      // With authentication on, it answers that there is no user.
      return error instanceof Error && /user name is empty/.test(error.message);
    }
  }

  async #kill(): Promise<void> {
    try {
      this.#process.kill("SIGKILL");
    } catch {
      // It has already exited.
    }
    await this.#process.status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#kill();
    await Deno.remove(this.directory, { recursive: true });
  }
}
