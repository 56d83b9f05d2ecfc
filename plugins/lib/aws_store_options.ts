/**
 * The options that the `s3` and `dynamodb` witnesses share, and a cache that all built-in plugins use.
 *
 * @module
 */
import type { ServiceSettings } from "../../core/aws/service_sdk.ts";
import { defined } from "../../core/base/defined.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import type { OptionSpec } from "../../core/plugin/options.ts";

/** The options of all stores that are used through the AWS SDK. */
export interface AwsStoreOptions {
  region?: string;
  endpoint?: string;
}

/** The region of a store. */
export const REGION: OptionSpec = {
  type: "string",
  description: "AWS region of the witness's bucket or table; default: taken from AWS_REGION, the shared AWS " +
    "configuration files or this instance, in that order",
  pattern: { test: /^[a-z0-9-]+$/, expected: "the name of a region, such as ap-northeast-1" },
};

/** Returns the option for the endpoint of a store outside AWS. */
export function endpointOption(what: string): OptionSpec {
  return {
    type: "string",
    description: `URL of ${what}; default: the AWS endpoint`,
    pattern: {
      test: /^https?:\/\/[^\s/?#@]+\/?$/,
      expected: "a URL with a scheme and host but no path, such as https://store:9000",
    },
  };
}

/** Returns how to reach the store from this server. */
export function storeSettings({ options, imds, way }: PluginContext<AwsStoreOptions>): ServiceSettings {
  const { region, endpoint } = options;
  return {
    ...defined({ region, endpoint, way }),
    imds,
  };
}

/**
 * A cache for objects that are created once and shared by all calls of an agent, such as a client with its credentials.
 * Holds one object for each set of options, in the plugin's `memory`.
 */
export class ClientCache<Value> {
  /** Returns the object for these options, and creates it if there is none. */
  of(memory: PluginMemory, options: unknown, make: () => Value): Value {
    const entries = (memory.get(this) ?? new Map()) as Map<string, Value>;
    memory.set(this, entries);
    const key = JSON.stringify(options);
    const value = entries.get(key) ?? make();
    entries.set(key, value);
    return value;
  }
}
