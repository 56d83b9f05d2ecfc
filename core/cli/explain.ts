/**
 * `baton explain`: explains a number, a word of the journal, or a thing of the running cluster, and says what to do.
 *
 * @module
 */
import { CODES, meaningOf } from "../explain/codes.ts";
import type { Explanation } from "../explain/explanation.ts";
import { guideRow } from "../explain/guide_rows.ts";
import { reasonOf, REASONS } from "../explain/reasons.ts";
import { explainName, knownNames } from "../explain/subject.ts";
import { nearest } from "../base/nearest.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { presentWord, withPreviewFacts, withPreviewWords } from "../compat/journal.ts";
import { AgentClient, type Status } from "./agent_client.ts";
import { type Command, print, UsageError, WorkError } from "./command.ts";
import { openConfig } from "./config_file.ts";
import { describeName, namesIn } from "./explain_file.ts";
import { journalTail } from "./journal_tail.ts";
import { tellLastWords } from "./last_words.ts";
import { renderCode, renderCodes, renderExplanation, renderReason } from "./explain_text.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions } from "./options.ts";
import { printResult } from "./result.ts";
import { type Style, styleFor } from "./style.ts";
import { folded } from "./wrapped.ts";

/** The command. */
export const explain: Command = {
  help: `baton explain [NUMBER | WORD | NAME] [-c FILE | --url URL] [--json]

  baton explain             list the numbers that messages have: (5 : ...)
  baton explain 5           meaning, possible causes, checks and remedies
  baton explain lease-lost  the same for a word of the journal
  baton explain awsvip1     a group, resource, monitor, tie-breaker or server of
                            the running cluster: what it is, its state, the
                            reason, its lines of the journal, and what to do now

${CONFIG_HELP}
  --url URL          the status endpoint of an agent: http://127.0.0.1:7711
${JSON_HELP}

Numbers and words need no agent. Without an agent, a name is explained from the
file, after the last lines of the agent that ran here. If a name is also a word
of the journal, add -c or --url to get the name.

Exit status: 0 success; 1 nothing has that name, or no agent answered at --url;
2 there is no such number.`,
  options: { string: ["config", "url"], args: ["WHAT?"] },

  async run(argv) {
    const options = readOptions("explain", argv, explain.options);
    const style = styleFor(Deno.stdout.isTerminal());
    const json = options.boolean("json");
    const what = options.args[0];
    if (what === undefined) {
      printResult(
        options,
        { codes: CODES.map(plain), reasons: withPreviewWords(REASONS) },
        () => folded(renderCodes(style)),
      );
      return 0;
    }
    // A name may also be a number or a word; then that is meant, unless a cluster is named.
    const named = options.string("config") !== undefined || options.string("url") !== undefined;
    const known = ofCatalogue(what, json, style);
    if (known !== undefined && !named) {
      print(known);
      return 0;
    }
    if (/^\d+$/.test(what) && !named) throw new UsageError(unknownNumber(Number(what)));
    const found = await ofCluster(options, what, known !== undefined);
    if (known !== undefined && found.length === 0) {
      print(known);
      return 0;
    }
    const data = found.map((each) => ({
      ...each,
      reasons: each.reasons.map(withPreviewFacts),
      codes: each.failures.map(codeOf),
    }));
    printResult(options, data, () => folded(found.map((each) => renderExplanation(each, style)).join("\n\n")));
    return 0;
  },
};

/** Explains a number or a word. Returns undefined when it is neither. */
function ofCatalogue(what: string, json: boolean, style: Style): string | undefined {
  const code = /^\d+$/.test(what) ? Number(what) : undefined;
  const meaning = code === undefined ? undefined : meaningOf(code);
  if (meaning) {
    const { entry, warning } = meaning;
    return json
      ? JSON.stringify({ ...plain(entry), code, warning }, null, 2)
      : folded(renderCode(meaning, code!, style));
  }
  const word = reasonOf(presentWord(what));
  if (word) {
    return json
      ? JSON.stringify({ word: what, ...word }, null, 2)
      : folded(renderReason(presentWord(what), word, style));
  }
  return undefined;
}

/**
 * Explains the thing with this name. `maybe` allows that there is none. Without an agent, describes what the file says.
 */
async function ofCluster(options: Options, name: string, maybe: boolean): Promise<Explanation[]> {
  const client = await AgentClient.find(options).catch((error) => {
    // A misspelt word looks like a name, and then the missing file is not the problem.
    if (!(error instanceof UsageError) || options.string("config") !== undefined) throw error;
    throw new UsageError(
      `${name} is not a number or a word of the journal. It may be a name in the cluster, but: ${error.message}`,
    );
  });
  let view: Status;
  try {
    view = await client.status();
  } catch (error) {
    if (!(error instanceof WorkError) || options.string("url") !== undefined) throw error;
    return await ofFile(options, name, maybe);
  }
  const journal = client.stateDir ? await journalTail(client.stateDir) : [];
  // The file contains everything that the endpoint has, and more. But it may come from another agent.
  const reasons = journal.some(({ server }) => server === view.server) ? journal : view.reasons;
  const found = explainName({ ...view, reasons }, name, Date.now());
  if (found.length > 0 || maybe) return found;
  const known = knownNames(view);
  const meant = nearest(name, [...known, ...Object.keys(REASONS)]);
  throw new WorkError(
    `nothing in the cluster ${view.cluster} is called ${name}${meant ? `; did you mean ${meant}?` : ""} (it has ` +
      `${known.join(", ")})`,
    FAULT_CODES.arguments,
  );
}

async function ofFile(options: Options, name: string, maybe: boolean): Promise<Explanation[]> {
  const config = await openConfig(options.string("config"));
  const found = describeName(config, name);
  if (found.length > 0) await tellLastWords(config.stateDir);
  if (found.length > 0 || maybe) return found;
  const meant = nearest(name, [...namesIn(config), ...Object.keys(REASONS)]);
  throw new WorkError(
    `${name} is neither a number, a word of the journal nor a name in ${config.path}` +
      `${meant ? `; did you mean ${meant}?` : ""}`,
    FAULT_CODES.arguments,
  );
}

function unknownNumber(code: number): string {
  return `${code} is not a number of Baton's own types (they are ${
    CODES.map(({ code }) => code).join(", ")
  }, + 100 for ` +
    "warnings): it is a script's exit status, or a number of your own type";
}

function codeOf({ code }: { code: number }) {
  const meaning = meaningOf(code);
  return meaning ? { ...plain(meaning.entry), code, warning: meaning.warning } : { code };
}

/** Returns an entry for JSON, with the rows of the guide instead of their ids. */
function plain(entry: (typeof CODES)[number]) {
  return {
    ...entry,
    guide: entry.guide.map(guideRow),
  };
}
