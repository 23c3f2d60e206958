/**
 * HandlerSubmission: what `ctx.submit` asks for, read by the rules of `POST /job`, and the id that it gets.
 *
 * Intuition: an id is made of the submitting job and of the submission's key or place, so the same one gets it in
 * every attempt. Where users say what the id hangs on, it lies in another shard, and a relay makes the job
 * (actors/job/submitting/relay.ts).
 *
 * Invariants: submit.HS1. Nothing goes where the submitting job's key may not: neither its queue nor its keys are
 * others'.
 * submit.HS2. Nor is anything run that the key may not have run, or that there is no room for.
 * @module
 */
import type { DedupRule, KeySignal } from "../../actors/unique/spec.ts";
import {
  type CallOrigin,
  type JobRequestCall,
  type ReadSubmission,
  SubmissionRefused,
} from "../../actors/job/submitting/submit_call.ts";
import { isItem } from "../../actors/job/collect/list.ts";
import { errorsOfItem } from "../../gateway/jobs/collect_request.ts";
import { companionId, submittedId } from "../../actors/job/submitting/ids.ts";
import { type Place, submittedName } from "../../actors/job/submitting/names_driver.ts";
import { traitsOf } from "../../actors/job/submitting/pairing.ts";
import type { Submission } from "../../actors/job/submitting/submission.ts";
import type { QuotaCheck } from "../../actors/job/quota/quota_counter.ts";
import { actorId } from "../../runtime/ids.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import { parseExact } from "../../runtime/json/numbers.ts";
import { scanJson } from "../../runtime/json/scan.ts";
import { covers } from "../../services/access/permissions.ts";
import { namespaceKey } from "../../services/access/namespaced/jobs.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { whyReserved } from "../../services/jobs/submit/job_ids.ts";
import { JSON_DEPTH_MAX, SHARED_KEY_CHARS_MAX } from "../../gateway/limits.ts";
import {
  dedupShape,
  EITHER_TIME_RULE,
  followsPriority,
  type JobDefaults,
  jobShape,
  jobTemplate,
  KEY_RULE,
} from "../../gateway/jobs/job_request.ts";
import {
  checkSignal,
  keySignalOf,
  payloadErrorsBesideSignal,
  signalOption,
} from "../../gateway/jobs/signal_request.ts";
import { checkExpires, duration, instant, jobId } from "../../gateway/schemas/fields.ts";
import { check, type FieldError } from "../../gateway/schemas/validate.ts";
import { z } from "../../deps.ts";

const NOT_BY_HANDLERS_RULE =
  "is only supported by POST /job: ctx.submit accepts single jobs, optionally with a unique key";
const SIGNAL_QUEUE_RULE =
  "is required with signal, unless the handler declares one. This job was submitted with an API " +
  "key that has namespaces, so each queue has its own unique keys. Name the queue that the key's " +
  "other senders use";
const notByHandlers = z.never(NOT_BY_HANDLERS_RULE).optional();

/** What a handler may give `ctx.submit`, but for the payload. */
const submissionSchema = z.strictObject({
  ...jobShape,
  payload: z.never("is the second argument of ctx.submit").optional(),
  concurrencyKey: jobShape.concurrencyKey.nullable(),
  runAt: instant.optional(),
  delay: duration().optional(),
  id: jobId.optional(),
  key: z.string().min(1, KEY_RULE).max(SHARED_KEY_CHARS_MAX, KEY_RULE).optional(),
  unique: dedupShape.unique.unwrap().pick({ key: true, window: true }).optional(),
  signal: signalOption,
  debounce: notByHandlers,
  throttle: notByHandlers,
  keepPlace: notByHandlers,
  schedule: notByHandlers,
}).superRefine((request, context) => {
  const { runAt, delay, id, key, unique, signal } = request;
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  if (runAt !== undefined && delay !== undefined) refuse("delay", EITHER_TIME_RULE);
  checkExpires({ ...request, schedule: undefined }, refuse);
  if (signal !== undefined) checkSignal(request, refuse);
  else if (key !== undefined && (unique ?? id) !== undefined) {
    refuse("key", `${unique === undefined ? "id" : "unique"} and key can't be used together`);
  }
});

