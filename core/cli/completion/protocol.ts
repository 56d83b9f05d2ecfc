/**
 * The protocol between the shell completion scripts and `baton`. A script calls `baton __complete WORD...` with the
 * words after `baton`, up to the one under the cursor. The output has one candidate per line, with its description
 * after a tab. Empty output means that a file name is expected, which shells complete by themselves.
 */
export const COMPLETE = "__complete";
