/**
 * ProgressSink: finds the reports of an attempt that begin its `idleTimeout` anew.
 * @module
 */
import type { ReportSink } from "./parts.ts";

/** `sink`, which calls `progressed` before each step, checkpoint, cursor and progress. */
export function noticingProgress(sink: ReportSink, progressed: () => void): ReportSink {
  return {
    ...sink,
    step: (...step) => (progressed(), sink.step(...step)),
    checkpoint: (value, marks) => (progressed(), sink.checkpoint(value, marks)),
    progress: (percent) => (progressed(), sink.progress(percent)),
    wait(request) {
      if (request.kind === "cursor") progressed();
      return sink.wait(request);
    },
  };
}
