/**
 * WithResolvers: `Promise.withResolvers` for the code of test nodes, which run in Node.js 20 too.
 * @module
 */

/** A promise, and the functions that settle it. */
export function withResolvers<Value>(): PromiseWithResolvers<Value> {
  if (Promise.withResolvers !== undefined) return Promise.withResolvers();
  let settlers: Omit<PromiseWithResolvers<Value>, "promise"> | undefined;
  const promise = new Promise<Value>((resolve, reject) => void (settlers = { resolve, reject }));
  return { promise, ...settlers! };
}
