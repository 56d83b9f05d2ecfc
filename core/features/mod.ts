// The list of features, one per line. No other file outside the features imports one.
export { default as apply } from "./apply/feature.ts";
export { default as cloudformation } from "./cloudformation/feature.ts";
export { default as demo } from "./demo/feature.ts";
export { default as drill } from "./drill/feature.ts";
export { default as history } from "./history/feature.ts";
export { default as install } from "./install/feature.ts";
export { default as mirror } from "./mirror/feature.ts";
export { default as notify } from "./notify/feature.ts";
export { default as pluginKit } from "./plugin_kit/feature.ts";
export { default as preflight } from "./preflight/feature.ts";
export { default as report } from "./report/feature.ts";
export { default as selftest } from "./selftest/feature.ts";
export { default as setup } from "./setup/feature.ts";
export { default as whatif } from "./whatif/feature.ts";
