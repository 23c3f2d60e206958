/**
 * Comlink, for the node and the process that reads files.
 * @module
 */
export { type Endpoint, expose, wrap } from "comlink";
