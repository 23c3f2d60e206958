import assert from "node:assert/strict";
import { type ReadableSpan, TracerProvider } from "./deps.ts";
import { endByWallClock } from "./span_ends.ts";

const START_MS = 1_000_000;

/** The duration of a span of `runMs`, if the first reading of the wall clock takes `stallMs`. */
function durationMs({ stallMs = 0, runMs = 0, endMs = undefined as number | undefined }): number {
  const tracer = new TracerProvider({ spanProcessors: [endByWallClock] }).getTracer("test");
  const [wall, monotonic] = [Date.now, performance.now];
  let nowMs = 0;
  Date.now = () => {
    const read = START_MS + Math.floor(nowMs);
    nowMs += stallMs;
    stallMs = 0;
    return read;
  };
  performance.now = () => nowMs;
  try {
    const span = tracer.startSpan("step");
    nowMs += runMs;
    span.end(endMs);
    const [seconds, nanoseconds] = (span as unknown as ReadableSpan).duration;
    return seconds * 1e3 + nanoseconds / 1e6;
  } finally {
    Date.now = wall;
    performance.now = monotonic;
  }
}

Deno.test("a span ends on time although its process was interrupted at its start", () => {
  assert.equal(durationMs({ stallMs: 9, runMs: 100 }), 109);
});

Deno.test("a span of less than a millisecond has its duration", () => {
  assert.equal(durationMs({ runMs: 0.25 }), 0.25);
});

Deno.test("a span that is given its end keeps it", () => {
  assert.equal(durationMs({ runMs: 100, endMs: START_MS + 40 }), 40);
});
