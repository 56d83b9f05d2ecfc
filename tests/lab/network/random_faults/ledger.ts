/**
 * Compares the acknowledgements that the lab's client received with the logs on the servers' disks. The lab's service
 * is a counter: it logs each number that the client sends, and acknowledges it.
 *
 * Each number is sent once, so it may be counted only once. An acknowledgement names its server, the epoch and the
 * time, on a clock that all servers share. With two active servers, the client would see interleaved responses from
 * both, an epoch that two servers had, or an epoch that came back.
 *
 * @module
 */
import type { Answer } from "../client.ts";

/** A line of a server's log. */
export interface Counted {
  server: string;
  epoch: number;
  number: number;
}

/** Examples in a message, at most. */
const MAX_EXAMPLES = 3;

/** Checks acknowledgements in batches of any size. Each acknowledgement is passed in once. */
export class Ledger {
  /** The latest acknowledgement of all so far, by the servers' clock. */
  #latest: Answer | undefined;
  /** The lines of the previous batch: a line may be read before its acknowledgement. */
  #before: readonly Counted[] = [];
  /** Acknowledgements so far. */
  acknowledged = 0;
  /** Lines on the servers' disks so far. */
  counted = 0;

  /** Returns what is wrong with these answers, which are all later than those before. */
  inOrder(answers: readonly Answer[]): string[] {
    const problems: string[] = [];
    for (const answer of answers.toSorted((a, b) => a.givenMs - b.givenMs)) {
      const before = this.#latest;
      if (before && before.who !== answer.who && answer.epoch <= before.epoch) {
        problems.push(
          `number ${answer.number} was acknowledged by ${answer.who} under epoch ${answer.epoch} after ` +
            `${before.number} by ${before.who} under epoch ${before.epoch}`,
        );
      } else if (before && answer.epoch < before.epoch) {
        problems.push(`${answer.who} acknowledged ${answer.number} under ${answer.epoch}, after ${before.epoch}`);
      }
      this.#latest = answer;
    }
    this.acknowledged += answers.length;
    return brief(problems);
  }

  /** Returns the contradictions between these answers and the lines that the servers have written meanwhile. */
  onDisk(answers: readonly Answer[], lines: readonly Counted[]): string[] {
    const problems: string[] = [];
    const written = new Map<number, Counted>();
    for (const line of [...this.#before, ...lines]) {
      const twice = written.get(line.number);
      if (twice) problems.push(`number ${line.number} was counted by ${twice.server} and by ${line.server}`);
      written.set(line.number, line);
    }
    for (const { number, who, epoch } of answers) {
      const line = written.get(number);
      if (!line) problems.push(`number ${number} was acknowledged by ${who}, but is in no log`);
      else if (line.server !== who || line.epoch !== epoch) {
        problems.push(
          `number ${number} was acknowledged by ${who} under epoch ${epoch}, and counted by ${line.server} under ` +
            `${line.epoch}`,
        );
      }
    }
    this.counted += lines.length;
    this.#before = lines;
    return brief(problems);
  }
}

function brief(problems: readonly string[]): string[] {
  const more = problems.length - MAX_EXAMPLES;
  return more > 0 ? [...problems.slice(0, MAX_EXAMPLES), `and ${more} more like these`] : [...problems];
}
