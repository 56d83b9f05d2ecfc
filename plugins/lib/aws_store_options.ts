import { given } from "../../core/base/defined.ts";
import type { StoreSettings } from "../../core/aws/store_sdk.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { OptionSpec } from "../../core/plugin/options.ts";

/** The options of all stores that are used through the AWS SDK. */
export interface AwsStoreOptions {
  region?: string;
  endpoint?: string;
}

/** The region of a store. */
export const REGION: OptionSpec = {
  type: "string",
  description: "region of the store; default: AWS_REGION, the shared AWS files, the region of this instance",
  pattern: { test: /^[a-z0-9-]+$/, expected: "the name of a region, such as ap-northeast-1" },
};

/** Returns the option for the endpoint of a store outside AWS. */
export function endpointOption(what: string): OptionSpec {
  return {
    type: "string",
    description: `URL of ${what}; default: AWS`,
    pattern: { test: /^https?:\/\/[^\s/?#@]+\/?$/, expected: "a URL of scheme and host, such as https://store:9000" },
  };
}

/** Returns how to reach the store from this server. */
export function storeSettings({ options, imds, way }: PluginContext<AwsStoreOptions>): StoreSettings {
  const { region, endpoint } = options;
  return {
    ...given({ region, endpoint, way }),
    imds,
  };
}
