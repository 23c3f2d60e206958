/**
 * WithResolvers: `Promise.withResolvers` for the code of test nodes, which run in Node.js 20 too.
 * @module
 */

/** As of the start, since this function may be installed in the place of a missing one. */
const builtIn: (<Value>() => PromiseWithResolvers<Value>) | undefined =
  (Reflect.get(Promise, "withResolvers") as (() => never) | undefined)?.bind(Promise);

/** A promise, and the functions that settle it. */
export function withResolvers<Value>(): PromiseWithResolvers<Value> {
  if (builtIn !== undefined) return builtIn();
  let settlers: Omit<PromiseWithResolvers<Value>, "promise"> | undefined;
  const promise = new Promise<Value>((resolve, reject) => void (settlers = { resolve, reject }));
  return { promise, ...settlers! };
}
