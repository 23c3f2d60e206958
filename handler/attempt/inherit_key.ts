/**
 * The option `inheritKey: false` of the jobs that a handler asks for, which nodes know as `concurrencyKey: null`.
 * @module
 */
import { STARTS_REVISION } from "../../actors/job/attempt/waits.ts";
import type { AttemptFacts } from "./parts.ts";

type Facts = Pick<AttemptFacts, "revision">;

/** A job's options. Older nodes refuse null, and hand down no key anyway. A wrong value stays, for the node to refuse. */
export function forNode<Options>(options: Options, facts: Facts): Options {
  if (typeof Object(options).inheritKey !== "boolean") return withUndoForNode(options, facts);
  const { inheritKey, ...job } = Object(options);
  if (!inheritKey && (facts.revision ?? 1) >= STARTS_REVISION) job.concurrencyKey ??= null;
  return withUndoForNode(job, facts);
}

/** Options that may have those of an undo job. */
export function withUndoForNode<Options>(options: Options, facts: Facts): Options {
  const undo = (options as { readonly undo?: { readonly inheritKey?: unknown } } | undefined)?.undo;
  return undo?.inheritKey === undefined ? options : { ...options, undo: forNode(undo, facts) };
}
