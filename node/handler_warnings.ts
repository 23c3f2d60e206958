/**
 * HandlerWarnings: puts into the node's log what jobs' logs say about their handlers' programs, once for each handler.
 * @module
 */
import type { DispatcherOptions } from "../dispatch/dispatcher_driver.ts";
import type { Log } from "../runtime/telemetry/log.ts";

/** Of each event. A program can make up ever new names for its handlers. */
export const WARNED_HANDLERS_MAX = 1_000;

export function handlerWarnings(log: Log): DispatcherOptions["warn"] {
  const warnedByEvent = new Map<string, Set<string>>();
  return ({ event, handler, text }, job) => {
    const warned = warnedByEvent.get(event) ?? new Set();
    if (warned.has(handler) || warned.size >= WARNED_HANDLERS_MAX) return;
    warnedByEvent.set(event, warned.add(handler));
    const others = warned.size < WARNED_HANDLERS_MAX
      ? "this handler's other jobs"
      : `other jobs of any handler, because it has named ${WARNED_HANDLERS_MAX} handlers`;
    log("warn", `${text}. This node won't repeat this for ${others}`, { event, job, handler });
  };
}
