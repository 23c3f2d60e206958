/**
 * SandboxEntry: the program of a sandbox. In a bundle it is the code itself (tools/sdk/bundle.ts).
 * @module
 */

export const SANDBOX_ENTRY: URL | string = new URL("./sandbox_main.ts", import.meta.url);
