/**
 * BuiltinModule: loads Node.js's own modules when they are first used.
 *
 * Intuition: `import` would load them at every start, and `node:crypto`, `node:http` or `node:fs` cost as much as
 * a hundred of our own modules.
 * @module
 */

/** Kept: programs and their libraries may replace the global one. */
const { process } = globalThis;

/** The module `name`, as in `node:crypto`. */
export const builtinModule: typeof process.getBuiltinModule = (name: string) =>
  process.getBuiltinModule(name);

/** The SHA-256 of `text`. */
export function sha256(text: string, encoding: "hex" | "base64" | "base64url" = "hex"): string {
  return builtinModule("node:crypto").createHash("sha256").update(text).digest(encoding);
}
