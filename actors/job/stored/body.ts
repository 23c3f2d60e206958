/**
 * Body: a job's immutable part as stored: `[<payload length>,<payload>,{<options>}]`.
 *
 * Intuition: it is written once and there are millions of them, so defaults are left out and keys have one letter. The
 * payload is already JSON text: it is embedded unchanged, with its length in front, and cut out again without being
 * parsed. Times are kept as distances from the job's creation.
 *
 * Invariant: job.C1. `decodeBody(encodeBody(spec)) = spec`, and a body is valid JSON if its payload is.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import type { Expiry, JobLimits, JobSpec, RetryPolicy } from "../spec.ts";
import { QUEUE_DEFAULT, RETENTION_DEFAULT, RETRY_DEFAULT } from "../spec.ts";
import { annotate, parseAnnotated } from "./annotations.ts";
import { corrupt, Fields } from "./fields.ts";

const WHAT = "job body";

/**
 * n name · q queue · p priority · r first run after creation, ms · y retry · t time-out ms ·
 * s start within ms · z finish within ms · o at most once · g tags · k retention [completed, failed] ms ·
 * c concurrency key · x trace id · f fingerprint · e schedule · d first run after its nominal time, ms ·
 * w who is told of its end · l flow · a outcomes of its parents there · v succeed within ms ·
 * i span of its submission · u expires after ms · h expires at, ms · b job that submitted it ·
 * L limits of the key that asked for it [waiting jobs, handlers].
 * Annotations: m namespaces of that key · j who submitted it · h the retry rule is not the job's own. They are also
 * read as fields.
 */
const KNOWN = new Set("nqprytszogkcxfedwlaviuhbmjL_");
/**
 * a attempts · b base ms · f factor · m max ms · j jitter · x fixed · o on · n not on · h not the job's own.
 * An empty one is the default, as the job's own.
 */
const RETRY_KNOWN = new Set("abfmjxonh");

/** Writes `spec` of a job created at `createdAtMs` (job.C1). */
export function encodeBody(spec: JobSpec, createdAtMs: number): string {
  const { retry, sla, retention } = spec;
  const kept = retention.completedMs === RETENTION_DEFAULT.completedMs &&
    retention.failedMs === RETENTION_DEFAULT.failedMs;
  const options = JSON.stringify({
    n: spec.name,
    q: unless(spec.queue, QUEUE_DEFAULT),
    p: unless(spec.priority, 0),
    r: spec.runAtMs - createdAtMs || undefined,
    y: retry === RETRY_DEFAULT ? undefined : encodeRetry(retry),
    t: spec.timeoutMs ?? undefined,
    s: sla.startWithinMs ?? undefined,
    z: sla.finishWithinMs ?? undefined,
    o: spec.delivery === "at-most-once" ? 1 : undefined,
    g: filled(spec.tags),
    k: kept ? undefined : [retention.completedMs, retention.failedMs],
    c: spec.concurrencyKey ?? undefined,
    x: spec.traceId ?? undefined,
    f: spec.fingerprint ?? undefined,
    e: spec.scheduleId,
    d: spec.nominalAtMs === undefined ? undefined : spec.runAtMs - spec.nominalAtMs,
    w: spec.observer,
    l: spec.flowId,
    a: spec.parents,
    v: sla.succeedWithinMs,
    i: spec.parentSpanId,
    ...encodeExpiry(spec.expiry),
    b: spec.submittedBy,
    L: spec.limits && [spec.limits.waitingMax, spec.limits.handlers],
  });
  const annotated = annotate(options, {
    m: spec.namespaces,
    j: spec.submitter,
    h: retry.asked === false ? 1 : undefined,
  });
  return `[${spec.payload.length},${spec.payload},${annotated}]`;
}

/** Reads a body of a job created at `createdAtMs`; throws a `corrupt` fault. */
export function decodeBody(text: string, createdAtMs: number): JobSpec {
  const { payload, rest } = split(text);
  const { fields, annotations } = parseAnnotated(rest, { what: WHAT, known: KNOWN });
  const name = fields.text("n", undefined);
  if (name === undefined) throw corrupt(WHAT, "has no name");
  const scheduleId = fields.text("e", undefined);
  const observer = fields.text("w", undefined);
  const flowId = fields.text("l", undefined);
  const parents = fields.text("a", undefined);
  const parentSpanId = fields.text("i", undefined);
  const expiry = decodeExpiry(fields);
  const submittedBy = fields.text("b", undefined);
  const namespaces = namespacesIn(annotations) ?? namespacesIn(fields);
  const submitter = annotations.text("j", fields.text("j", undefined));
  const limits = decodeLimits(fields);
  const runAtMs = createdAtMs + fields.number("r", 0);
  const lateMs = fields.number("d", undefined);
  return {
    name,
    payload,
    queue: fields.text("q", QUEUE_DEFAULT),
    priority: fields.number("p", 0),
    runAtMs,
    retry: decodeRetry(fields.raw("y"), annotations),
    timeoutMs: fields.number("t", null),
    sla: decodeSla(fields),
    delivery: fields.number("o", 0) === 1 ? "at-most-once" : "at-least-once",
    tags: fields.texts("g"),
    retention: decodeRetention(fields),
    concurrencyKey: fields.text("c", null),
    traceId: fields.text("x", null),
    fingerprint: fields.text("f", null),
    ...(scheduleId !== undefined && { scheduleId }),
    ...(lateMs !== undefined && { nominalAtMs: runAtMs - lateMs }),
    ...(observer !== undefined && { observer: observer as ActorId }),
    ...(flowId !== undefined && { flowId }),
    ...(parents !== undefined && { parents }),
    ...(parentSpanId !== undefined && { parentSpanId }),
    ...(expiry !== undefined && { expiry }),
    ...(submittedBy !== undefined && { submittedBy: submittedBy as ActorId }),
    ...(namespaces !== undefined && { namespaces }),
    ...(submitter !== undefined && { submitter }),
    ...(limits !== undefined && { limits }),
  };
}

