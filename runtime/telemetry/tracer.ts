/**
 * Tracer: the port through which a node creates spans; only drivers and the composition use it.
 *
 * Intuition: work inside a node is batched and continues in later turns of the event loop, so the active span says
 * little about what a piece of work belongs to. So every span names its parent, except those created while a request is
 * answered.
 *
 * Invariant: telemetry.T1. Without a tracer there are no wrappers either: disabled tracing costs nothing.
 * @module
 */
import {
  context,
  type OtelSpan,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  type TraceContext,
} from "../../deps.ts";

/** A span's attributes. */
export type Attributes = Readonly<Record<string, string | number>>;

/** A span's error. */
export interface SpanError {
  readonly name: string;
  readonly message: string;
}

/** How a span begins. */
export interface SpanOptions {
  /** `producer` asks for work, `consumer` does it, `internal` is neither. */
  readonly kind: "producer" | "consumer" | "internal";
  readonly attributes: Attributes;
  /** W3C traceparent (version 00) of the span it is part of; null: it begins a trace; absent: the active span. */
  readonly parent?: string | null;
  /** W3C traceparent of a span of another trace that led to it. */
  readonly link?: string | undefined;
  /** When it began, ms since the epoch; absent: now. */
  readonly beganMs?: number;
}

/** A span that has begun. */
export interface Span {
  readonly traceId: string;
  readonly spanId: string;
  /** W3C. */
  readonly traceparent: string;
  /** False: the span is not recorded, and its children need not be traced. */
  readonly sampled: boolean;
  setAttributes(attributes: Attributes): void;
  /** Ends it, with an error status if an error is given. */
  end(error?: SpanError): void;
}

/** The span that is active at the call. */
export interface ActiveSpan extends Pick<Span, "traceId" | "spanId" | "traceparent" | "sampled"> {
  /** Gives it another name and further attributes. */
  rename(name: string, attributes: Attributes): void;
}

export interface Tracer {
  begin(name: string, options: SpanOptions): Span;
  /** The active span; undefined: there is none. */
  active(): ActiveSpan | undefined;
  /** Calls `run` with the span that `traceparent` names as the active one; undefined: without one. */
  runInSpan<Result>(traceparent: string | undefined, run: () => Result): Result;
}

const KINDS = {
  producer: SpanKind.PRODUCER,
  consumer: SpanKind.CONSUMER,
  internal: SpanKind.INTERNAL,
} as const;
const SAMPLED = 1;

/** The tracer of the provider that is registered with OpenTelemetry's API. */
export function otelTracer(): Tracer {
  const tracer = trace.getTracer("orrery");
  // The jobs of a batch have one parent, and a request asks for its span several times.
  const parentOf = rememberingLast(contextOf);
  const activeOf = rememberingLast((span: OtelSpan) => new ApiSpan(span));
  return {
    begin(name, { kind, attributes, parent, link, beganMs }) {
      const options: Parameters<typeof tracer.startSpan>[1] = { kind: KINDS[kind], attributes };
      if (link !== undefined) options.links = [{ context: spanContextOf(link) }];
      if (beganMs !== undefined) options.startTime = beganMs;
      const within = parent === undefined ? context.active() : parentOf(parent ?? undefined);
      return new ApiSpan(tracer.startSpan(name, options, within));
    },
    active() {
      const span = trace.getActiveSpan();
      return span && activeOf(span);
    },
    runInSpan: (traceparent, run) => context.with(parentOf(traceparent), run),
  };
}

function rememberingLast<Key, Value>(make: (key: Key) => Value): (key: Key) => Value {
  let last: { readonly key: Key; readonly value: Value } | undefined;
  return (key) => {
    if (last === undefined || last.key !== key) last = { key, value: make(key) };
    return last.value;
  };
}

function contextOf(traceparent: string | undefined): TraceContext {
  if (traceparent === undefined) return ROOT_CONTEXT;
  return trace.setSpanContext(ROOT_CONTEXT, spanContextOf(traceparent));
}

function spanContextOf(traceparent: string) {
  const [, traceId = "", spanId = "", flags = "0"] = traceparent.split("-");
  return { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true };
}

class ApiSpan implements Span, ActiveSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly sampled: boolean;

  constructor(private readonly span: OtelSpan) {
    const { traceId, spanId, traceFlags } = span.spanContext();
    this.traceId = traceId;
    this.spanId = spanId;
    this.sampled = (traceFlags & SAMPLED) !== 0;
  }

  get traceparent(): string {
    return `00-${this.traceId}-${this.spanId}-${this.sampled ? "01" : "00"}`;
  }

  setAttributes(attributes: Attributes): void {
    this.span.setAttributes(attributes);
  }

  rename(name: string, attributes: Attributes): void {
    this.span.updateName(name).setAttributes(attributes);
  }

  end(error?: SpanError): void {
    if (error !== undefined) {
      this.span.setAttribute("error.type", error.name);
      this.span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
    }
    this.span.end();
  }
}
