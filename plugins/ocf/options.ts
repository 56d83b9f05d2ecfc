/**
 * Converts the parameters of OCF agents to options.
 *
 * @module
 */
import type { OptionSpec, OptionSpecs } from "../../core/plugin/options.ts";
import type { OcfParameter } from "./meta_data.ts";

/** The configuration keys that every resource or monitor has. A parameter of the same name gets the prefix `ocf_`. */
export const TAKEN_KEYS: readonly string[] = [
  "type",
  "individually",
  "dependsOn",
  "activation",
  "deactivation",
  "monitor",
  "interval",
  "timeout",
  "retries",
  "startDelay",
  "recovery",
  "timing",
  "servers",
  "instance",
];

/** The names of parameters with secret values. */
const SECRET = /passw|passwd|secret|token|credential|(?:^|_)(?:pass|key)$/i;

const TYPES: Readonly<Record<string, OptionSpec["type"]>> = { integer: "integer", boolean: "boolean" };

/** Returns the name of the option for an OCF parameter. */
export function optionNameOf(name: string): string {
  return TAKEN_KEYS.includes(name) ? `ocf_${name}` : name;
}

/** Returns true when the value of a parameter is secret. */
export function isSecret(name: string): boolean {
  return SECRET.test(name);
}

/** Returns the options of an agent with these parameters. */
export function optionsOf(parameters: readonly OcfParameter[]): OptionSpecs {
  return Object.fromEntries(parameters.map(({ name, type, required, fallback, description }) => {
    const text = description === "" ? `the parameter ${name}` : description;
    const spec: OptionSpec = {
      type: TYPES[type.toLowerCase()] ?? "string",
      description: fallback === "" || isSecret(name)
        ? text
        : `${text}; the OCF agent's default: ${fallback.slice(0, 100)}`,
      ...(required ? { required } : {}),
      ...(isSecret(name) ? { secret: true } : {}),
    };
    return [optionNameOf(name), spec];
  }));
}
