import * as z from "zod/mini";

/** A string in a request or a response, with its description. */
export function text(description: string): z.ZodMiniString {
  return z.string().check(z.describe(description));
}

/** A duration in milliseconds. */
export function ms(description: string): z.ZodMiniNumber {
  return z.number().check(z.describe(`${description} (in milliseconds)`));
}
