/**
 * Address: writes the ids and filters of calls into URLs, so that a missing value is never sent as "undefined".
 * @module
 */
import { UnsendableError } from "./failures.ts";

/** The fields of a query. Those without a value are left out. */
export type Query = Readonly<Record<string, string | undefined>>;

/** `path` with the fields of `query` that are neither undefined nor null. A list repeats its field. */
export function withQuery(path: string, query: Readonly<Record<string, unknown>>): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    for (const one of [value ?? []].flat()) {
      parameters.append(name, one instanceof Date ? one.toISOString() : String(one));
    }
  }
  return parameters.size === 0 ? path : `${path}?${parameters}`;
}

/** An id or name as one segment of a path. Throws an `UnsendableError` if it would address something else. */
export function segment(id: string): string {
  if (typeof id === "object" || [undefined, "", ".", ".."].includes(id)) {
    const given = typeof id === "string" ? `"${id}"` : String(id);
    throw new UnsendableError(`this call needs an id or a name, but got ${given}`);
  }
  return encodeURIComponent(id);
}
