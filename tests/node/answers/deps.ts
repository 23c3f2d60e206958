/**
 * The packages that the examples of docs/streams.md import. `deno.json` pins their versions.
 * @module
 */
export { streamText } from "ai";
export { default } from "openai";
