/**
 * The intrinsic functions of CloudFormation that a template needs.
 *
 * @module
 */
import type { Value } from "./yaml.ts";

/** Refers to a resource or parameter of the template. */
export const ref = (name: string): Value => ({ Ref: name });
/** Refers to an attribute of a resource of the template. */
export const attribute = (name: string, of: string): Value => ({ "Fn::GetAtt": [name, of] });
/** Returns a text of a policy, so that `sub` finds no name in it but the region and the account. */
export const literal = (text: string): string => text.replace(/\$\{(?!AWS::(?:Region|AccountId)\})/g, () => "${!");
/** A text with names in `${…}`. */
export const sub = (text: string): Value => text.includes("${") ? { "Fn::Sub": text } : text;
