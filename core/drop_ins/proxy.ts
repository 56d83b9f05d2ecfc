/**
 * Represents a drop-in as an ordinary plugin whose functions run in a host process. The results are validated here,
 * because no compiler has checked the drop-in against the contract.
 *
 * @module
 */
import type {
  CompanionMonitor,
  GuardCommands,
  Plugin,
  PluginContext,
  RemoteQuestions,
  WitnessRecordText,
} from "../plugin/contract.ts";
import type { Finding } from "../plugin/finding.ts";
import { defined } from "../base/defined.ts";
import { plainText } from "../base/plain_text.ts";
import { validSymptom } from "../base/symptom.ts";
import { sanitizeVerdict } from "../plugin/verdict.ts";
import { type Declaration, hasOwnRules, optionSpecs } from "./declaration.ts";
import { withAllowLines } from "./permissions.ts";

/** Calls a function of a drop-in. `context` is undefined for functions without one. */
export type CallDropIn = (method: string, context: PluginContext | undefined, args: unknown[]) => Promise<unknown>;

/** The maximum number of commands for the dead man's switch per resource, and of preflight findings. */
const MAX_COMMANDS = 64;
/** The maximum length of a text from a drop-in. */
const MAX_MESSAGE_LENGTH = 2_000;

/** Returns the plugin for a declaration. */
export function proxyOf(type: string, declaration: Declaration, call: CallDropIn): Plugin {
  const { kind, description, defaults, observes, address, claims, vote, functions } = declaration;
  const has = (name: string) => functions.includes(name);
  const ifDefined = <T>(name: string, member: T): T | undefined => has(name) ? member : undefined;
  const invoke = (method: string, context?: PluginContext, ...args: unknown[]) => call(method, context, args);
  const remote: RemoteQuestions = {
    ...(hasOwnRules(declaration)
      ? { validate: async (options) => parseValidationMessages(type, await call("validate", undefined, [options])) }
      : {}),
    companion: ifDefined(
      "companion",
      async (options, name) => parseCompanion(type, await call("companion", undefined, [options, name])),
    )!,
  };
  const voidMethod = (method: string) => async (context: PluginContext) => {
    await invoke(method, context);
  };
  const verdictMethod = (method: string) => async (context: PluginContext) => {
    const verdict = sanitizeVerdict(type, await invoke(method, context));
    return { ...verdict, message: withAllowLines(verdict.message, type) };
  };
  const commandsMethod = (method: string) => async (context: PluginContext) =>
    parseCommands(type, method, await invoke(method, context));
  const members = {
    kind,
    description: plainText(description, MAX_MESSAGE_LENGTH),
    options: optionSpecs(declaration),
    defaults,
    observes,
    address,
    claims: claims?.map((claim) => ({ ...claim, what: plainText(claim.what, 64) })),
    vote,
    remote,
    prepare: ifDefined("prepare", voidMethod("prepare")),
    check: ifDefined("check", verdictMethod("check")),
    look: ifDefined("look", verdictMethod("look")),
    probe: ifDefined("probe", verdictMethod("probe")),
    ready: ifDefined("ready", verdictMethod("ready")),
    activate: ifDefined("activate", voidMethod("activate")),
    deactivate: ifDefined("deactivate", voidMethod("deactivate")),
    preflight: ifDefined(
      "preflight",
      async (context: PluginContext) => parseFindings(type, await invoke("preflight", context)),
    ),
    guard: ifDefined("guard", commandsMethod("guard")),
    kill: ifDefined("kill", commandsMethod("kill")),
    stop: ifDefined("stop", async (context: PluginContext) => parseFenceEvidence(type, await invoke("stop", context))),
    read: ifDefined(
      "read",
      async (context: PluginContext, key: string) => parseWitnessRecord(type, await invoke("read", context, key)),
    ),
    write: ifDefined(
      "write",
      async (context: PluginContext, key: string, expected: string | null, text: string) =>
        parseWriteResult(type, await invoke("write", context, key, expected, text)),
    ),
  };
  const present = Object.entries(members).filter(([, value]) => value !== undefined);
  return Object.fromEntries(present) as unknown as Plugin;
}

