/**
 * MessageJob: the job that a received message becomes.
 *
 * Intuition: the job's id is made of the message's identity, so the store's own rule (insert only if absent) recognises
 * a redelivery, on any node. A message that can't be a payload becomes a job of the built-in handler `fail`, so that it
 * reaches the failed jobs and their alerts like any other failure.
 *
 * Invariants: broker.B5. Every message becomes a job, whatever its bytes are. broker.B10. An unreadable one is kept
 * whole, in several jobs if it is too large for one: it is acknowledged, and so may be gone from its broker.
 * @module
 */
import { isItem, uncollected } from "../../actors/job/collect/list.ts";
import { type JobSpec, type JobTemplate, RETRY_DEFAULT } from "../../actors/job/spec.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { inOneLine } from "../../runtime/json/part.ts";
import { stringifyValue } from "../../runtime/json/values.ts";
import { scanJson } from "../../runtime/json/scan.ts";
import { exceedsBytes } from "../../runtime/json/text.ts";
import type { Naming } from "../jobs/service.ts";
import { JSON_DEPTH_MAX } from "../limits.ts";
import { SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import type { BrokerType, Incoming } from "./port.ts";
import { unpacked } from "./unpack.ts";

/** How a source reads its messages. */
export interface MessageRules {
  /** The source's name. */
  readonly name: string;
  readonly type: BrokerType;
  readonly format: "json" | "text" | "base64";
  readonly payload: "body" | "message";
  readonly keyAsConcurrencyKey: boolean;
}

export interface MessageJob {
  readonly spec: JobSpec;
  readonly naming: Naming;
  /** `rest`: a further part of an unreadable message. */
  readonly kind: "readable" | "unreadable" | "rest";
  /** The W3C trace context that came with the message. */
  readonly traceparent: string | undefined;
}

/** So much of an unreadable message is in one job. In Base64, it leaves room below `VALUE_BYTES_MAX` for the headers. */
const PART_BYTES = 1024 * 1024;
/** JSON may shrink by its white space, but nothing larger is worth unpacking or parsing. */
const BODY_BYTES_MAX = 4 * SMALL_VALUE_BYTES_MAX;
/** A header's deeper levels become null, because a few thousand overflow the stack. */
const HEADER_DEPTH_MAX = 500;
/** Keys that are valid as they are. `=` is left out, because it marks the hashes of the others. */
const PLAIN_KEY = /^[A-Za-z0-9._:@/~+-]{1,100}$/;
const TRACEPARENT = /^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/;
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The job for `message` (broker.B5), or those for its parts (broker.B10). */
export function jobsOfMessage(
  message: Incoming,
  { rules, template, nowMs }: {
    readonly rules: MessageRules;
    readonly template: JobTemplate;
    readonly nowMs: number;
  },
): MessageJob[] {
  const { identity, key } = message;
  const naming: Naming = identity === null
    ? { kind: "generated" }
    : { kind: "own", id: `${rules.type}.${rules.name}.${identity}`, isOfMessage: true };
  const traceparent = traceparentOf(message);
  const spec = { ...template, runAtMs: nowMs, traceId: null, fingerprint: null };
  try {
    spec.payload = payloadOf(message, rules, payloadBytesMax(template));
    if (rules.keyAsConcurrencyKey && key !== null) spec.concurrencyKey = concurrencyKeyOf(key);
    return [{ spec, naming, traceparent, kind: "readable" }];
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const retry = { ...RETRY_DEFAULT, attempts: 1 };
    const failure = { ...uncollected(spec), name: "fail", retry, tags: ["unreadable-message"] };
    return failurePayloads(message, { source: rules.name, why }).map((payload, at) => ({
      spec: { ...failure, payload },
      naming: at > 0 && naming.kind === "own"
        ? { ...naming, id: `${naming.id}.part-${at + 1}` }
        : naming,
      traceparent,
      kind: at === 0 ? "unreadable" : "rest",
    }));
  }
}

/** An item leaves room for the brackets of its list (collect.L2). */
function payloadBytesMax(template: JobTemplate): number {
  const room = isItem(template) ? template.collect.bytesMax - 2 : Infinity;
  return Math.min(SMALL_VALUE_BYTES_MAX, room);
}

/** Throws an error that says why there is none. */
function payloadOf(message: Incoming, rules: MessageRules, bytesMax: number): string {
  const bytes = rules.format === "base64" ? message.body : unpacked(message, BODY_BYTES_MAX);
  const body = bodyOf(bytes, rules.format);
  const payload = rules.payload === "body" ? body : envelopeOf(message, body);
  if (exceedsBytes(payload, bytesMax)) throw tooLarge(bytes, bytesMax);
  // Nesting takes two characters a level.
  if (payload.length > 2 * JSON_DEPTH_MAX && scanJson(payload).depth > JSON_DEPTH_MAX) {
    throw new Error(`it is nested more than ${JSON_DEPTH_MAX} levels deep`);
  }
  return payload;
}

/** The body as JSON text, with its numbers as they were written. */
function bodyOf(body: Uint8Array | null, format: MessageRules["format"]): string {
  if (body === null) return "null";
  if (body.length > BODY_BYTES_MAX) throw tooLarge(body);
  if (format === "base64") return `"${body.toBase64()}"`;
  const text = textOf(body);
  if (text === undefined) {
    throw new Error('it is not UTF-8 text. For binary messages, set "format": "base64"');
  }
  if (format === "text") return JSON.stringify(text);
  const json = text.startsWith("\ufeff") ? text.slice(1) : text;
  try {
    JSON.parse(json);
  } catch {
    throw new Error('it is not JSON. For plain text, set "format": "text"');
  }
  return inOneLine(json);
}

function tooLarge(body: Uint8Array | null, bytesMax = SMALL_VALUE_BYTES_MAX): Error {
  return new Error(
    `its body has ${body?.length ?? 0} bytes, and a payload can have at most ` +
      `${bytesMax} bytes of JSON`,
  );
}

function envelopeOf({ key, headers, origin }: Incoming, body: string): string {
  const rest = stringifyValue({ key: jsonOf(key), headers: jsonOf(headers), ...origin });
  return `{"body":${body},${rest.slice(1)}`;
}

/** Bytes become their text, or `{base64}` if they are not UTF-8, also within RabbitMQ's arrays and tables. */
function jsonOf(value: unknown, depth = 0): unknown {
  if (value instanceof Uint8Array) return textOf(value) ?? { base64: value.toBase64() };
  // amqplib reads 64-bit integers as numbers, so this one may be a neighbour of what was sent.
  if (Number.isInteger(value) && !Number.isSafeInteger(value)) return { rounded: value };
  if (typeof value !== "object" || value === null) return value;
  if (depth > HEADER_DEPTH_MAX) return null;
  const inner = (one: unknown) => jsonOf(one, depth + 1);
  if (Array.isArray(value)) return value.map(inner);
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, inner(one)]));
}

