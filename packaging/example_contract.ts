/**
 * A type check only; nothing runs this file. The example drop-in imports nothing, so that it works in any directory.
 * The compiler therefore compares it with the plugin contract here.
 *
 * @module
 */
import type { MonitorPlugin } from "../core/plugin/contract.ts";
import port443 from "../examples/plugins/port443.ts";

port443 satisfies MonitorPlugin<{ region?: string; port: number; connectTimeout: number }>;
