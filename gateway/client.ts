/**
 * The path by which programs import the client from a clone. Its source is in `sdk/typescript/`.
 * @module
 */
export * from "../sdk/typescript/client.ts";