function textOf(bytes: Uint8Array): string | undefined {
  try {
    return UTF8.decode(bytes);
  } catch {
    return undefined;
  }
}

function concurrencyKeyOf(key: Uint8Array): string {
  const text = textOf(key);
  if (text !== undefined && PLAIN_KEY.test(text)) return text;
  return `sha256=${sha256(key.toBase64(), "base64url")}`;
}

function traceparentOf({ headers }: Incoming): string | undefined {
  const header = headers["traceparent"];
  const value = header instanceof Uint8Array ? textOf(header) : header;
  return typeof value === "string" && TRACEPARENT.test(value) ? value : undefined;
}

/** (broker.B10) A key and headers that don't fit into a payload follow the body, as bytes of JSON. */
function failurePayloads(
  { origin, body, key, headers }: Incoming,
  { source, why }: { readonly source: string; readonly why: string },
): string[] {
  const envelope = { key: jsonOf(key), headers: jsonOf(headers) };
  const text = stringifyValue(envelope);
  const fits = !exceedsBytes(text, SMALL_VALUE_BYTES_MAX) && scanJson(text).depth < JSON_DEPTH_MAX;
  const [first = null, ...rest] = body === null ? [] : inParts(body);
  const parts = [
    { ...(fits && envelope), bodyBase64: first },
    ...rest.map((bodyBase64) => ({ bodyBase64 })),
    ...(fits ? [] : inParts(new TextEncoder().encode(text)))
      .map((envelopeBase64) => ({ envelopeBase64 })),
  ];
  // Without a message id, nothing else tells which parts belong together.
  const digest = parts.length > 1 && sha256(parts.map((one) => sha256(JSON.stringify(one))).join());
  const place = Object.entries(origin).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return parts.map((content, at) =>
    stringifyValue({
      message: `the source ${source} can't read a message: ${why} (${place.join(", ")})`,
      source,
      ...origin,
      bytes: body?.length ?? 0,
      ...(digest && { digest, part: at + 1, parts: parts.length }),
      ...content,
    })
  );
}

/** In Base64; at least one. */
function inParts(bytes: Uint8Array): string[] {
  return Array.from(
    { length: Math.max(1, Math.ceil(bytes.length / PART_BYTES)) },
    (_, at) => bytes.subarray(at * PART_BYTES, (at + 1) * PART_BYTES).toBase64(),
  );
}
