/**
 * Comlink, in a file of its own so that the store's thread loads no other package.
 * @module
 */
export { type Endpoint, expose, type Remote, wrap } from "comlink";
