/**
 * The dashboard's only package. Its modules import it as `deps.js`: the compiler reads this file, and browsers get the
 * package's own files, the parser under that name (assets.ts).
 * @module
 */
export * from "eventsource-parser";

/** Those files, by the names under which browsers get them. The parser imports the other one. */
export function eventParserFiles(): Record<string, URL> {
  const entry = import.meta.resolve("eventsource-parser");
  return { "deps.js": new URL("parse.js", entry), "errors.js": new URL("errors.js", entry) };
}
