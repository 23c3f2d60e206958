/**
 * ModuleKinds: what the module hooks of workers and of inline handlers have in common.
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

/** Names neither a file nor a module of the platform. */
export const isPackage = (specifier: string): boolean =>
  !/^(\.{0,2}\/|file:|data:|node:)/.test(specifier);