function namespacesIn(fields: Fields): readonly string[] | undefined {
  return fields.raw("m") === undefined ? undefined : fields.texts("m");
}

function split(text: string): { readonly payload: string; readonly rest: string } {
  const comma = text.indexOf(",");
  const chars = Number(text.slice(1, comma));
  const end = comma + 1 + chars;
  const sound = comma > 1 && Number.isInteger(chars) && chars >= 0 && text[0] === "[" &&
    text[end] === "," && text.endsWith("]");
  if (!sound) throw corrupt(WHAT, "is not [length,payload,options]");
  return { payload: text.slice(comma + 1, end), rest: text.slice(end + 1, -1) };
}

function encodeRetry(retry: RetryPolicy): Record<string, unknown> | undefined {
  const differing = {
    a: unless(retry.attempts, RETRY_DEFAULT.attempts),
    b: unless(retry.baseMs, RETRY_DEFAULT.baseMs),
    f: unless(retry.factor, RETRY_DEFAULT.factor),
    m: unless(retry.maxMs, RETRY_DEFAULT.maxMs),
    j: unless(retry.jitter, RETRY_DEFAULT.jitter),
    x: retry.backoff === "fixed" ? 1 : undefined,
    o: filled(retry.on),
    n: filled(retry.notOn),
  };
  for (const value of Object.values(differing)) if (value !== undefined) return differing;
  return retry.asked === undefined ? undefined : {};
}

function decodeRetry(value: unknown, annotations: Fields): RetryPolicy {
  if (value === undefined) return RETRY_DEFAULT;
  const fields = new Fields(value, { what: `${WHAT} retry`, known: RETRY_KNOWN });
  const asked = annotations.number("h", fields.number("h", 0)) === 1
    ? false
    : isEmpty(value) || undefined;
  return {
    attempts: fields.number("a", RETRY_DEFAULT.attempts),
    backoff: fields.number("x", 0) === 1 ? "fixed" : "exponential",
    baseMs: fields.number("b", RETRY_DEFAULT.baseMs),
    factor: fields.number("f", RETRY_DEFAULT.factor),
    maxMs: fields.number("m", RETRY_DEFAULT.maxMs),
    jitter: fields.number("j", RETRY_DEFAULT.jitter),
    on: fields.texts("o"),
    notOn: fields.texts("n"),
    ...(asked !== undefined && { asked }),
  };
}

function isEmpty(value: unknown): boolean {
  return Object.keys(value as object).length === 0;
}

function decodeSla(fields: Fields): JobSpec["sla"] {
  const succeedWithinMs = fields.number("v", undefined);
  return {
    startWithinMs: fields.number("s", null),
    finishWithinMs: fields.number("z", null),
    ...(succeedWithinMs !== undefined && { succeedWithinMs }),
  };
}

function decodeLimits(fields: Fields): JobLimits | undefined {
  if (fields.raw("L") === undefined) return undefined;
  const [waitingMax, handlers] = fields.list("L");
  const isRead = (waitingMax === null || typeof waitingMax === "number") &&
    (handlers === null ||
      Array.isArray(handlers) && handlers.every((name) => typeof name === "string"));
  if (!isRead) throw fields.wrong("L", "number and list of texts");
  return { waitingMax, handlers };
}

/** An absolute time is stored as it is, because a flow's job has no creation time yet. */
function encodeExpiry(expiry: Expiry | undefined): { readonly u?: number; readonly h?: number } {
  if (expiry === undefined) return {};
  return "atMs" in expiry ? { h: expiry.atMs } : { u: expiry.afterMs };
}

function decodeExpiry(fields: Fields): Expiry | undefined {
  const afterMs = fields.number("u", undefined);
  if (afterMs !== undefined) return { afterMs };
  const atMs = fields.number("h", undefined);
  return atMs === undefined ? undefined : { atMs };
}

function decodeRetention(fields: Fields): JobSpec["retention"] {
  if (fields.raw("k") === undefined) return RETENTION_DEFAULT;
  const [completedMs, failedMs, ...more] = fields.list("k");
  if (typeof completedMs !== "number" || typeof failedMs !== "number" || more.length > 0) {
    throw fields.wrong("k", "pair of numbers");
  }
  return { completedMs, failedMs };
}

/** `value`, or undefined (which JSON leaves out) when it is the default. */
function unless<Value>(value: Value, standard: Value): Value | undefined {
  return value === standard ? undefined : value;
}

function filled<Item>(list: readonly Item[]): readonly Item[] | undefined {
  return list.length === 0 ? undefined : list;
}
