/**
 * Gets the answers to the questions of `baton init`, from command-line options or from a person at a terminal.
 *
 * @module
 */
import { printMessage, UsageError } from "../../../cli/command.ts";

/** One question. */
export interface Question {
  /** The name of the option that answers it, without its dashes. */
  option: string;
  text: string;
  /** The answer when the input is empty. Absent: an answer is required. */
  suggestion?: string;
  /** Returns a message that says what is wrong with an answer, or undefined. */
  problem?(answer: string): string | undefined;
}

/** The source of the answers. */
export interface Prompter {
  ask(question: Question): Promise<string>;
}

/** The maximum number of attempts to answer one question. */
const MAX_TRIES = 10;
/** The maximum length of an answer, in characters. */
const MAX_ANSWER = 4_096;

/** Uses the options, and then the suggestions. A question without either is an error that names the option. */
export class OptionPrompter implements Prompter {
  constructor(private readonly option: (name: string) => string | undefined) {}

  ask({ option, text, suggestion, problem }: Question): Promise<string> {
    const answer = this.option(option) ?? suggestion;
    if (answer === undefined) throw new UsageError(`--${option} is required: ${text}`);
    const wrong = problem?.(answer);
    if (wrong !== undefined) throw new UsageError(`--${option} ${answer}: ${wrong}`);
    return Promise.resolve(answer);
  }
}

/** Uses the options, and asks a person for everything else. */
export class LinePrompter implements Prompter {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #decoder = new TextDecoder();
  #text = "";

  constructor(
    private readonly option: (name: string) => string | undefined,
    input: ReadableStream<Uint8Array>,
    private readonly print: (text: string) => void = printMessage,
  ) {
    this.#reader = input.getReader();
  }

  async ask(question: Question): Promise<string> {
    const { option, text, suggestion, problem } = question;
    if (this.option(option) !== undefined) return await new OptionPrompter(this.option).ask(question);
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      this.print(`${text}${suggestion === undefined ? "" : ` [${suggestion}]`}:`);
      const answer = await this.#line() || suggestion;
      const wrong = answer === undefined ? "a value is required" : problem?.(answer);
      if (answer !== undefined && wrong === undefined) return answer;
      this.print(`  ${wrong}`);
    }
    throw new UsageError(`${text}: no valid answer in ${MAX_TRIES} attempts; specify the value with --${option}`);
  }

  /** Closes the input. */
  close(): void {
    this.#reader.releaseLock();
  }

  async #line(): Promise<string> {
    while (!this.#text.includes("\n")) {
      const { value, done } = await this.#reader.read();
      if (done) {
        throw new UsageError("the input ended before all questions were answered; specify the values as options");
      }
      this.#text += this.#decoder.decode(value, { stream: true });
      if (this.#text.length > MAX_ANSWER) throw new UsageError("an answer is too long");
    }
    const end = this.#text.indexOf("\n");
    const line = this.#text.slice(0, end);
    this.#text = this.#text.slice(end + 1);
    return line.trim();
  }
}
