/**
 * Lets `ms` pass, or less if its signal aborts, and appends its start and its end to the file `ledger`. Workers run the
 * same code.
 */
import type { HandlerContext } from "orrery";

export interface Work {
  readonly kind: string;
  readonly ms: number;
  /** Makes the payload large, and the result, which repeats it. */
  readonly padding?: string;
}

/** A line of the ledger, as JSON. */
export interface Entry extends Omit<Work, "padding"> {
  readonly what: "start" | "end" | "abort";
  readonly id: string;
  readonly attempt: number;
  /** Whose code ran. */
  readonly by: string;
  readonly dueMs: number;
  readonly atMs: number;
}

export default {
  name: "folder",
  permissions: { write: ["ledger"] },
  run: recordedRun({ by: "member", file: "ledger" }),
};

export function recordedRun({ by, file }: { readonly by: string; readonly file: string }) {
  return async (
    { jobId: id, attempt, scheduledFor, signal }: HandlerContext,
    { padding, ...work }: Work,
  ) => {
    const note = (what: Entry["what"]) => {
      const times = { dueMs: scheduledFor.getTime(), atMs: Date.now() };
      const entry: Entry = { ...work, ...times, what, id, attempt, by };
      Deno.writeTextFileSync(file, `${JSON.stringify(entry)}\n`, { append: true });
    };
    note("start");
    if (work.ms > 0 && !signal.aborted) {
      await new Promise((resume) => {
        const timer = setTimeout(resume, work.ms);
        signal.addEventListener("abort", () => resume(clearTimeout(timer)));
      });
    }
    note(signal.aborted ? "abort" : "end");
    signal.throwIfAborted();
    return padding;
  };
}
