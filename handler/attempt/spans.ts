/**
 * Spans: the port for the spans of an attempt's code, which are children of the attempt's span.
 *
 * Absent when tracing is off: then nothing is wrapped.
 * @module
 */

/** Creates spans around the code of handlers. */
export interface CodeSpans {
  /** Calls `run` with the span that `traceparent` (W3C) names as the active one; undefined: it is not traced. */
  within<Result>(traceparent: string | undefined, run: () => Result): Result;
  /** Runs a step in a span of its own, a child of the active one; a rejection is the span's error. */
  step<Result>(name: string, run: () => Promise<Result>): Promise<Result>;
}
