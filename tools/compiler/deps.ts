/**
 * The files of packages that the type check uses.
 * @module
 */
import { fileURLToPath } from "node:url";

/** The script that starts the compiler for this platform. */
export const NATIVE_COMPILER = fileURLToPath(
  new URL("lib/tsc.js", import.meta.resolve("typescript-native/package.json")),
);
/** The declarations of the `node:` modules. */
export const NODE_TYPES = fileURLToPath(import.meta.resolve("@types/node/index.d.ts"));
