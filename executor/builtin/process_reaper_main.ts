/**
 * The process reaper's own process: kills the programs of `command` jobs when their node asks for it, or has ended
 * itself.
 *
 * Intuition: a killed node cannot end its programs, but another process can. The end of standard input means the end of
 * the node, for whatever reason: then this process kills all reported programs, and ends. Programs that already run at
 * its start are its first argument.
 *
 * Started by the node (process_reaper.ts), in a session of its own, so that signals to the node's group do not reach
 * it.
 * @module
 */
import { killGroup, reapMarked } from "./process_mark.ts";

/** The node's commands, one line of JSON each. */
export type ReaperCommand =
  /** A program with this mark is about to run, or runs as the leader of `group`. */
  | { readonly kind: "watch"; readonly mark: string; readonly group: number | null }
  /** The program has ended; processes that it left behind are not killed. */
  | { readonly kind: "forget"; readonly mark: string }
  /** Kill every process with this mark now. */
  | { readonly kind: "reap"; readonly mark: string };

/** The reported programs, by mark. */
const watched = new Map<string, number | null>();
/** Searches under way: the node's end interrupts none. */
let reaping: Promise<void> = Promise.resolve();

function execute(order: ReaperCommand): void {
  switch (order.kind) {
    case "watch":
      watched.set(order.mark, order.group);
      return;
    case "forget":
      watched.delete(order.mark);
      return;
    case "reap":
      reaping = reaping.then(() => reapMarked(new Set([order.mark])));
      return;
  }
}

/** Handles commands until the node's end of the pipe is closed. */
async function serve(): Promise<void> {
  let rest = "";
  for await (const text of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) execute(JSON.parse(line) as ReaperCommand);
  }
}

if (import.meta.main) {
  // It ends with its node and not before.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(signal, () => {});
  }
  for (const order of JSON.parse(Deno.args[0] ?? "[]") as ReaperCommand[]) execute(order);
  try {
    await serve();
  } finally {
    for (const group of watched.values()) if (group !== null) killGroup(group);
    await reapMarked(new Set(watched.keys()));
    await reaping;
  }
  Deno.exit(0);
}
