/**
 * RecordingTracer: spans within sampled traces as plain records, which cost a fraction of Deno's spans.
 *
 * Intuition: a child of a sampled span needs no decision, only an id. Spans that begin a trace stay Deno's, so there is
 * one sampler.
 * @module
 */
import type { Attributes, Span, SpanError, SpanOptions, Tracer } from "../tracer.ts";
import type { SpanRecord } from "./encoding.ts";
import type { SpanExporter } from "./exporter.ts";

const SAMPLED_PARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-01$/;
const ID_DIGITS = 16;

/** `native`, except that children of sampled spans go to `exporter`. */
export function recordingTracer(native: Tracer, exporter: SpanExporter): Tracer {
  return {
    ...native,
    begin(name, options) {
      const { parent = native.active()?.traceparent, link } = options;
      const ids = SAMPLED_PARENT.exec(parent ?? "");
      if (ids === null || link !== undefined) return native.begin(name, options);
      return new RecordedSpan(exporter, { name, options, ids });
    },
    flush: () => exporter.flush(),
  };
}

class RecordedSpan implements Span, SpanRecord {
  readonly sampled = true;
  readonly traceId: string;
  readonly spanId = newSpanId();
  readonly parentId: string;
  readonly name: string;
  readonly kind: SpanOptions["kind"];
  readonly beganMs: number;
  endedMs = NaN;
  attributes: Attributes;
  error: SpanError | undefined;

  constructor(
    private readonly exporter: SpanExporter,
    { name, options, ids }: {
      readonly name: string;
      readonly options: SpanOptions;
      readonly ids: RegExpExecArray;
    },
  ) {
    this.traceId = ids[1] ?? "";
    this.parentId = ids[2] ?? "";
    this.name = name;
    this.kind = options.kind;
    this.beganMs = options.beganMs ?? preciseWallMs();
    this.attributes = options.attributes;
  }

  get traceparent(): string {
    return `00-${this.traceId}-${this.spanId}-01`;
  }

  setAttributes(attributes: Attributes): void {
    this.attributes = Object.assign({}, this.attributes, attributes);
  }

  end(error?: SpanError): void {
    this.endedMs = Math.max(this.beganMs, preciseWallMs());
    this.error = error;
    this.exporter.add(this);
  }
}

let randomDigits = "";

function newSpanId(): string {
  randomDigits = randomDigits.slice(ID_DIGITS) ||
    crypto.getRandomValues(new Uint8Array(ID_DIGITS * 64)).toHex();
  return randomDigits.slice(0, ID_DIGITS);
}

let originMs = performance.timeOrigin;

/** The time of Deno's spans: the monotonic clock's fractions, kept within the wall clock's millisecond. */
function preciseWallMs(): number {
  const earliestMs = Date.now();
  const sinceMs = performance.now();
  originMs = Math.min(Math.max(originMs, earliestMs - sinceMs), Date.now() + 1 - sinceMs);
  return originMs + sinceMs;
}
