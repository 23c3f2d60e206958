/**
 * Reads an OTLP request with spans into the form that the SDK exports. The SDK itself can only write them.
 *
 * Protobuf is first brought into the shape of OTLP's JSON. Source: opentelemetry-proto, trace/v1/trace.proto.
 * @module
 */
import type { OtelAttributes } from "../../../deps.ts";
import { hrTimeDuration, PbfReader, type ReadableSpan, type Resource, TraceState } from "./deps.ts";

interface AnyValue {
  readonly stringValue?: string;
  readonly boolValue?: boolean;
  readonly intValue?: number | string;
  readonly doubleValue?: number;
  readonly arrayValue?: { readonly values?: readonly AnyValue[] };
}

interface Attributed {
  readonly attributes?: readonly { readonly key?: string; readonly value?: AnyValue }[];
  readonly droppedAttributesCount?: number;
}

interface Link extends Attributed {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceState?: string;
}

interface Span extends Link {
  readonly parentSpanId?: string;
  readonly name?: string;
  readonly kind?: number;
  readonly startTimeUnixNano?: string;
  readonly endTimeUnixNano?: string;
  readonly events?: readonly (Attributed & { name?: string; timeUnixNano?: string })[];
  readonly droppedEventsCount?: number;
  readonly links?: readonly Link[];
  readonly droppedLinksCount?: number;
  readonly status?: { readonly code?: number; readonly message?: string };
}

interface ExportRequest {
  readonly resourceSpans?: readonly {
    readonly scopeSpans?: readonly {
      readonly scope?: { readonly name?: string; readonly version?: string };
      readonly spans?: readonly Span[];
    }[];
  }[];
}

/** The spans of a request's body. They get `resource` in place of their sender's. */
export function readSpans(
  body: Uint8Array,
  format: "json" | "protobuf",
  resource: Resource,
): ReadableSpan[] {
  const request: ExportRequest = format === "json"
    ? JSON.parse(new TextDecoder().decode(body))
    : REQUEST(new PbfReader(body), body.length);
  return (request.resourceSpans ?? []).flatMap((one) => one.scopeSpans ?? [])
    .flatMap(({ scope, spans = [] }) => {
      // The SDK groups spans by the identity of this object.
      const instrumentationScope = { ...scope, name: scope?.name ?? "" };
      return spans.map((span) => ({ ...spanOf(span), resource, instrumentationScope }));
    });
}

function spanOf(span: Span): Omit<ReadableSpan, "resource" | "instrumentationScope"> {
  const context = contextOf(span);
  const startTime = timeOf(span.startTimeUnixNano);
  const endTime = timeOf(span.endTimeUnixNano);
  return {
    name: span.name ?? "",
    // The API counts the kinds from 0, the protocol from 1.
    kind: (span.kind || 1) - 1,
    spanContext: () => context,
    ...(span.parentSpanId && { parentSpanContext: { ...context, spanId: span.parentSpanId } }),
    startTime,
    endTime,
    duration: hrTimeDuration(startTime, endTime),
    ended: true,
    status: { ...span.status, code: span.status?.code ?? 0 },
    ...attributesOf(span),
    events: (span.events ?? []).map((event) => (
      { name: event.name ?? "", time: timeOf(event.timeUnixNano), ...attributesOf(event) }
    )),
    droppedEventsCount: span.droppedEventsCount ?? 0,
    links: (span.links ?? []).map((link) => ({ context: contextOf(link), ...attributesOf(link) })),
    droppedLinksCount: span.droppedLinksCount ?? 0,
  };
}

/** Only sampled spans are sent. */
function contextOf({ traceId, spanId, traceState }: Link) {
  const state = traceState ? { traceState: new TraceState(traceState) } : {};
  return { traceId, spanId, traceFlags: 1, ...state };
}

function timeOf(nanoseconds = "0"): [seconds: number, nanoseconds: number] {
  return [Number(nanoseconds.slice(0, -9)), Number(nanoseconds.slice(-9))];
}

function attributesOf({ attributes = [], droppedAttributesCount = 0 }: Attributed) {
  const entries = attributes.map(({ key = "", value = {} }) => [key, valueOf(value)]);
  return { attributes: Object.fromEntries(entries) as OtelAttributes, droppedAttributesCount };
}

function valueOf(value: AnyValue): unknown {
  if (value.arrayValue) return (value.arrayValue.values ?? []).map(valueOf);
  if (value.intValue !== undefined) return Number(value.intValue);
  return value.stringValue ?? value.boolValue ?? value.doubleValue;
}

type Read = (reader: PbfReader) => unknown;
/** By their numbers. */
type Fields = Readonly<Record<number, readonly [name: string, read: Read, repeated?: "repeated"]>>;

/** Reads a message up to `end`; without one, its length comes first. Other fields are skipped. */
function message(fields: Fields): (reader: PbfReader, end?: number) => object {
  return (reader, end = reader.readVarint() + reader.pos) => {
    const result: Record<string, unknown> = {};
    reader.readFields(
      (number) => {
        const field = fields[number];
        if (field === undefined) return;
        const [name, read, repeated] = field;
        if (repeated) ((result[name] ??= []) as unknown[]).push(read(reader));
        else result[name] = read(reader);
      },
      null,
      end,
    );
    return result;
  };
}

const text: Read = (reader) => reader.readString();
const integer: Read = (reader) => reader.readVarint(true);
const id: Read = (reader) => reader.readBytes().toHex();
const time: Read = (reader) =>
  String(BigInt(reader.readFixed32()) + (BigInt(reader.readFixed32()) << 32n));

const VALUE: Read = message({
  1: ["stringValue", text],
  2: ["boolValue", (reader) => reader.readBoolean()],
  3: ["intValue", integer],
  4: ["doubleValue", (reader) => reader.readDouble()],
  5: ["arrayValue", message({ 1: ["values", (reader) => VALUE(reader), "repeated"] })],
});
const ATTRIBUTE = message({ 1: ["key", text], 2: ["value", VALUE] });
const EVENT = message({
  1: ["timeUnixNano", time],
  2: ["name", text],
  3: ["attributes", ATTRIBUTE, "repeated"],
  4: ["droppedAttributesCount", integer],
});
const LINK = message({
  1: ["traceId", id],
  2: ["spanId", id],
  3: ["traceState", text],
  4: ["attributes", ATTRIBUTE, "repeated"],
  5: ["droppedAttributesCount", integer],
});
const SPAN = message({
  1: ["traceId", id],
  2: ["spanId", id],
  3: ["traceState", text],
  4: ["parentSpanId", id],
  5: ["name", text],
  6: ["kind", integer],
  7: ["startTimeUnixNano", time],
  8: ["endTimeUnixNano", time],
  9: ["attributes", ATTRIBUTE, "repeated"],
  10: ["droppedAttributesCount", integer],
  11: ["events", EVENT, "repeated"],
  12: ["droppedEventsCount", integer],
  13: ["links", LINK, "repeated"],
  14: ["droppedLinksCount", integer],
  15: ["status", message({ 2: ["message", text], 3: ["code", integer] })],
});
const SCOPE_SPANS = message({
  1: ["scope", message({ 1: ["name", text], 2: ["version", text] })],
  2: ["spans", SPAN, "repeated"],
});
const REQUEST = message({
  1: ["resourceSpans", message({ 2: ["scopeSpans", SCOPE_SPANS, "repeated"] }), "repeated"],
});
