/**
 * Encoding: spans as OTLP's protobuf messages.
 *
 * Source of the fields' numbers: opentelemetry-proto, trace/v1/trace.proto and common/v1/common.proto.
 * @module
 */
import { PbfWriter } from "../../../deps.ts";
import type { Attributes, SpanError, SpanOptions } from "../tracer.ts";

/** A span that has ended. Ids are hex, times are ms since the epoch. */
export interface SpanRecord {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentId: string;
  readonly name: string;
  readonly kind: SpanOptions["kind"];
  readonly beganMs: number;
  readonly endedMs: number;
  readonly attributes: Attributes;
  readonly error: SpanError | undefined;
}

const KINDS = { internal: 1, producer: 4, consumer: 5 } as const;
const STATUS_ERROR = 2;
const SAMPLED = 1;
const NS_PER_MS = 1e6;
const LENGTH_DELIMITED = 2;
const SURROGATE = /[\ud800-\udfff]/;

/** Encodes each span as it is added, so that no object outlives its span. */
export class SpanBatch {
  readonly #spans = new PbfWriter();
  /** The last encoding of each attribute: most have the same value as in the span before. */
  readonly #pairs = new Map<string, { value: string | number; bytes: Uint8Array | undefined }>();
  #size = 0;

  constructor(private readonly resource: Attributes) {}

  get size(): number {
    return this.#size;
  }

  add(span: SpanRecord): void {
    this.#spans.writeMessage(2, this.#writeSpan, span);
    this.#size++;
  }

  /** Empties the batch into an ExportTraceServiceRequest. */
  take(): Uint8Array {
    const spans = this.#spans;
    spans.writeMessage(1, () => spans.writeStringField(1, "orrery"), null);
    const out = new PbfWriter();
    out.writeMessage(1, () => {
      out.writeMessage(1, writeResource, this.resource);
      out.writeBytesField(2, spans.buf.subarray(0, spans.pos));
    }, null);
    spans.pos = this.#size = 0;
    return out.finish();
  }

  readonly #writeSpan = (span: SpanRecord, out: PbfWriter): void => {
    const { attributes, error } = span;
    writeId(1, span.traceId, out);
    writeId(2, span.spanId, out);
    writeId(4, span.parentId, out);
    writeText(5, span.name, out);
    out.writeVarintField(6, KINDS[span.kind]);
    out.writeFixed64Field(7, span.beganMs * NS_PER_MS);
    out.writeFixed64Field(8, span.endedMs * NS_PER_MS);
    for (const key in attributes) this.#writeAttribute(key, attributes[key] ?? "");
    if (error !== undefined) {
      this.#writeAttribute("error.type", error.name);
      out.writeMessage(15, writeStatus, error);
    }
    out.writeFixed32Field(16, SAMPLED);
  };

  #writeAttribute(key: string, value: string | number): void {
    const last = this.#pairs.get(key);
    if (last?.value !== value) {
      this.#pairs.set(key, { value, bytes: undefined });
      return this.#spans.writeMessage(9, writePair, [key, value] as const);
    }
    if (last.bytes === undefined) {
      const out = new PbfWriter();
      writePair([key, value], out);
      last.bytes = out.finish();
    }
    this.#spans.writeBytesField(9, last.bytes);
  }
}

function writeId(field: number, hex: string, out: PbfWriter): void {
  out.writeTag(field, LENGTH_DELIMITED);
  const length = hex.length / 2;
  out.writeVarint(length);
  out.realloc(length);
  out.buf.subarray(out.pos, out.pos += length).setFromHex(hex);
}

/** pbf 5.1 garbles characters from U+20000 on. */
function writeText(field: number, text: string, out: PbfWriter): void {
  if (SURROGATE.test(text)) out.writeBytesField(field, new TextEncoder().encode(text));
  else out.writeStringField(field, text);
}

function writeResource(resource: Attributes, out: PbfWriter): void {
  for (const pair of Object.entries(resource)) out.writeMessage(1, writePair, pair);
}

function writePair(pair: readonly [string, string | number], out: PbfWriter): void {
  writeText(1, pair[0], out);
  out.writeMessage(2, writeValue, pair[1]);
}

/** Numbers are doubles, as in Deno's spans. */
function writeValue(value: string | number, out: PbfWriter): void {
  if (typeof value === "number") out.writeDoubleField(4, value);
  else writeText(1, value, out);
}

function writeStatus({ message }: SpanError, out: PbfWriter): void {
  writeText(2, message, out);
  out.writeVarintField(3, STATUS_ERROR);
}
