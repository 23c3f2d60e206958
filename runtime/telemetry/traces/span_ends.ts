/**
 * Makes spans end by the wall clock.
 *
 * The SDK reads the wall clock and then the monotonic one when a span starts. If the process is interrupted between the
 * two, the span ends too early by that long, and so before its children. A span that ends by the wall clock includes a
 * forward jump of that clock instead.
 * @module
 */
import type { SpanProcessor } from "./deps.ts";

/** Applies to every span that is ended without a time, whoever has started it. */
export const endByWallClock: SpanProcessor = {
  onStart(span) {
    const [wallMs, monotonicMs] = [Date.now(), performance.now()];
    const { end } = span;
    // The wall clock has whole milliseconds, so the monotonic one times what is shorter.
    span.end = (time) =>
      end.call(span, time ?? Math.max(Date.now(), wallMs + (performance.now() - monotonicMs)));
  },
  onEnd() {},
  forceFlush: () => Promise.resolve(),
  shutdown: () => Promise.resolve(),
};
