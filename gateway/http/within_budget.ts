/**
 * WithinBudget: keeps a route's answers within the node's memory budget. Every route passes here (mount.ts).
 *
 * Intuition: the size of an answer is known only when it is made. So a route that reads a page waits for room for the
 * largest one first. Any other read whose answer turns out not to fit drops it, waits, and is done again. The answer
 * to a write is always sent.
 * @module
 */
import { type Context, z } from "../../deps.ts";
import { LIST_BYTES_MAX } from "../limits.ts";
import type { Deadlines } from "./deadlines.ts";
import { pacedAnswer } from "./paced_answer.ts";
import { Problem } from "./problem.ts";
import { largeTextOf, responseOf } from "./reply.ts";
import { NO_MEMORY, type RequestMemory } from "./request_memory.ts";
import type { Route } from "./route.ts";

/** `call`, which returns what the handler of `route` does, made to run when there is room for the answer. */
export function withRoomFor<Request extends { readonly memory: RequestMemory }>(
  route: Route,
  call: (request: Request) => unknown,
): (request: Request) => unknown {
  const callLater = (request: Request, bytes: number) =>
    afterWaiting(() => call(request), { memory: request.memory, bytes });
  if (isPaged(route)) return (request) => callLater(request, LIST_BYTES_MAX);
  if (route.method !== "GET") return call;
  return async (request) => {
    const made = responseOrSize(await call(request), request.memory);
    return typeof made === "number" ? await callLater(request, made) : made;
  };
}

async function afterWaiting(
  call: () => unknown,
  { memory, bytes }: { memory: RequestMemory; bytes: number },
): Promise<unknown> {
  if (!await memory.roomForAnswer(bytes)) return NO_MEMORY;
  const result = await call();
  const made = result instanceof Problem ? result : responseOf(result);
  if (made instanceof Problem || largeTextOf(made) === undefined) memory.answer.resize(0);
  return made;
}

/** The response to what a handler returned; only its size if it doesn't fit. */
function responseOrSize(result: unknown, memory: RequestMemory): Response | Problem | number {
  if (result instanceof Problem) return result;
  const response = responseOf(result);
  const chars = largeTextOf(response)?.length;
  return chars === undefined || memory.answer.resize(chars) ? response : chars;
}

/** A request whose answer is to be sent. */
export interface Sending {
  readonly context: Context;
  readonly memory: RequestMemory;
  readonly deadlines: Deadlines;
}

/** `response` as it is sent: a large one keeps its room until then. */
export function outgoing(response: Response, { context, memory, deadlines }: Sending): Response {
  const text = largeTextOf(response);
  if (text === undefined || context.req.method === "HEAD") return response;
  return pacedAnswer(response, { text, claim: memory.takeAnswer(), deadlines });
}

/** Tells whether a route reads stored things page by page. */
function isPaged({ query, body, responses }: Route): boolean {
  const schema = query ?? body?.schema;
  if (!(schema instanceof z.ZodObject) || responses[200]?.type !== undefined) return false;
  return "cursor" in schema.shape || query !== undefined && "after" in schema.shape;
}
