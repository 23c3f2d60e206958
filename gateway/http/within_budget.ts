/**
 * WithinBudget: runs a route within the node's memory budget. Every route passes here (mount.ts).
 *
 * Intuition: the size of an answer is known only when it is made. So a route that reads a page waits for room for the
 * largest one first. Any other read whose answer turns out not to fit drops it, waits, and is done again. The answer
 * to a write is always sent.
 * @module
 */
import { z } from "../../deps.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import { LIST_BYTES_MAX } from "../limits.ts";
import type { Deadlines } from "./deadlines.ts";
import { pacedAnswer } from "./paced_answer.ts";
import { Problem } from "./problem.ts";
import { largeTextOf, responseOf } from "./reply.ts";
import { NO_MEMORY, type RequestMemory } from "./request_memory.ts";
import type { Route } from "./route.ts";

/** One request. `call` returns what the route's handler does. */
interface Asked {
  readonly method: string;
  readonly memory: RequestMemory;
  readonly call: () => unknown;
}

/** Makes the function that answers the requests of `route`. The caller releases their memory afterwards. */
export function withinBudget(
  route: Route,
  deadlines: Deadlines,
): (asked: Asked) => Promise<Response | Problem> {
  const readsPage = isPaged(route);
  // Whoever watches the node needs its metrics most when it is full.
  const mayWait = route.method === "GET" && route.path !== "/metrics";
  return async ({ method, memory, call }) => {
    let awaited = readsPage ? LIST_BYTES_MAX : 0;
    for (;;) {
      if (awaited > 0 && !await memory.roomForAnswer(awaited)) return NO_MEMORY;
      const made = responseOrSize(await call(), { memory, mayWait: mayWait && awaited === 0 });
      if (typeof made === "number") {
        awaited = made;
        continue;
      }
      const text = made instanceof Problem || method === "HEAD" ? undefined : largeTextOf(made);
      if (text !== undefined) {
        return pacedAnswer(made as Response, { text, claim: memory.takeAnswer(), deadlines });
      }
      if (awaited > 0) memory.answer.resize(0);
      return made;
    }
  };
}

/** The response to what a handler returned; only its size if it has to wait for room. */
function responseOrSize(
  result: unknown,
  { memory, mayWait }: { memory: RequestMemory; mayWait: boolean },
): Response | Problem | number {
  if (result instanceof Problem) return result;
  const response = responseOf(result);
  const chars = mayWait ? largeTextOf(response)?.length ?? 0 : 0;
  return chars <= SMALL_BYTES || memory.answer.resize(chars) ? response : chars;
}

/** Tells whether a route reads stored things page by page. */
function isPaged({ query, body, responses }: Route): boolean {
  const schema = query ?? body?.schema;
  if (!(schema instanceof z.ZodObject) || responses[200]?.type !== undefined) return false;
  return "cursor" in schema.shape || query !== undefined && "after" in schema.shape;
}
