/**
 * The tools that compile handlers. Only the compiler's thread imports this file.
 * @module
 */
export { init as initLexer, parse as lexCommonJs } from "cjs-module-lexer";
export * as esbuild from "esbuild";
export { getTsconfig } from "get-tsconfig";
export type { default as TypeScript } from "typescript";
/** Loaded only for decorator metadata, because it takes longer than all the rest. */
export const loadTypeScript = async () => (await import("typescript")).default;
