/**
 * What the parts of a node's tracing make their spans with.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Attributes, Tracer } from "../../runtime/telemetry/tracer.ts";

/** Attributes of most spans. */
export interface SpanFacts {
  /** By the conventions: `send`, `process`, `settle`. */
  readonly type: "send" | "process" | "settle";
  /** This program's name for it; with the destination it is the span's name. */
  readonly operation: string;
  /** The queue; null: several. */
  readonly queue: string | null;
  readonly more: Attributes;
}

export interface SpanMaker {
  readonly tracer: Tracer;
  readonly clock: Pick<Clock, "wallMs">;
  /** Name and attributes of a span. */
  named(facts: SpanFacts): { readonly name: string; readonly attributes: Attributes };
}
