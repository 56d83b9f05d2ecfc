/**
 * The types for declaring an RPC between agents: its name, the schema of its request, and the schema of its response.
 * Both ends share the declaration, so both are typed, and both validate what they receive.
 *
 * @module
 */
import * as z from "zod/mini";

/** The declaration of one RPC. `asked` is the schema of the request, and `answered` that of the response. */
export interface Rpc<Req, Res> {
  /** The unique name on the wire. */
  name: string;
  asked: z.ZodMiniType<Req>;
  answered: z.ZodMiniType<Res>;
}

/** Declare an RPC with `satisfies AnyRpc`, so that its types are inferred from its schemas. */
export type AnyRpc = Rpc<unknown, unknown>;

/** The response schema of an RPC that returns nothing. */
export const done: z.ZodMiniType<null> = z.null();

/** The context of an incoming RPC: the calling server, and an abort signal. */
export interface RpcCaller {
  server: string;
  /** Aborts when this agent stops. */
  signal: AbortSignal;
}

/** Handles one kind of RPC. */
export interface Handler {
  name: string;
  /**
   * Handles a request. Throws if the payload does not match the schema. Any other error is a refusal, whose message is
   * sent to the caller.
   */
  answer(asked: unknown, caller: RpcCaller): Promise<unknown>;
}

/** The other server received the request and refused it. The message is its reason. */
export class Declined extends Error {
  override name = "Declined";
}

/** Sends an RPC to another server; see {@linkcode Channel.ask}. */
export type Ask = <Req, Res>(
  server: string,
  rpc: Rpc<Req, Res>,
  asked: Req,
  signal: AbortSignal,
) => Promise<Res>;

/** Creates a handler that validates the request and calls `work`. Errors that `work` throws are sent to the caller. */
export function handler<Req, Res>(
  rpc: Rpc<Req, Res>,
  work: (asked: Req, caller: RpcCaller) => Res | Promise<Res>,
): Handler {
  const answer = async (asked: unknown, caller: RpcCaller) => {
    const parsed = rpc.asked.safeParse(asked);
    if (!parsed.success) {
      throw new Error(
        `the servers run different versions of Baton, so the request (type "${rpc.name}") can't be parsed`,
      );
    }
    return await work(parsed.data, caller);
  };
  return { name: rpc.name, answer };
}
