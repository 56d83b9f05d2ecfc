/**
 * Options that a program gets as environment variables.
 *
 * @module
 */

/** Returns the variable for an option. */
export function optionVariable(name: string): string {
  return `BATON_OPTION_${name.toUpperCase().replaceAll("-", "_")}`;
}

/** Returns an error message for each option that has the same variable as an earlier one. */
export function variableProblems(names: readonly string[]): string[] {
  return names.flatMap((name) => {
    const variable = optionVariable(name);
    const other = names.find((one) => optionVariable(one) === variable);
    return other === name
      ? []
      : [`the options "${other}" and "${name}" map to the same environment variable ${variable}; rename one of them`];
  });
}
