/**
 * The client's only package.
 * @module
 */
export { createParser } from "eventsource-parser";
