/**
 * The parameter type of `context.os.deadMansSwitch` in the plugin types up to 0.2.0. Drop-ins (users' plugins) have
 * never been allowed to make that call, so nothing reads such a plan. The type stays so that their source still
 * compiles.
 *
 * @module
 */

type Commands = readonly (readonly [string, ...string[]])[];

export interface FormerSwitchPlan {
  group: string;
  off: Commands;
  offMs: number;
  stop: Commands;
  stopMs: number;
  owners?: readonly string[];
  poolMs?: number;
  sharesMs?: number;
  stopTimeMs?: number;
  killsFirst?: boolean;
  kill: Commands;
  mark?: string;
  killMs: number;
  againMs: number;
  hurriedMs: number;
  overtimeMs: number;
  lastResort?: { ways: Commands; otherWays?: Commands; withinMs: number; later?: string };
  pidFile?: string;
  release?: { command: Commands[number]; env: Record<string, string>; input: string };
}
