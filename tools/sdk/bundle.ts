/**
 * Bundle: compiles the client and the worker, or a program that imports their source, for Node.js.
 * @module
 */
import { fileURLToPath } from "node:url";
import { esbuild } from "../bundle/deps.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const FOR_NODE: esbuild.BuildOptions = {
  absWorkingDir: ROOT,
  bundle: true,
  platform: "node",
  // Users' bundlers and test runners parse this code too, and so do browsers.
  target: "es2024",
  logLevel: "warning",
};

/** Puts the code of the heartbeat thread into the bundle as text, so that the thread needs no file of its own. */
const HEARTBEAT_THREAD: esbuild.Plugin = {
  name: "heartbeat thread",
  setup: (build) =>
    build.onLoad({ filter: /[\\/]worker[\\/]thread_entry\.ts$/ }, async () => {
      const { outputFiles } = await esbuild.build({
        ...FOR_NODE,
        entryPoints: ["sdk/typescript/worker/heartbeat_thread.ts"],
        format: "cjs",
        write: false,
      });
      return { contents: `export const THREAD_ENTRY = ${JSON.stringify(outputFiles[0]?.text)};` };
    }),
};

/** The same for the sandboxes of `orrery/bullmq`. It goes on a command line, and must declare no globals. */
const BULLMQ_SANDBOX: esbuild.Plugin = {
  name: "BullMQ's sandbox",
  setup: (build) =>
    build.onLoad({ filter: /[\\/]bullmq[\\/]sandbox_entry\.ts$/ }, async () => {
      const { outputFiles } = await esbuild.build({
        ...FOR_NODE,
        entryPoints: ["sdk/typescript/bullmq/sandbox_main.ts"],
        format: "iife",
        minify: true,
        write: false,
      });
      return { contents: `export const SANDBOX_ENTRY = ${JSON.stringify(outputFiles[0]?.text)};` };
    }),
};

/** Builds with `options`, which name the entry points and the output. */
export async function bundle(options: esbuild.BuildOptions): Promise<esbuild.BuildResult> {
  try {
    const plugins = [HEARTBEAT_THREAD, BULLMQ_SANDBOX, ...options.plugins ?? []];
    return await esbuild.build({ ...FOR_NODE, ...options, plugins });
  } finally {
    await esbuild.stop();
  }
}

/** Writes the program `entry` as one ES module. */
export async function bundleForNode(entry: string, outfile: string): Promise<void> {
  await bundle({ entryPoints: [entry], outfile, format: "esm" });
}
