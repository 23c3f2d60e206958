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
import type { Mutable } from "../../../runtime/mutable.ts";
import type { Expiry, ItemList, JobLimits, JobSpec, NamedTexts, RetryPolicy } from "../spec.ts";
import { QUEUE_DEFAULT, RETENTION_DEFAULT, RETRY_DEFAULT, RETRY_RULES } from "../spec.ts";
import { annotate, parseAnnotated } from "./annotations.ts";
import { corrupt, Fields } from "./fields.ts";

const WHAT = "job body";

/**
 * n name · q queue · p priority · r first run after creation, ms · y retry · t time-out ms ·
 * s start within ms · z finish within ms · o at most once · g tags · k retention [completed, failed] ms ·
 * c concurrency key · x trace id · f fingerprint · e schedule · d first run after its nominal time, ms ·
 * w who is told of its end · l flow · a outcomes of its parents there · v succeed within ms · D cancel after ms ·
 * I idle timeout ms ·
 * i span of its submission · u expires after ms · h expires at, ms · b job that submitted it ·
 * L limits of the key that asked for it [waiting jobs, handlers] · O its list is open [ids of its items, lines, bytes].
 * E retry.exhausted: 1 hold, 0 fail.
 * Annotations: m namespaces of that key · j who submitted it · h the retry rule is not the job's own. They are also
 * read as fields. Only annotations: d metadata · t trace context · c origin of the concurrency key ·
 * u unique key · o the delivery is its own · i inherited retry rules · p most postponements · n order of its call from SQL ·
 * w ordered keys of its callers · C its list [key, wait ms, size, most bytes, count], or false · k incarnation ·
 * q it keeps its place · V the variant of an item · W it takes a place in its caller's key ·
 * F the handlers whose failures it follows · A it is an attached call · P it follows a priority. Not to be used again: M, T.
 */
