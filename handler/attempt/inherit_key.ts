/**
 * The option `inheritKey: false` of the jobs that a handler asks for, which nodes know as `concurrencyKey: null`.
 * @module
 */

/** A job's options. A wrong value stays, for the node to refuse. */
export function forNode<Options>(options: Options): Options {
  if (typeof Object(options).inheritKey !== "boolean") return withUndoForNode(options);
  const { inheritKey, ...job } = Object(options);
  if (!inheritKey) job.concurrencyKey ??= null;
  return withUndoForNode(job);
}

/** Options that may have those of an undo job. */
export function withUndoForNode<Options>(options: Options): Options {
  const undo = (options as { readonly undo?: { readonly inheritKey?: unknown } } | undefined)?.undo;
  return undo?.inheritKey === undefined ? options : { ...options, undo: forNode(undo) };
}
