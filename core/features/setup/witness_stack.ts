/**
 * Formats the two shell commands with which an operator creates the AWS resources of a witness.
 *
 * @module
 */

/** The known parameters of the witness's stack. Unknown ones are printed as uppercase placeholders. */
export interface StackParameters {
  vpc?: string;
  tables?: readonly string[];
  roles?: readonly string[];
}

/** Returns the commands as a shell script for the JSON output, or nothing if there are none. */
export function scriptData(commands: readonly string[]): { script?: string } {
  return commands.length === 0 ? {} : { script: commands.map((line) => line.slice(2)).join("\n") };
}

/** Returns the commands that create the bucket, endpoint and policy for the witness of `file`. */
export function stackCommands(file: string, cluster: string, { vpc, tables, roles }: StackParameters): string[] {
  const stack = `${cluster.replace(/[^A-Za-z0-9]+/g, "-").replace(/^[^A-Za-z]+|-$/g, "") || "baton"}-witness`;
  return [
    `  baton cloudformation --witness -c ${file} > ${stack}.yaml`,
    `  aws cloudformation deploy --stack-name ${stack} \\`,
    `    --template-file ${stack}.yaml --capabilities CAPABILITY_IAM \\`,
    `    --parameter-overrides VpcId=${vpc ?? "VPC"} \\`,
    `    EndpointTables=${tables?.join(",") ?? "TABLE,TABLE"} \\`,
    `    ServerRoles=${roles?.join(",") ?? "ROLE"}`,
  ];
}
