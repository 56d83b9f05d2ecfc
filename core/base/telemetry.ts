/**
 * Sends the log to OpenTelemetry through the runtime's own exporter. The exporter exists only if it was enabled when
 * the executable was compiled (`deno task build --telemetry`); no variable can enable it later.
 *
 * In such an executable, all `console` output is exported instead of printed, even the token that `baton token` prints.
 * So this module keeps the exporting functions for the log, and gives `console` replacements that print.
 *
 * @module
 */
import { format } from "node:util";

type Level = "debug" | "info" | "warn" | "error";

let exporter: Pick<Console, Level> | undefined;

/** Takes the exporter from `console`, if this executable has one. Call it before anything is printed. */
export function takeExporter(): void {
  if (!Deno.build.standalone || Deno.env.get("BATON_BUILT_WITH_TELEMETRY") !== "1") return;
  const { debug, info, warn, error } = console;
  exporter = { debug, info, warn, error };
  const printerFor = (output: Pick<typeof Deno.stdout, "writeSync">) => (...args: unknown[]) => {
    const bytes = new TextEncoder().encode(`${format(...args)}\n`);
    for (let written = 0; written < bytes.length;) written += output.writeSync(bytes.subarray(written));
  };
  const [out, err] = [printerFor(Deno.stdout), printerFor(Deno.stderr)];
  Object.assign(console, { log: out, info: out, debug: out, warn: err, error: err, trace: err });
}

/** Exports a log line, if there is an exporter. The exporter has its own thread and queue, so this never blocks. */
export function exportLine(level: string, text: string): void {
  exporter?.[level === "warning" ? "warn" : level === "error" || level === "debug" ? level : "info"]("%s", text);
}
