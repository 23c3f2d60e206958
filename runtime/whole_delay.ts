/**
 * WholeDelay: apart from duration.ts, so that a bundle of the client has no parser of durations.
 * @module
 */

/** A job's options, with a computed `delay` as the API takes it. An invalid one stays, for the node to refuse. */
export function withWholeDelay<Options>(options: Options): Options {
  const delay = (options as { readonly delay?: unknown } | undefined)?.delay;
  if (typeof delay !== "number" || !Number.isFinite(delay)) return options;
  return { ...options, delay: Math.max(0, Math.round(delay)) };
}
