/**
 * HandlerOptions: a handler is refused while it has an option that a node of the previous release doesn't know.
 *
 * Intuition: the node that owns a job decides what its failure sets off, wherever the handler has run. An old one would
 * fail a job that is to be held, and create none for `onFailure`. So the handler is used nowhere, and its jobs wait.
 * @module
 */
import type { WorkerHandler } from "../../actors/declaration/worker_handler.ts";
import type { TimeLimits } from "../../actors/job/attempt/time_limits.ts";
import { type Allows, NEEDS_UPGRADE } from "./version_gate.ts";

interface Handler extends Pick<WorkerHandler, "name" | "options">, Omit<TimeLimits, "timeoutMs"> {
  readonly retry?: WorkerHandler["retry"] | null;
}

/** Why a worker's or a file's handler can't be used yet; undefined: it can. */
export function whyTooEarly(handler: Handler, allows: Allows): string | undefined {
  const option = newOptionOf(handler);
  if (option === undefined || allows("handlerOptions")) return undefined;
  return `the ${option} of ${handler.name} ${NEEDS_UPGRADE}`;
}

function newOptionOf(handler: Handler): string | undefined {
  if (handler.options?.onFailure !== undefined) return "onFailure";
  if (handler.retry?.exhausted !== undefined) return "retry.exhausted";
  const hasOwn = handler.idleTimeoutMs !== undefined && !handler.hasDefaultIdleTimeout;
  return hasOwn ? "idleTimeout" : undefined;
}
