/**
 * ReaderDriver: reads one file in a process of its own, with limits on its time and its memory.
 *
 * A thread would not do: Deno can't stop a busy one, and one that runs out of memory ends the whole node. Comlink
 * carries the call over the process's standard input and output.
 * @module
 */
import { V8_FLAGS } from "../../runtime/memory/v8_flags.ts";
import { fileURLToPath } from "node:url";
import type { Clock } from "../../runtime/clock.ts";
import { wrap } from "./deps.ts";
import { type FileOutcome, type FileRequest, LARGER_FILES } from "./file_request.ts";
import { PipeEndpoint } from "./pipe_endpoint.ts";
import type { readFile } from "./read_file.ts";

/** How long a reader may take, ms: many times what the largest table needs. */
const READ_MS_MAX = 60_000;
/** A reader's heap. Two readers and their node fit in 1 GiB. */
const HEAP_MIB_MAX = 256;
/** V8 ends a process that is out of heap by a trap or by aborting; the kernel kills it. */
const MEMORY_SIGNALS = ["SIGTRAP", "SIGABRT", "SIGILL", "SIGSEGV", "SIGKILL"];

const MAIN_URL = new URL("./reader_main.ts", import.meta.url).href;
/** The npm package is JavaScript, and finds its packages in node_modules. The source finds them by its deno.json. */
const PACKAGES = MAIN_URL.endsWith(".js")
  ? ["--no-config", "--node-modules-dir=manual"]
  : [`--config=${fileURLToPath(new URL("../../deno.json", import.meta.url))}`];

/** Resolves when the reader's process has ended. Rejects if it can't be run. */
export async function readInProcess(
  request: FileRequest,
  clock: Clock,
  heapMiB = HEAP_MIB_MAX,
): Promise<FileOutcome> {
  const child = spawn(heapMiB);
  let isLate = false;
  const timer = clock.after(READ_MS_MAX, () => {
    isLate = true;
    try {
      child.kill("SIGKILL");
    } catch {
      // It has just ended.
    }
  });
  const ended = Promise.all([child.status, new Response(child.stderr).text()]);
  const endpoint = new PipeEndpoint(child.stdout, child.stdin);
  const outcome = wrap<typeof readFile>(endpoint)(request);
  // Comlink leaves a call open for ever if the other side dies.
  const [answer] = await Promise.allSettled([Promise.race([outcome, endpoint.ended])]);
  await endpoint.close();
  const [{ signal }, stderr] = await ended.finally(() => timer.cancel());
  if (answer.status === "rejected") throw answer.reason;
  if (answer.value !== undefined) return answer.value;
  if (isLate) return { problem: `takes too long to read: ${LARGER_FILES}` };
  if (MEMORY_SIGNALS.includes(signal ?? "")) {
    return { problem: `takes too much memory to read: ${LARGER_FILES}` };
  }
  throw new Error(`the process that reads files failed: ${signal ?? stderr}`);
}

/** It can't write files, run programs or use the network, and gets none of the node's own variables. */
function spawn(heapMiB: number): Deno.ChildProcess {
  const inherited = Object.entries(Deno.env.toObject())
    .filter(([name]) => !/^(ORRERY|OTEL)_/.test(name));
  return new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--quiet",
      "--no-prompt",
      "--allow-read",
      "--allow-env",
      "--allow-sys",
      `${V8_FLAGS},--max-old-space-size=${heapMiB}`,
      ...PACKAGES,
      MAIN_URL,
    ],
    env: Object.fromEntries(inherited),
    clearEnv: true,
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}
