/**
 * `baton completion`.
 *
 * @module
 */
import { nearest } from "../../base/nearest.ts";
import { type Command, UsageError } from "../command.ts";
import { JSON_HELP, readOptions } from "../options.ts";
import { printResult } from "../result.ts";
import { COMPLETE } from "./protocol.ts";

/** The command. */
export const completion: Command = {
  help: `baton completion bash|zsh|fish|powershell [--json]

Prints a shell completion script for commands, their options, and the names of
groups, servers and monitors in cluster.yaml.

  bash         baton completion bash > /etc/bash_completion.d/baton
  zsh          baton completion zsh > /usr/local/share/zsh/site-functions/_baton
  fish         baton completion fish > ~/.config/fish/completions/baton.fish
  powershell   baton completion powershell >> $PROFILE

Then open a new shell. To try it in this shell: source <(baton completion bash)

${JSON_HELP}`,
  options: { args: ["bash|zsh|fish|powershell"] },

  run(argv) {
    const options = readOptions("completion", argv, completion.options);
    const [shell = ""] = options.args;
    const script = Object.hasOwn(SCRIPTS, shell) ? SCRIPTS[shell as keyof typeof SCRIPTS] : undefined;
    if (script === undefined) {
      const known = Object.keys(SCRIPTS);
      const suggestion = nearest(shell, known);
      throw new UsageError(
        `unsupported shell ${shell}: use one of ${known.join(", ")}${
          suggestion ? `; did you mean ${suggestion}?` : ""
        }`,
      );
    }
    printResult(options, { shell, script: script.trim() }, () => script.trim());
    return Promise.resolve(0);
  },
};

// The completion scripts. They contain no command names: they pass the typed words to `baton`, so they remain correct
// after an upgrade. See `protocol.ts`.

const BASH = `
# bash completion for baton.
_baton() {
  local candidate
  COMPREPLY=()
  while IFS=$'\\t' read -r candidate _; do
    COMPREPLY+=("$candidate")
  done < <("\${COMP_WORDS[0]}" ${COMPLETE} "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
# If baton suggests nothing, complete file names.
complete -o default -F _baton baton
`;

const ZSH = `
#compdef baton
# zsh completion for baton.
_baton() {
  local candidate about
  local -a candidates
  while IFS=$'\\t' read -r candidate about; do
    candidates+=("\${candidate//:/\\\\:}\${about:+:$about}")
  done < <("\${words[1]}" ${COMPLETE} "\${(@)words[2,CURRENT]}" 2>/dev/null)
  if (( \${#candidates} )); then
    _describe baton candidates
  else
    _files
  fi
}
if [ "$funcstack[1]" = _baton ]; then _baton "$@"; else compdef _baton baton; fi
`;

const FISH = `
# fish completion for baton.
function __baton_complete
  set -l typed (commandline -opc)
  set -l candidates (command $typed[1] ${COMPLETE} $typed[2..] (commandline -ct) 2>/dev/null)
  if set -q candidates[1]
    printf '%s\\n' $candidates
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c baton -f -a '(__baton_complete)'
`;

const POWERSHELL = `
# PowerShell completion for baton.
Register-ArgumentCompleter -Native -CommandName baton -ScriptBlock {
  param($word, $line, $cursor)
  $typed = @($line.CommandElements | Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object { "$_" })
  $rest = @($typed | Select-Object -Skip 1)
  $last = if ("$word" -eq '') { '""' } else { "$word" }
  & $typed[0] ${COMPLETE} @rest $last 2>$null | ForEach-Object {
    $candidate, $about = $_ -split [char]9, 2
    if (-not $about) { $about = $candidate }
    [System.Management.Automation.CompletionResult]::new($candidate, $candidate, 'ParameterValue', $about)
  }
}
`;

/** The script for each shell. */
export const SCRIPTS = { bash: BASH, zsh: ZSH, fish: FISH, powershell: POWERSHELL };
