/** An error that stops the build. Its message is for the user, and names possible solutions. */
export class BuildError extends Error {
  override name = "BuildError";
}