type Origin = Parameters<ReadSubmission>[1];
/** `collects`: it is an item, by its own `collect` or by its handler's. */
type Request = Omit<z.output<typeof submissionSchema>, "signal"> & {
  readonly collects: boolean;
  readonly signal: KeySignal | undefined;
};

/** Reads what handlers submit; `defaults` as for requests, `quotas` by their last count. */
export function readSubmission(
  defaults: JobDefaults,
  quotas?: Pick<QuotaCheck, "take">,
): ReadSubmission {
  const withItems = { ...defaults, takesItems: true };
  return (call, origin) => {
    const checked = check(submissionSchema, JSON.parse(call.request));
    if (!checked.ok) throw refusal(checked.errors);
    const request = checked.value;
    const { namespaces, limits, queue: own } = origin.submitter;
    const named = request.queue ?? defaults.queueOf?.(request.name, namespaces ?? null);
    if (named === undefined && request.signal !== undefined && namespaces !== undefined) {
      throw refusal([{ path: "queue", message: SIGNAL_QUEUE_RULE }]);
    }
    const queue = named ?? own;
    if (limits?.handlers?.includes(request.name) === false) { // (submit.HS2)
      const message =
        `the API key that submitted this job is not allowed to submit ${request.name}`;
      throw refusal([{ path: "name", message }]);
    }
    if (!covers(namespaces ?? null, queue)) { // (submit.HS1)
      throw refusal([{ path: "queue", message: `${queue} is outside the namespaces of this job` }]);
    }
    const payload = payloadOf(call.payload);
    const concurrencyKey = request.concurrencyKey ?? undefined;
    // The job inherits only if it has no metadata, so that of its handler is merged here.
    const merges = defaults.optionsOf?.(request.name, queue)?.metadata !== undefined;
    const metadata = request.metadata ?? (merges ? origin.metadata : undefined);
    const made = jobTemplate({ ...request, concurrencyKey, metadata, queue, payload }, withItems);
    if (!made.ok) throw refusal(made.errors);
    const collects = isItem(made.template);
    const errors = collects ? errorsOfItem(request) : [];
    if (errors.length > 0) throw refusal(errors);
    const signal = request.signal && signalOf(request.signal.name, call);
    const full = !origin.unmetered && quotas?.take([{
      ...made.template,
      ...(namespaces !== undefined && { namespaces }),
      ...(limits !== undefined && { limits }),
    }]);
    if (full) throw new SubmissionRefused(full.detail, true); // (submit.HS2)
    const { runAt: runAtMs = null, delay: delayMs = 0 } = request;
    const trace = traceOf(origin);
    // The job that gets a signal serves all senders, so it inherits the key of none.
    const declinesKey = request.concurrencyKey === null ||
      signal !== undefined && made.template.concurrencyKey === null;
    return {
      job: declinesKey ? { ...made.template, keyOrigin: "declined" } : made.template,
      runAtMs,
      delayMs,
      ...identityOf({ ...request, collects, signal }, { call, origin, queue }),
      ...(trace && { trace }),
      ...(followsPriority(request, queue, defaults) && { followsPriority: true }),
    };
  };
}

/** The text as it came, so that no number in it changes. */
function payloadOf(text: string): JsonPart {
  const refuse = (message: string) => refusal([{ path: "payload", message }]);
  if (scanJson(text).depth > JSON_DEPTH_MAX) {
    throw refuse(`must be nested at most ${JSON_DEPTH_MAX} levels deep`);
  }
  try {
    JSON.parse(text);
  } catch {
    throw refuse("is not JSON");
  }
  return new JsonPart(text);
}

