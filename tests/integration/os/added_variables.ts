/** Returns the lines of `env` without the variables that a program inherits from this process. */
export function addedVariables(printed: string): string[] {
  const inherited = new Set(Object.entries(Deno.env.toObject()).map(([name, value]) => `${name}=${value}`));
  return printed.trim().split("\n").filter((line) => !inherited.has(line));
}