function parseFindings(type: string, value: unknown): Finding[] {
  if (!Array.isArray(value)) {
    throw new TypeError(`preflight() in the plugin "${type}" must return an array of findings`);
  }
  return value.slice(0, MAX_COMMANDS).map((each) => {
    const { status, code, symptom, subject, message, remedy } = fields(each);
    if (typeof message !== "string" || !["ok", "warning", "error", "unknown"].includes(status as string)) {
      throw new TypeError(`preflight() in the plugin "${type}" returned a finding without a valid status and message`);
    }
    return {
      status: status as Finding["status"],
      code: Number.isSafeInteger(code) ? code as number : null,
      ...defined({ symptom: validSymptom(symptom) }),
      subject: typeof subject === "string" ? plainText(subject, MAX_MESSAGE_LENGTH) : type,
      message: plainText(message, MAX_MESSAGE_LENGTH),
      remedy: typeof remedy === "string" ? plainText(remedy, MAX_MESSAGE_LENGTH) : "",
    };
  });
}

function parseCommands(type: string, method: string, value: unknown): GuardCommands {
  const isValid = Array.isArray(value) && value.length <= MAX_COMMANDS &&
    value.every((line) =>
      Array.isArray(line) && line.length > 0 && line.every((each) => typeof each === "string" && !each.includes("\0"))
    );
  if (!isValid) {
    throw new TypeError(
      `${method}() in the plugin "${type}" must return an array of at most ${MAX_COMMANDS} commands, ` +
        "each an array of strings",
    );
  }
  return value as unknown as GuardCommands;
}

/** Validates a fence's evidence that its target is off. The agent refuses an empty string. */
function parseFenceEvidence(type: string, value: unknown): string {
  if (typeof value !== "string") {
    throw new TypeError(`stop() in the plugin "${type}" must return a string with evidence that the server is off`);
  }
  return plainText(value, MAX_MESSAGE_LENGTH);
}

function parseWitnessRecord(type: string, value: unknown): WitnessRecordText | null {
  if (value === null) return null;
  const { version, text } = fields(value);
  if (typeof version !== "string" || typeof text !== "string") {
    throw new TypeError(`read() in the plugin "${type}" must return null or a record with version and text`);
  }
  return { version, text };
}

function parseWriteResult(type: string, value: unknown): { version: string } | "conflict" {
  if (value === "conflict") return value;
  const { version } = fields(value);
  if (typeof version !== "string") {
    throw new TypeError(`write() in the plugin "${type}" must return "conflict" or the new version of the record`);
  }
  return { version };
}

function parseValidationMessages(type: string, value: unknown): string[] {
  if (!Array.isArray(value)) throw new TypeError(`validate() in the plugin "${type}" must return an array of strings`);
  return value.slice(0, 32).map((each) => plainText(String(each), MAX_MESSAGE_LENGTH));
}

function parseCompanion(type: string, value: unknown): CompanionMonitor {
  const { type: monitor, options, everywhere, reactivations, grace, yieldsBy } = fields(value);
  if (typeof monitor !== "string") {
    throw new TypeError(
      `companion() in the plugin "${type}" must return an object whose \`type\` names a monitor type`,
    );
  }
  // Earlier releases accepted any value here, so an invalid one means the default.
  const isCount = typeof reactivations === "number" && Number.isSafeInteger(reactivations) && reactivations >= 0;
  const isNames = Array.isArray(yieldsBy) && yieldsBy.every((name) => typeof name === "string");
  return {
    type: monitor,
    options: fields(options),
    ...everywhere === true && { everywhere },
    ...isCount && { reactivations },
    ...grace === false && { grace },
    ...isNames && { yieldsBy },
  };
}

function fields(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null ? value as Record<string, unknown> : {};
}
