/**
 * MessageJob: the job that a received message becomes.
 *
 * Intuition: the job's id is made of the message's identity, so the store's own rule (insert only if absent) recognises
 * a redelivery, on any node. A message that can't be a payload becomes a job of the built-in handler `fail`, so that it
 * reaches the failed jobs and their alerts like any other failure.
 *
 * Invariant: broker.B5. Every message becomes a job, whatever its bytes are.
 * @module
 */
import { isItem, uncollected } from "../../actors/job/collect/list.ts";
import { type JobSpec, type JobTemplate, RETRY_DEFAULT } from "../../actors/job/spec.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { inOneLine } from "../../runtime/json/part.ts";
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
  readonly isUnreadable: boolean;
  /** The W3C trace context that came with the message. */
  readonly traceparent: string | undefined;
}

/** So much of an unreadable body is kept in its failed job. In Base64, it leaves room for the origin. */
const KEPT_BYTES_MAX = 128 * 1024;
/** JSON may shrink by its white space, but nothing larger is worth unpacking or parsing. */
const BODY_BYTES_MAX = 4 * SMALL_VALUE_BYTES_MAX;
/** Keys that are valid as they are. `=` is left out, because it marks the hashes of the others. */
const PLAIN_KEY = /^[A-Za-z0-9._:@/~+-]{1,100}$/;
const TRACEPARENT = /^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/;
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The job for `message` (broker.B5). */
export function jobOfMessage(
  message: Incoming,
  { rules, template, nowMs }: {
    readonly rules: MessageRules;
    readonly template: JobTemplate;
    readonly nowMs: number;
  },
): MessageJob {
  const { identity, key } = message;
  const naming: Naming = identity === null
    ? { kind: "generated" }
    : { kind: "own", id: `${rules.type}.${rules.name}.${identity}`, isOfMessage: true };
  const traceparent = traceparentOf(message);
  const spec = { ...template, runAtMs: nowMs, traceId: null, fingerprint: null };
  try {
    spec.payload = payloadOf(message, rules, payloadBytesMax(template));
    if (rules.keyAsConcurrencyKey && key !== null) spec.concurrencyKey = concurrencyKeyOf(key);
    return { spec, naming, traceparent, isUnreadable: false };
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const failure = {
      name: "fail",
      payload: failurePayload(message, { source: rules.name, why }),
      retry: { ...RETRY_DEFAULT, attempts: 1 },
      tags: ["unreadable-message"],
    };
    return { spec: { ...uncollected(spec), ...failure }, naming, traceparent, isUnreadable: true };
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
  const rest = JSON.stringify({ key: jsonOf(key), headers: jsonOf(headers), ...origin });
  return `{"body":${body},${rest.slice(1)}`;
}

/** Bytes become their text, or `{base64}` if they are not UTF-8, also within RabbitMQ's arrays and tables. */
function jsonOf(value: unknown): unknown {
  if (value instanceof Uint8Array) return textOf(value) ?? { base64: value.toBase64() };
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(jsonOf);
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, jsonOf(one)]));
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

function failurePayload(
  { origin, body }: Incoming,
  { source, why }: { readonly source: string; readonly why: string },
): string {
  const place = Object.entries(origin).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return JSON.stringify({
    message: `the source ${source} can't read a message: ${why} (${place.join(", ")})`,
    source,
    ...origin,
    bytes: body?.length ?? 0,
    bodyBase64: body?.subarray(0, KEPT_BYTES_MAX).toBase64() ?? null,
  });
}
