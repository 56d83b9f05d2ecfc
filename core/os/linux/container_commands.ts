/**
 * Finds out from a unit's command lines which containers it runs, and in which engine. Pure.
 *
 * Systemd shows a command without its quotes, so a command inside `sh -c` is found like any other.
 *
 * @module
 */

/** Matches the clients that understand Docker's commands. */
export const CLIENT = /(?:^|[\s/;&|(])(?:docker|docker-compose|podman|podman-remote|nerdctl)(?:\s|$)/;

/** Matches the words after which a client is called. For another program, its name may be a mere argument. */
const LAUNCHER = /^(?:(?:.*\/)?(?:(?:ba|da|k|z)?sh|env|exec|nice|ionice|timeout|flock|sudo)|if|then|else|do|!)$/;
/** The options that may precede a verb, and take their value from the next word. */
const VALUED = new Set([
  ...["-H", "--host", "-c", "--context", "--config", "-l", "--log-level", "--tlscacert", "--tlscert", "--tlskey"],
  ...["--root", "--runroot", "--url", "--connection", "--identity", "--cgroup-manager", "--runtime", "--module"],
  ...["--storage-driver", "--storage-opt", "--tmpdir", "-n", "--namespace", "-a", "--address"],
  ...["-f", "--file", "-p", "--project-name", "--project-directory", "--env-file", "--profile", "--ansi", "--progress"],
]);
/** The same among the operands of `start`, `stop`, `kill`, `rm` and `up`. */
const VALUED_LATER = new Set([
  ...["-t", "--time", "--timeout", "-s", "--signal", "--cidfile", "--detach-keys", "--filter"],
  ...["--pull", "--scale", "--attach", "--no-attach", "--exit-code-from", "--wait-timeout"],
]);

/** The command lines of a unit that call a client. */
export interface ClientLines {
  start: readonly string[];
  stop: readonly string[];
}

/** The containers that a unit runs. */
export interface ContainerSelection {
  /** The client, with the options that choose the engine. */
  client: string[];
  names: string[];
  /** The commands that print the IDs of its containers in Compose projects. */
  listings: string[][];
  /** The arguments of `run`. One of them is the image. */
  runWords: string[];
  /** True if the unit's stop removes its containers. */
  removes: boolean;
}

interface Call {
  client: string[];
  /** The Compose command, with the options that choose the project. */
  compose?: string[];
  verb: string;
  rest: string[];
}

/** Returns undefined if the commands run no container. */
export function selectionOf(lines: ClientLines, env?: Record<string, string>): ContainerSelection | undefined {
  const callsOf = (some: readonly string[]) => some.flatMap((line) => callsIn(env ? expanded(line, env) : line));
  const starts = callsOf(lines.start.filter((line) => !onlyPrepares(line))).filter(({ verb, compose }) =>
    ["start", compose ? "up" : "run"].includes(verb)
  );
  const stops = callsOf(lines.stop).filter(isStop);
  // If a script starts the containers, only the stop names them.
  const calls = starts.length > 0
    ? starts
    : stops.filter(({ compose, rest }) => compose || rest.some((word) => /^[\w$]/.test(word)));
  if (calls[0] === undefined) return undefined;
  const namesOf = ({ verb, rest }: Call) =>
    verb === "run" ? /(?:^| )--name[= ](\S+)/.exec(rest.join(" "))?.[1] ?? [] : operandsOf(rest);
  return {
    client: calls[0].client,
    names: [...new Set(calls.filter(({ compose }) => !compose).flatMap(namesOf))],
    listings: calls.flatMap(({ compose, rest }) =>
      compose ? [[...compose, "ps", "-a", "-q", ...operandsOf(rest)]] : []
    ),
    runWords: calls.flatMap(({ verb, rest }) => verb === "run" ? rest : []),
    removes: stops.some(({ verb }) => verb === "rm" || verb === "down"),
  };
}

/** Returns whether a client only makes sure that containers are up. They may be shared with other services. */
export function onlyEnsures(line: string): boolean {
  return callsIn(line).some(({ verb, rest }) =>
    verb === "start"
      ? !rest.some((word) => /^(?:-[ai]+|--attach)$/.test(word))
      : verb === "up" && rest.some((word) => ["-d", "--detach", "--wait"].includes(word))
  );
}

/** Returns whether `run` was given this image. Podman adds the registry and the tag to its name. */
export function runsImage({ runWords }: ContainerSelection, image: string): boolean {
  const short = (name: string) => name.replace(/^.*\//, "").replace(/[:@].*/, "");
  return runWords.some((word) => short(word) === short(image));
}

/** Returns the variables in the value of `Environment=`, or in the text of an `EnvironmentFile=`. */
export function variablesIn(text: string, form: "property" | "file"): Record<string, string> {
  const unquoted = (word: string) => /^(["']).*\1$/.test(word) ? word.slice(1, -1).replace(/\\(["\\$`])/g, "$1") : word;
  const entries = form === "file"
    ? text.replaceAll("\\\n", "").split("\n")
    : (text.match(/"(?:\\.|[^"\\])*"|\S+/g) ?? []).map(unquoted);
  return Object.fromEntries(entries.flatMap((entry) => {
    const [, name, value = ""] = /^([A-Za-z_]\w*)\s*=\s*(.*)$/.exec(entry.trim()) ?? [];
    return name === undefined ? [] : [[name, unquoted(value)]];
  }));
}

/** Returns whether a shell goes on to another program, so that its clients are like those in `ExecStartPre=`. */
function onlyPrepares(line: string): boolean {
  return !CLIENT.test(line.split(/&&|;\s*exec\s/).at(-1)!);
}

/** With a signal, `kill` usually makes another service reload. */
function isStop({ verb, rest }: Call): boolean {
  if (verb === "kill") return !rest.some((word) => /^(?:-s|--signal)/.test(word));
  return ["stop", "rm", "down"].includes(verb);
}

function expanded(line: string, env: Record<string, string>): string {
  return line.replace(/\$+(?:\{(\w+)\}|(\w+))/g, (_, braced, bare) => env[braced ?? bare] ?? "");
}

function callsIn(line: string): Call[] {
  // The words of a substitution or a redirection are no operands.
  const commands = line.replace(/\$+\([^)]*\)|`[^`]*`/g, "?").replace(/\d?>+&?\s*\S+?(?=[\s;]|$)|["']/g, "");
  return commands.split(/(?:;|&&?|\|\|?)(?:\s|$)/).flatMap((command): Call[] => {
    const all = command.trim().split(/\s+/);
    const words = all.slice(Math.max(0, all.findIndex((word) => CLIENT.test(word))));
    if (!CLIENT.test(words[0]!) || (words.length < all.length && !LAUNCHER.test(all[0]!))) return [];
    const verbAfter = (at: number): number => {
      for (at++; /^[-$]/.test(words[at] ?? ""); at++) if (VALUED.has(words[at]!)) at++;
      return at;
    };
    const [first, isStandalone] = [verbAfter(0), words[0]!.endsWith("-compose")];
    const at = ["compose", "container"].includes(words[first] ?? "") ? verbAfter(first) : first;
    return [{
      client: isStandalone ? ["docker"] : words.slice(0, first),
      ...(isStandalone || words[first] === "compose") && { compose: words.slice(0, at) },
      verb: words[at] ?? "",
      rest: words.slice(at + 1),
    }];
  });
}

function operandsOf(words: readonly string[]): string[] {
  return words.filter((word, at) => /^\w[\w.-]*$/.test(word) && !VALUED_LATER.has(words[at - 1] ?? ""));
}
