/**
 * List: a handler that declares `collect` always gets a list.
 * @module
 */
import type { AttemptOrder } from "../../actors/job/attempt/attempt.ts";

/** The order for a handler with these options. A job that wasn't collected, such as an older one, is a list of one. */
export function withList(
  order: AttemptOrder,
  declared: { readonly collect?: unknown } | undefined,
): AttemptOrder {
  if (declared?.collect === undefined || order.isList) return order;
  return { ...order, payload: `[${order.payload}]`, isList: true };
}
