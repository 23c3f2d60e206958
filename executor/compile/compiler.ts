/**
 * Compiler: compiles handler files and the files that they import, in a thread that ends afterwards.
 *
 * Intuition: compiling runs none of the handlers' code, so the node can do it. In a thread it neither delays the node's
 * other work nor leaves the compilers in its memory.
 *
 * Not here: how files are compiled (source_file.ts, handler_graph.ts) and loaded (modules/compiled_modules.ts).
 * @module
 */
import type { HandlerCode } from "../catalog/handler_code.ts";

/** What the thread is asked. */
export interface CompileRequest {
  readonly urls: readonly string[];
  /** The files are in a project, whose `node_modules` has their packages. */
  readonly inProject: boolean;
}

/** Handler files that can be loaded in one sandbox, and their code. */
export interface CompiledGroup {
  readonly urls: readonly string[];
  readonly code: HandlerCode;
}

/** What the thread answers. */
export interface Compilation {
  /** When it began to read files, ms, wall clock. */
  readonly begunAtMs: number;
  readonly groups: readonly CompiledGroup[];
}

/** Rejects if the compiler itself fails. A file with a mistake is left as it is: loading it reports the mistake. */
export async function compile(request: CompileRequest): Promise<Compilation> {
  const thread = new Worker(new URL("./compiler_main.ts", import.meta.url), {
    type: "module",
    name: "compiler",
  });
  try {
    return await new Promise((resolve, reject) => {
      thread.onmessage = ({ data }: MessageEvent<Compilation | Error>) =>
        data instanceof Error ? reject(data) : resolve(data);
      thread.onerror = (event) => {
        event.preventDefault();
        reject(new Error(event.message));
      };
      thread.postMessage(request);
    });
  } finally {
    thread.terminate();
  }
}
