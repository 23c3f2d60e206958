/**
 * ModuleKinds: what the module hooks of sandboxes and of inline handlers have in common.
 * @module
 */
import type { registerHooks } from "node:module";

type Hooks = Parameters<typeof registerHooks>[0];
/** The result of a load hook. */
export type Loaded = ReturnType<NonNullable<Hooks["load"]>>;

/** Leaves the module to Deno. */
export const NATIVE = { source: null, format: "builtin", shortCircuit: true } as unknown as Loaded;
/** The name of a CommonJS file, which Deno itself converts. */
export const COMMON_JS = /\.c[jt]s$/;

/** A `require` of a file with a literal target. The compiler numbers a `require` that a file declares itself. */
export const REQUIRED_FILE = /\brequire\d*\(\s*["'`](\.{0,2}\/[^"'`$]+)["'`]\s*\)/g;

/** The used part of a CommonJS module. */
export interface CommonJsModule {
  filename?: string;
  paths: string[];
  exports: unknown;
  loaded: boolean;
  _compile(text: string, filename: string, format: "commonjs"): void;
}

/** The used part of Node's CommonJS loader. */
export interface CommonJsLoader {
  new (id: string): CommonJsModule;
  _load(specifier: string, parent?: CommonJsModule, ...rest: unknown[]): unknown;
  _resolveFilename(specifier: string, parent?: CommonJsModule, ...rest: unknown[]): string;
  _nodeModulePaths(folder: string): string[];
}

/** Names neither a file nor a module of the platform. */
export const isPackage = (specifier: string): boolean =>
  !/^(\.{0,2}\/|file:|data:|node:)/.test(specifier);
