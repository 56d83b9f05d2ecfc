/**
 * Starts a cluster of real agents for a test or a lab. A `HostFactory` decides what a server is: a directory on
 * loopback (`loopback.ts`), or a network namespace (`tests/lab/network/server.ts`).
 *
 * @module
 */
import { dirname, join } from "node:path";
import { removeDirectory } from "../../sandbox/demo/remove_directory.ts";

/** A server with an agent. */
export interface Host {
  name: string;
  /** The directory with `cluster.yaml`, `baton.key` and `agent.log`. */
  directory: string;
  start(): void;
  kill(): Promise<void>;
  /** Stops the agent gracefully. */
  stop?(): Promise<unknown>;
}

/** Creates a server in a new directory. `more` holds the options for this one. */
export type HostFactory<One extends Host, More = object> = (
  name: string,
  directory: string,
  more?: More,
) => Promise<One>;

/** The files of a server besides its configuration. */
export interface HostFiles {
  /** By default, the key of the cluster. */
  key?: string;
  /** Texts by their path in the server's directory. */
  files?: Readonly<Record<string, string>>;
}

/** Returns a new key of a cluster. */
export function newKey(): string {
  return crypto.getRandomValues(new Uint8Array(32)).toHex();
}

/** The servers of one test. */
export class Cluster<One extends Host, More = object> implements AsyncDisposable {
  readonly hosts: One[] = [];
  /** Everything else that ends with the cluster, after its agents. */
  readonly cleanup = new AsyncDisposableStack();
  readonly key = newKey();

  constructor(readonly directory: string, private readonly createHost: HostFactory<One, More>) {}

  /** Makes a cluster without servers in a new directory. */
  static async on<One extends Host, More>(createHost: HostFactory<One, More>): Promise<Cluster<One, More>> {
    return new Cluster(await Deno.makeTempDir({ prefix: "baton-test-" }), createHost);
  }

  /**
   * Adds a server with its files. Its agent does not run yet. Adding a name again creates a new machine for that
   * server.
   */
  async add(name: string, file: string | ((host: One) => string), options?: More & HostFiles): Promise<One> {
    const { key = this.key, files = {}, ...more }: HostFiles = options ?? {};
    const directory = join(
      this.directory,
      this.hosts.some((one) => one.name === name) ? `${name}-${this.hosts.length}` : name,
    );
    await Deno.mkdir(directory, { recursive: true });
    const host = await this.createHost(name, directory, more as More);
    this.hosts.push(host);
    await Deno.writeTextFile(join(directory, "baton.key"), key, { mode: 0o600 });
    for (const [path, text] of Object.entries(files)) {
      await Deno.mkdir(dirname(join(directory, path)), { recursive: true });
      await Deno.writeTextFile(join(directory, path), text, { mode: 0o600 });
    }
    await Deno.writeTextFile(join(directory, "cluster.yaml"), typeof file === "string" ? file : file(host));
    return host;
  }

  /** Returns the latest machine of a server. */
  host(name: string): One {
    return this.hosts.findLast((one) => one.name === name)!;
  }

  /** Returns the last lines of all agents, for a failure. */
  async logs(lines = 25): Promise<string> {
    const texts = await Promise.all(this.hosts.map(async ({ name, directory }) => {
      const text = await Deno.readTextFile(join(directory, "agent.log")).catch(() => "no log");
      return `--- ${name}\n${text.trim().split("\n").slice(-lines).join("\n")}`;
    }));
    return texts.join("\n");
  }

  /** Does the work, and prints the logs if it fails. Then it stops the agents gracefully, and closes. */
  async run(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      console.error(await this.logs());
      throw error;
    } finally {
      await Promise.all(this.hosts.map((host) => host.stop?.()));
      await this.close();
    }
  }

  /** Kills the agents that still run, cleans up, and removes the directory. */
  async close(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.kill()));
    await this.cleanup.disposeAsync();
    await removeDirectory(this.directory);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
