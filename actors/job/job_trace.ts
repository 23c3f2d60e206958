/**
 * JobTrace: the trace context that a job stores.
 *
 * Intuition: a job outlives the processes that work on it, so no span is open from its submission to its end. Its spans
 * are children of the span of its submission, which its spec names.
 *
 * Invariant: trace.JT1. Only jobs of sampled spans name one; the others are not traced.
 * @module
 */
import type { JobSpec } from "./spec.ts";

/** The parent span of a job's attempts. */
export interface JobTrace {
  /** 32 hex digits. */
  readonly traceId: string;
  /** 16 hex digits. */
  readonly parentSpanId: string;
}

/** The origin of a job, or of a run of one, that no request submitted. */
export interface TraceOrigin {
  readonly operation: "fire" | "alert" | "continue";
  readonly jobId: string;
  readonly name: string;
  readonly queue: string;
  /** W3C traceparent of its cause, to which it is linked. */
  readonly cause: string | undefined;
}

/**
 * Begins a new trace for such a job; undefined: it is not traced. Reducers may call it, because its ids are arbitrary
 * names that do not affect them (actor.B3).
 */
export type BeginTrace = (origin: TraceOrigin) => JobTrace | undefined;

/** W3C traceparent of the parent span of the job's attempts; undefined: it is not traced (trace.JT1). */
export function traceparentOf(
  { traceId, parentSpanId }: Pick<JobSpec, "traceId" | "parentSpanId">,
): string | undefined {
  return parentSpanId === undefined ? undefined : `00-${traceId}-${parentSpanId}-01`;
}
