/**
 * Declares what agents can ask each other: the name of each question, the shape of what is asked, and the shape of the
 * answer. Both ends share the declaration, so both are typed, and both check what came over the wire.
 *
 * @module
 */
import * as z from "zod/mini";

/** One kind of question. */
export interface Question<Asked, Answered> {
  /** The name on the wire; no two questions have the same. */
  name: string;
  asked: z.ZodMiniType<Asked>;
  answered: z.ZodMiniType<Answered>;
}

/** Declare a question with `satisfies AnyQuestion`, so that its types follow from its schemas. */
export type AnyQuestion = Question<unknown, unknown>;

/** The answer to a question that only asks for an action. */
export const done: z.ZodMiniType<null> = z.null();

/** The server that asks, and for how long the answer is of use. */
export interface Asker {
  server: string;
  /** Aborts when this agent stops. */
  signal: AbortSignal;
}

/** Answers one kind of question. */
export interface Handler {
  name: string;
  /**
   * Answers a question. Throws if `asked` has another shape. Any other error is the refusal, a sentence that the asker
   * gets.
   */
  answer(asked: unknown, by: Asker): Promise<unknown>;
}

/** The other server has answered, and refuses. The message is its sentence. */
export class Declined extends Error {
  override name = "Declined";
}

/** Asks another server; see {@linkcode Channel.ask}. */
export type Ask = <Asked, Answered>(
  server: string,
  question: Question<Asked, Answered>,
  asked: Asked,
  signal: AbortSignal,
) => Promise<Answered>;

/** Answers `question` with `work`. The asker is told what `work` throws. */
export function handler<Asked, Answered>(
  question: Question<Asked, Answered>,
  work: (asked: Asked, by: Asker) => Answered | Promise<Answered>,
): Handler {
  const answer = async (asked: unknown, by: Asker) => {
    const parsed = question.asked.safeParse(asked);
    if (!parsed.success) {
      throw new Error(
        `the servers run different versions of Baton, so the request (type "${question.name}") can't be parsed`,
      );
    }
    return await work(parsed.data, by);
  };
  return { name: question.name, answer };
}