/** The body is read again, so that no number in it changes. */
function signalOf(name: string, { request, payload }: JobRequestCall): KeySignal {
  if (scanJson(request).depth > JSON_DEPTH_MAX) {
    const message = `must be nested at most ${JSON_DEPTH_MAX - 2} levels deep`;
    throw refusal([{ path: "signal.body", message }]);
  }
  const { body } = (parseExact(request) as { readonly signal: { readonly body?: unknown } }).signal;
  const signal = keySignalOf({ name, body });
  const errors = [...signal.ok ? [] : signal.errors, ...payloadErrorsBesideSignal(payload)];
  if (!signal.ok || errors.length > 0) throw refusal(errors);
  return signal.value;
}

/** Its id, and if that is only the call's number, what a rerun knows it by. */
function identityOf(
  request: Request,
  { call, origin, queue }: { call: JobRequestCall; origin: Origin; queue: string },
): Pick<Submission, "id" | "relay" | "traits" | "place"> {
  const place = call.step ?? origin.count;
  const named = naming(request, { origin, queue, place });
  if ((call.step ?? request.key ?? request.id) !== undefined) return named;
  const { concurrencyKey, delay, runAt, signal, unique } = request;
  // To a rerun, a signal is the same call if it has the same key and name, and unchanged if it has the same body too.
  const name = signal ? JSON.stringify([request.name, unique?.key, signal.name]) : request.name;
  const payload = signal ? `[${call.payload},${signal.body}]` : call.payload;
  const options = JSON.stringify([request.queue, concurrencyKey, delay, runAt]);
  const traits = traitsOf({ id: named.id, name, payload, options });
  const { earlier, childSeries: series } = origin.submitter;
  if (earlier === undefined || series === undefined) return { ...named, traits };
  const anew = { ...origin, submitter: { ...origin.submitter, series } };
  return { ...naming(request, { origin: anew, queue, place }), traits, place: named.id };
}

/** The submission's id, and how it comes to it. */
function naming(
  { id, key, unique, collects, signal }: Request,
  { origin, queue, place }: {
    readonly origin: Origin;
    readonly queue: string;
    readonly place: Place;
  },
): Pick<Submission, "id" | "relay"> {
  const name = submittedName(origin.jobId, origin.submitter, key ?? place);
  const parent = actorId(origin.jobId);
  const relayed = (own: string, gate: DedupRule | null = null) => ({
    id: actorId(own),
    relay: { id: companionId(parent, name), gate },
  });
  // Its list isn't known yet, so its id is that of the relay which adds it.
  if (collects) return relayed(companionId(parent, name));
  const why = id === undefined ? null : whyReserved(id);
  if (why !== null) throw refusal([{ path: "id", message: why }]);
  if (unique !== undefined) {
    const { window: windowMs = null } = unique;
    const gate: DedupRule = { mode: "unique", key: unique.key, windowMs, onConflict: "keep" };
    const asked = { kind: "gated", gate } as const;
    const { namespaces } = origin.submitter;
    const { gate: own } = namespaces === undefined ? asked : namespaceKey(asked, [queue]); // (submit.HS1)
    if (signal !== undefined && own.mode === "unique") {
      // Nor is the job known that gets a signal. No Idempotency-Key has a space.
      const relay = companionId(parent, name);
      return relayed(relay, { ...own, signal: { ...signal, id: `relay ${relay}` } });
    }
    return relayed(id ?? `${sharedKeyHash(own)}@${name}`, own);
  }
  if (id !== undefined) return relayed(id);
  const made = submittedId(parent, name);
  return made === undefined ? relayed(`~${name}`) : { id: made };
}

function traceOf({ traceparent }: CallOrigin): Submission["trace"] {
  const [, traceId, parentSpanId] = traceparent?.split("-") ?? [];
  return traceId && parentSpanId ? { traceId, parentSpanId } : undefined;
}

function refusal(errors: readonly FieldError[]): SubmissionRefused {
  const texts = errors.map(({ path, message }) => path === "" ? message : `${path}: ${message}`);
  return new SubmissionRefused(texts.join("; "));
}