const KNOWN = new Set("nqprytszogkcxfedwlaviuhbmjLIODE_");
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
  const options: Record<string, unknown> = { n: spec.name };
  if (spec.queue !== QUEUE_DEFAULT) options.q = spec.queue;
  if (spec.priority !== 0) options.p = spec.priority;
  if (spec.runAtMs - createdAtMs) options.r = spec.runAtMs - createdAtMs;
  if (retry !== RETRY_DEFAULT) options.y = encodeRetry(retry);
  if (spec.exhausted !== undefined) options.E = spec.exhausted === "hold" ? 1 : 0;
  if (spec.timeoutMs !== null) options.t = spec.timeoutMs;
  if (spec.idleTimeoutMs !== undefined) options.I = spec.idleTimeoutMs;
  if (sla.startWithinMs !== null) options.s = sla.startWithinMs;
  if (sla.finishWithinMs !== null) options.z = sla.finishWithinMs;
  if (spec.delivery === "at-most-once") options.o = 1;
  if (spec.tags.length > 0) options.g = spec.tags;
  if (!kept) options.k = [retention.completedMs, retention.failedMs];
  if (spec.concurrencyKey !== null) options.c = spec.concurrencyKey;
  if (spec.traceId !== null) options.x = spec.traceId;
  if (spec.fingerprint !== null) options.f = spec.fingerprint;
  if (spec.scheduleId !== undefined) options.e = spec.scheduleId;
  if (spec.nominalAtMs !== undefined) options.d = spec.runAtMs - spec.nominalAtMs;
  if (spec.observer !== undefined) options.w = spec.observer;
  if (spec.flowId !== undefined) options.l = spec.flowId;
  if (spec.parents !== undefined) options.a = spec.parents;
  if (sla.succeedWithinMs !== undefined) options.v = sla.succeedWithinMs;
  if (sla.cancelAfterMs !== undefined) options.D = sla.cancelAfterMs;
  if (spec.parentSpanId !== undefined) options.i = spec.parentSpanId;
  if (spec.expiry !== undefined) Object.assign(options, encodeExpiry(spec.expiry));
  if (spec.submittedBy !== undefined) options.b = spec.submittedBy;
  if (spec.limits !== undefined) options.L = [spec.limits.waitingMax, spec.limits.handlers];
  const { collect } = spec;
  if (collect && collect.open) {
    options.O = [collect.open.ids, collect.open.lines, collect.open.bytes];
  }
  const annotated = annotate(JSON.stringify(options), {
    C: collect && [collect.key, collect.waitMs, collect.size, collect.bytesMax, collect.count],
    V: collect ? collect.variant : undefined,
    m: spec.namespaces,
    j: spec.submitter,
    h: retry.asked === false ? 1 : undefined,
    d: spec.metadata,
    t: spec.traceContext,
    c: spec.keyOrigin,
    w: spec.callersTurns,
    W: spec.retakesTurn && 1,
    K: spec.retakenTickets,
    u: spec.uniqueKey,
    o: spec.hasOwnDelivery && 1,
    i: retry.inherited,
    p: spec.maxPostponements,
    n: spec.callOrder,
    k: spec.incarnation,
    q: spec.keepsPlace && 1,
    A: spec.isAttached && 1,
    F: spec.failedHandlers,
    P: spec.followsPriority && 1,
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
  const metadata = namedTextsIn(annotations, "d");
  const traceContext = namedTextsIn(annotations, "t");
  const keyOrigin = annotations.raw("c");
  const callersTurns = annotations.texts("w");
  const uniqueKey = annotations.text("u", undefined);
  const callOrder = annotations.text("n", undefined);
  const incarnation = annotations.text("k", undefined);
  const maxPostponements = annotations.number("p", undefined);
  const runAtMs = createdAtMs + fields.number("r", 0);
  const lateMs = fields.number("d", undefined);
  const spec: Mutable<JobSpec> = {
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
  };
  if (fields.raw("E") !== undefined) spec.exhausted = fields.number("E", 0) === 1 ? "hold" : "fail";
  if (fields.raw("I") !== undefined) spec.idleTimeoutMs = fields.number("I", 0);
  if (scheduleId !== undefined) spec.scheduleId = scheduleId;
  if (lateMs !== undefined) spec.nominalAtMs = runAtMs - lateMs;
  if (observer !== undefined) spec.observer = observer as ActorId;
  if (flowId !== undefined) spec.flowId = flowId;
  if (parents !== undefined) spec.parents = parents;
  if (parentSpanId !== undefined) spec.parentSpanId = parentSpanId;
  if (expiry !== undefined) spec.expiry = expiry;
  if (submittedBy !== undefined) spec.submittedBy = submittedBy as ActorId;
  if (namespaces !== undefined) spec.namespaces = namespaces;
  if (submitter !== undefined) spec.submitter = submitter;
  if (limits !== undefined) spec.limits = limits;
  if (metadata !== undefined) spec.metadata = metadata;
  if (traceContext !== undefined) spec.traceContext = traceContext;
  if (keyOrigin === "caller" || keyOrigin === "declined" || keyOrigin === "submitter") {
    spec.keyOrigin = keyOrigin;
  }
  if (callersTurns.length > 0) spec.callersTurns = callersTurns;
  if (annotations.number("W", 0) === 1) spec.retakesTurn = true;
  const retakenTickets = annotations.texts("K");
  if (retakenTickets.length > 0) spec.retakenTickets = retakenTickets;
  if (uniqueKey !== undefined) spec.uniqueKey = uniqueKey;
  if (callOrder !== undefined) spec.callOrder = callOrder;
  if (incarnation !== undefined) spec.incarnation = incarnation;
  if (maxPostponements !== undefined) spec.maxPostponements = maxPostponements;
  if (annotations.raw("C") !== undefined) spec.collect = decodeList(annotations, fields);
  if (annotations.number("o", 0) === 1) spec.hasOwnDelivery = true;
  if (annotations.raw("F") !== undefined) spec.failedHandlers = annotations.texts("F");
  if (annotations.number("A", 0) === 1) spec.isAttached = true;
  if (annotations.number("q", 0) === 1) spec.keepsPlace = true;
  if (annotations.number("P", 0) === 1) spec.followsPriority = true;
  return spec;
}

function decodeList(annotations: Fields, fields: Fields): ItemList | false {
  if (annotations.raw("C") === false) return false;
  const [key, ...numbers] = annotations.list("C");
  const isRead = (key === null || typeof key === "string") && numbers.length === 4 &&
    numbers.every((one) => typeof one === "number");
  if (!isRead) throw annotations.wrong("C", "key and four numbers");
  const [waitMs, size, bytesMax, count] = numbers as [number, number, number, number];
  const variant = annotations.text("V", undefined);
  const list = { key, waitMs, size, bytesMax, count, ...(variant !== undefined && { variant }) };
  if (fields.raw("O") === undefined) return list;
  const [ids, lines, bytes] = fields.list("O");
  if (typeof ids === "string" && typeof lines === "number" && typeof bytes === "number") {
    return { ...list, open: { ids, lines, bytes } };
  }
  throw fields.wrong("O", "text and two numbers");
}

function namespacesIn(fields: Fields): readonly string[] | undefined {
  return fields.raw("m") === undefined ? undefined : fields.texts("m");
}

function namedTextsIn(fields: Fields, key: string): NamedTexts | undefined {
  const value = fields.raw(key);
  if (value === undefined) return undefined;
  const isRead = typeof value === "object" && value !== null &&
    Object.values(value).every((text) => typeof text === "string");
  if (!isRead) throw fields.wrong(key, "object of texts");
  return value as NamedTexts;
}

/** What the bodies of the jobs have that the job `id` has created, for a search. */
export function submitterText(id: ActorId): string {
  return `"b":${JSON.stringify(id)}`;
}

/** Only the payload of a body; throws a `corrupt` fault. */
export function payloadOf(body: string): string {
  return split(body).payload;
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
  const inherited = filled(annotations.texts("i"));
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
    ...(inherited && { inherited: RETRY_RULES.filter((rule) => inherited.includes(rule)) }),
  };
}

function isEmpty(value: unknown): boolean {
  return Object.keys(value as object).length === 0;
}

function decodeSla(fields: Fields): JobSpec["sla"] {
  const succeedWithinMs = fields.number("v", undefined);
  const cancelAfterMs = fields.number("D", undefined);
  const startWithinMs = fields.number("s", null);
  const finishWithinMs = fields.number("z", null);
  const sla = succeedWithinMs === undefined
    ? { startWithinMs, finishWithinMs }
    : { startWithinMs, finishWithinMs, succeedWithinMs };
  return cancelAfterMs === undefined ? sla : { ...sla, cancelAfterMs };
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
function encodeExpiry(expiry: Expiry): { readonly u?: number; readonly h?: number } {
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
