/**
 * Reloads the credentials of an SDK client when AWS rejects them. The SDK caches credentials without an expiry forever,
 * so rotating a key in the shared AWS files would otherwise require a restart of the agent.
 *
 * @module
 */
import { atMost } from "../base/deadline.ts";
import type { MiddlewareClient } from "./response_limit.ts";
import { classify } from "./failure.ts";

/** A client setting. Without it, the SDK reads the shared AWS files only once per process. */
export const UNCACHED_FILES = { ignoreCache: true } as const;

/** The minimum interval between two reloads (a reload may run a program), and also the longest wait for one. */
const RELOAD_INTERVAL_MS = 1_000;

type Provider = (options?: Record<string, unknown>) => Promise<unknown>;

interface Reloadable extends MiddlewareClient {
  config: { credentials: Provider; credentialDefaultProvider?(input: unknown): Provider };
}

/** `default-chain` is the SDK's search of the environment, the shared files and the instance's role. */
type CredentialSource = "default-chain" | "given";

/**
 * Makes the client retry a rejected call once if a reload yields different credentials. This is safe for writes too:
 * AWS has not executed a request that it has rejected, and the lease is checked again.
 */
export function withCredentialReload<Client extends Reloadable>(client: Client, source: CredentialSource): Client {
  let reloadedMs = -Infinity;
  let reloading: Promise<unknown> | undefined;
  /** The credentials as of the first call or the last reload. */
  let loaded: string | undefined;
  const current = async (): Promise<string> => {
    const { accessKeyId, secretAccessKey, sessionToken } = await client.config.credentials() as Record<string, string>;
    return [accessKeyId, secretAccessKey, sessionToken].join();
  };
  const reload = async (used: string): Promise<void> => {
    [reloadedMs, loaded] = [performance.now(), used];
    await (source === "given" ? client.config.credentials({ forceRefresh: true }) : replaceChain(client));
    loaded = await current();
  };
  const middleware = (next: (request: unknown) => Promise<unknown>) => async (request: unknown) => {
    const used = await current();
    loaded ??= used;
    try {
      return await next(request);
    } catch (error) {
      const { kind } = classify(error);
      // The chain may have fallen back to the role only because an earlier source failed once. So a denial causes one
      // new search after each renewal of the credentials.
      const mayHaveWrongSource = kind === "denied" && source === "default-chain" && used !== loaded;
      if (kind !== "credentials" && !mayHaveWrongSource) throw error;
      if (reloading === undefined && performance.now() - reloadedMs >= RELOAD_INTERVAL_MS) {
        reloading = reload(used).finally(() => reloading = undefined);
      }
      if (reloading !== undefined && !await atMost(RELOAD_INTERVAL_MS, reloading)) throw error;
      if (await current().catch(() => used) === used) throw error;
      return await next(request);
    }
  };
  client.middlewareStack.add(middleware, { step: "initialize", name: "credentialReload" });
  return client;
}

/**
 * Gives the client a new default chain, if that finds credentials. A forced refresh is not enough: a chain stays with
 * the role once it has used it, and ignores every refresh for up to ten minutes after one has failed.
 */
async function replaceChain({ config }: Reloadable): Promise<void> {
  const chain = config.credentialDefaultProvider!({ ...config, parentClientConfig: config });
  await chain({ callerClientConfig: config });
  config.credentials = chain;
}
