/**
 * ItemOptions: what the client and `ctx.submit` take from a definition that declares `collect`.
 * @module
 */
import { declaredRule } from "./declared.ts";

/**
 * Completes a call's `collect` from the definition, because no node knows the declaration before a worker has had it.
 * A call without `collect` stays as it is: the handlers that run now may take no lists yet.
 */
export function withDeclaredRule<Options>(handler: unknown, options: Options): Options {
  const own = (options as { readonly collect?: unknown } | null | undefined)?.collect;
  if (!own || typeof own !== "object") return options;
  const declared = declaredRule(handler);
  const { key = null, wait = declared?.wait, size = declared?.size } = own as Record<
    string,
    unknown
  >;
  // JSON would leave out a key that is undefined by mistake, and all users would share a list. The node refuses null.
  const needsKey = "key" in own || declared?.requireKey === true;
  return { ...options, collect: { ...own, ...(needsKey && { key }), wait, size } };
}
