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
import type { DedupRule } from "../../actors/unique/spec.ts";
import {
  type CallOrigin,
  type CallPlace,
  type JobRequestCall,
  type ReadSubmission,
  SIGNAL_FROM_JOB_RULE,
  SubmissionRefused,
} from "../../actors/job/submitting/submit_call.ts";
import { isItem } from "../../actors/job/collect/list.ts";
import { errorsOfItem } from "../../gateway/jobs/collect_request.ts";
import { companionId, submittedId } from "../../actors/job/submitting/ids.ts";
import { submittedName } from "../../actors/job/submitting/names_driver.ts";
import { traitsOf } from "../../actors/job/submitting/pairing.ts";
import type { Submission } from "../../actors/job/submitting/submission.ts";
import type { QuotaCheck } from "../../actors/job/quota/quota_counter.ts";
import { actorId } from "../../runtime/ids.ts";
import { JsonPart } from "../../runtime/json/part.ts";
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
import { checkExpires, duration, instant, jobId } from "../../gateway/schemas/fields.ts";
import { check, type FieldError } from "../../gateway/schemas/validate.ts";
import { z } from "../../deps.ts";

const NOT_BY_HANDLERS_RULE =
  "is only supported by POST /job: ctx.submit accepts single jobs, optionally with a unique key";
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
  unique: dedupShape.unique.unwrap().pick({ key: true, window: true, shared: true }).optional(),
  signal: z.never(SIGNAL_FROM_JOB_RULE).optional(),
  debounce: notByHandlers,
  throttle: notByHandlers,
  keepPlace: notByHandlers,
  schedule: notByHandlers,
}).superRefine((request, context) => {
  const { runAt, delay, id, key, unique } = request;
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  if (runAt !== undefined && delay !== undefined) refuse("delay", EITHER_TIME_RULE);
  checkExpires({ ...request, schedule: undefined }, refuse);
  if (key !== undefined && (unique ?? id) !== undefined) {
    refuse("key", `${unique === undefined ? "id" : "unique"} and key can't be used together`);
  }
});

type Origin = Parameters<ReadSubmission>[1];
/** `collects`: it is an item, by its own `collect` or by its handler's. */
type Request = z.output<typeof submissionSchema> & { readonly collects: boolean };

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
    const queue = request.queue ?? defaults.queueOf?.(request.name, namespaces ?? null) ?? own;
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
    const full = !origin.unmetered && quotas?.take([{
      ...made.template,
      ...(namespaces !== undefined && { namespaces }),
      ...(limits !== undefined && { limits }),
    }]);
    if (full) throw new SubmissionRefused(full.detail, true); // (submit.HS2)
    const { runAt: runAtMs = null, delay: delayMs = 0 } = request;
    const trace = traceOf(origin);
    return {
      job: request.concurrencyKey === null
        ? { ...made.template, keyOrigin: "declined" }
        : made.template,
      runAtMs,
      delayMs,
      ...identityOf({ ...request, collects }, { call, origin, queue }),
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

/** Its id, and if that doesn't tell whether an earlier run has made the call, what a rerun knows it by. */
function identityOf(
  request: Request,
  { call, origin, queue }: { call: JobRequestCall; origin: Origin; queue: string },
): Pick<Submission, "id" | "relay" | "traits" | "place" | "hasNewKey"> {
  const place = call.step ?? origin.count;
  const named = naming(request, { origin, queue, place });
  if ((call.step ?? request.id) !== undefined) return named;
  const { earlier, earlierIds, childSeries: series } = origin.submitter;
  const hasKey = request.key !== undefined;
  if (hasKey && (earlierIds?.includes(named.id) ?? true)) return named;
  const { name, concurrencyKey, delay, runAt } = request;
  const options = JSON.stringify([request.queue, concurrencyKey, delay, runAt]);
  const traits = traitsOf({ id: named.id, name, payload: call.payload, options, concurrencyKey });
  if (hasKey) return { ...named, traits, hasNewKey: true };
  if (earlier === undefined || series === undefined) return { ...named, traits };
  const anew = { ...origin, submitter: { ...origin.submitter, series } };
  return { ...naming(request, { origin: anew, queue, place }), traits, place: named.id };
}

/** The submission's id, and how it comes to it. */
function naming(
  { id, key, unique, collects }: Request,
  { origin, queue, place }: {
    readonly origin: Origin;
    readonly queue: string;
    readonly place: CallPlace;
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
    const gate: DedupRule = {
      mode: "unique",
      key: unique.key,
      windowMs,
      onConflict: "keep",
      ...(unique.shared && { shared: true }),
    };
    const asked = { kind: "gated", gate } as const;
    const { namespaces } = origin.submitter;
    const { gate: own } = namespaces === undefined ? asked : namespaceKey(asked, [queue]); // (submit.HS1)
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
  return new SubmissionRefused(texts.join("; "), errors.every(({ isTooEarly }) => isTooEarly));
}
