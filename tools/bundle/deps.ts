/**
 * The bundler of the test command.
 * @module
 */
export * as esbuild from "esbuild";
