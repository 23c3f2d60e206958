/**
 * The dashboard's only package. Its modules import it as `deps.js`: the compiler reads this file, and browsers get the
 * package's own file under that name (assets.ts).
 * @module
 */
export * from "eventsource-parser";

/** Where that file is. */
export function eventParserFile(): URL {
  return new URL(import.meta.resolve("eventsource-parser"));
}
