/**
 * JobRequest: what a user may send to submit a job, and the spec that it becomes.
 *
 * Not here: reading bodies (http/), what happens with the spec (service.ts).
 * @module
 */
import { isOfBullmq } from "../../actors/job/bullmq.ts";
import { type Allows, NEEDS_UPGRADE } from "../../services/versions/version_gate.ts";
import { type JobSpec, type JobTemplate, QUEUE_DEFAULT } from "../../actors/job/spec.ts";
import { RETRY_DEFAULT, RETRY_RULES, type RetryPolicy } from "../../actors/job/spec.ts";
import {
  ITEM_OPTIONS,
  type ItemMeaning,
  namesSeparatingOption,
} from "../../actors/job/collect/option_table.ts";
import { variantOf } from "../../actors/job/collect/variant_driver.ts";
import type { DefaultOptions } from "../../actors/job/default_options.ts";
import {
  asksForRetries,
  handlerPolicy,
  jobPolicy,
  type JobRules,
} from "../../actors/job/retry_policy.ts";
import { type KeyRules, withParentKey } from "../../actors/job/submitting/inherited_keys.ts";
import type { DedupRule } from "../../actors/unique/spec.ts";
import { z } from "../../deps.ts";
import { withShortestNumbers } from "../../runtime/json/numbers.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import { checkExpires, duration, instant, jobId, userDefinedName } from "../schemas/fields.ts";
import { invalid, Problem } from "../http/problem.ts";
import { SHARED_KEY_CHARS_MAX } from "../limits.ts";
import { exceedsBytes, utf8Bytes } from "../../runtime/json/text.ts";
import type { Principal } from "../../services/access/permissions.ts";
import type { DeclaredRetry } from "../../services/declarations/declarations.ts";
import { standInError } from "../observe/stand_ins.ts";
import { scheduleTimingSchema } from "../schedules/schedule_timing.ts";
import { check, type Checked, type FieldError, given, refused } from "../schemas/validate.ts";
import { sizeRule, SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { jobOptionsShape, namedTexts, withDefaults } from "./job_options.ts";
import { collectOf, NO_CANCEL_AFTER_RULE } from "./collect_request.ts";
import { checkRerun, rerunShape } from "./rerun_request.ts";
import { checkSignal, signalOption } from "./signal_request.ts";
import { inheritingByDefault } from "./inherited_retry.ts";

/** Said of both. */
export const EITHER_TIME_RULE = "runAt and delay can't be used together";
const RUN_AT_RULE = "runAt can't be used with schedule: remove it, or use schedule.startAt";
const DELAY_RULE = "delay can't be used with schedule: remove it";

/** All that a job may be asked for but its id and its time. */
export const jobShape = {
  name: userDefinedName.meta({ description: "The handler's name.", examples: ["send-invoice"] }),
  payload: z.unknown().optional().meta({
    description: "Any JSON, at most 2 MiB; in a schedule 256 KiB.",
  }),
  ...jobOptionsShape,
  traceContext: namedTexts.optional().meta({
    description: "Tracing headers for the job's worker, such as `traceparent` and `baggage`.",
  }),
};

/** For the jobs that a client submits, alone or in a flow. */
export const parentKey = jobShape.concurrencyKey.meta({
  description: "For libraries: the `concurrencyKey` of the job whose handler sends this request. " +
    "The new job inherits it, unless it has a key, or its queue has `perKey.inherit: false`.",
});

/** What is said of a key that is none. */
export const KEY_RULE = `must be a string of 1 to ${SHARED_KEY_CHARS_MAX} characters`;
export const sharedKey = z.string(KEY_RULE).min(1, KEY_RULE).max(SHARED_KEY_CHARS_MAX, KEY_RULE)
  .meta({ examples: ["invoice-7"] });

const CONFLICT_RULE = "must be reject, keep, replace or queue-one";

const shared = z.boolean().optional().meta({
  description: "A job of another handler may stand for this one, or be replaced by it. " +
    "Otherwise such a submission gets 409.",
});

/** The fields of a job request; at most one of them is given, but for `signal` beside `unique`. */
export const dedupShape = {
  unique: z.strictObject({
    key: sharedKey,
    window: duration({ minMs: 1 }).optional().meta({
      description:
        "Keeps the key reserved this long after submission, even if the job has completed.",
    }),
    onConflict: z.enum(["reject", "keep", "replace", "queue-one"], CONFLICT_RULE).optional()
      .meta({
        default: "reject",
        description:
          "The action to take when the key is in use. queue-one: while a job with the key " +
          "runs, the latest new submission waits and runs next.",
      }),
    ifDelayed: z.literal("replace", "must be replace").optional().meta({
      description: "With keep: a job with a delay, or in a backoff, is deleted for the new one.",
    }),
    ifRunning: z.literal("queue-one", "must be queue-one").optional().meta({
      description: "With keep: while the job runs, the latest new submission waits and runs next.",
    }),
    ifFailed: z.literal("keep", "must be keep").optional().meta({
      description: "With keep and a window: a job that has failed holds the key too.",
    }),
    extend: z.boolean().optional().meta({
      description:
        "With keep: each submission begins the window again; with ifDelayed, each new job.",
    }),
    shared,
  }).optional().meta({ description: "Allows only one unfinished job with this key." }),
  signal: signalOption,
  debounce: z.strictObject({
    key: sharedKey,
    wait: duration({ minMs: 1 }),
    maxWait: duration({ minMs: 1 }).optional()
      .meta({ description: "The maximum total delay, measured from the first submission." }),
    shared,
  }).optional().meta({
    description: "Runs only the last submission with this key, after `wait` without a new one.",
  }),
  throttle: z.strictObject({ key: sharedKey, every: duration({ minMs: 1 }), shared }).optional()
    .meta({
      description:
        "One run per period: the first submission runs immediately, and the last at the end of " +
        "the period.",
    }),
};

/** The body of `POST /job`, and each item of `POST /jobs`. */
export const jobRequestSchema = z.strictObject({
  ...jobShape,
  id: jobId.optional().meta({ description: "Custom id." }),
  runAt: instant.optional().meta({
    description: "Start at this time, such as 2027-01-01T00:00:00Z.",
  }),
  delay: duration({ about: "Start after this delay" }).optional(),
  keepPlace: z.boolean().optional().meta({
    description: "Once it is due, the job goes before those that were submitted after it.",
  }),
  keyInherited: z.boolean().optional().meta({
    description: "For imports: the job takes its place in its ordered key only when it is due, " +
      "like one that has inherited that key.",
  }),
  parentKey,
  ...dedupShape,
  schedule: scheduleTimingSchema.optional()
    .meta({
      description: "Creates a recurring schedule for this job, using `id` as the schedule's id.",
    }),
}).superRefine((request, context) => {
  const { runAt, delay, schedule } = request;
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  if (schedule !== undefined) {
    if (runAt !== undefined) refuse("runAt", RUN_AT_RULE);
    if (delay !== undefined) refuse("delay", DELAY_RULE);
  } else if (runAt !== undefined && delay !== undefined) {
    refuse("delay", EITHER_TIME_RULE);
  }
  if (request.keepPlace && (runAt ?? delay) === undefined) {
    refuse("keepPlace", "needs runAt or delay");
  }
  if (request.keyInherited && (!request.concurrencyKey || (runAt ?? delay) === undefined)) {
    refuse("keyInherited", "needs concurrencyKey, and runAt or delay");
  }
  checkExpires(request, refuse);
  checkDedup(request, refuse);
}).meta({ id: "JobRequest" });

let compiled: typeof jobRequestSchema | undefined;

/** Checks a job's request, by code that is generated from its schema at the first call. */
export function checkJobRequest(value: unknown, isTold = true): Checked<JobRequest> {
  if (Array.isArray(value)) {
    return refused("", "must be of type object; POST /jobs takes an array of jobs");
  }
  return check(compiled ??= z.compile(jobRequestSchema), value, isTold);
}

/** What they are once they are validated: durations are ms. */
type DedupRequest = z.output<z.ZodObject<typeof dedupShape>>;

/** The rest of a request, as far as it matters here. */
interface Beside {
  readonly id?: unknown;
  readonly runAt?: unknown;
  readonly delay?: unknown;
  readonly schedule?: unknown;
}

/** Says what no single field shows: what excludes what. */
function checkDedup(
  request: DedupRequest & Beside,
  refuse: (path: string, message: string) => void,
): void {
  if (request.signal !== undefined) checkSignal(request, refuse);
  if ((request.unique ?? request.debounce ?? request.throttle) === undefined) return;
  const [first, second] = (["unique", "debounce", "throttle"] as const)
    .filter((mode) => request[mode] !== undefined);
  const exclude = (path: keyof Beside) => {
    if (request[path] !== undefined) refuse(path, `${first} and ${path} can't be used together`);
  };
  if (second !== undefined) refuse(second, `${first} and ${second} can't be used together`);
  exclude("schedule");
  if (first !== "unique") {
    exclude("id");
    exclude("runAt");
    exclude("delay");
  }
  const { onConflict, window, ifDelayed, ifRunning, ifFailed, extend } = request.unique ?? {};
  if ((ifDelayed ?? ifRunning ?? ifFailed ?? extend) && onConflict !== "keep") {
    refuse("unique", "ifDelayed, ifRunning, ifFailed and extend need onConflict: keep");
  }
  if ((ifFailed ?? extend) && window === undefined) {
    refuse("unique", "ifFailed and extend need a window");
  }
  if ((ifRunning ?? onConflict) === "queue-one" && window !== undefined) {
    refuse("unique", "window and queue-one can't be used together");
  }
  const { wait = 0, maxWait = wait } = request.debounce ?? {};
  if (maxWait < wait) refuse("debounce", "maxWait must not be shorter than wait");
}

/** The gate that a validated request asks for; null: none. */
export function dedupRuleOf(
  { unique, debounce, throttle, metadata }: DedupRequest & { readonly metadata?: unknown },
): DedupRule | null {
  const asked = unique ?? debounce ?? throttle;
  if (asked === undefined) return null;
  // In BullMQ, an id deduplicates the jobs of a queue, whatever their names.
  const sharing = (asked.shared ?? isOfBullmq(metadata)) && { shared: true } as const;
  if (unique !== undefined) {
    const { key, window: windowMs = null, onConflict = "reject", shared: _, ...exceptions } =
      unique;
    return { mode: "unique", key, windowMs, onConflict, ...given(exceptions), ...sharing };
  }
  if (debounce !== undefined) {
    const { key, wait, maxWait } = debounce;
    return { mode: "debounce", key, waitMs: wait, maxWaitMs: maxWait ?? null, ...sharing };
  }
  return { mode: "throttle", key: asked.key, everyMs: throttle!.every, ...sharing };
}

/** A validated request: durations and moments are ms. */
export type JobRequest = z.output<typeof jobRequestSchema>;

/** The options of a submission, with the fields of `collect` one by one. `parentKey` counts as `concurrencyKey`. */
type SubmissionOption =
  | Exclude<keyof JobRequest, "collect" | "parentKey">
  | `collect.${keyof Exclude<JobRequest["collect"], false | undefined>}`;

// A new option doesn't compile until it has a row there (collect.O1).
ITEM_OPTIONS satisfies Record<SubmissionOption, ItemMeaning>;

/** What a request says of a job beside its id and its time, validated. */
export type JobTemplateRequest = Pick<JobRequest, keyof typeof jobShape | "parentKey">;

/** What fills in for requests that say nothing. */
export interface JobDefaults {
  readonly retention: { readonly completedMs: number; readonly failedMs: number };
  /** What the handler's own retry rules come to. */
  readonly retryOf: (name: string) => RetryPolicy | undefined;
  /** `jobs.finishStartedFirst`: the later jobs of a workflow or flow follow its priority. */
  readonly inheritsPriority?: boolean;
  /** The rules that a waiting job of this handler shows, also if only other nodes or workers have it. */
  readonly declaredRetry?: DeclaredRetry | undefined;
  /** The queue that the handler declares, for a submitter with these namespaces; absent: none declares one. */
  readonly queueOf?: QueueOf | undefined;
  /** The other options that the handler declares; absent: none declares any. */
  readonly optionsOf?: OptionsOf | undefined;
  /** It is for a schedule from the API. The request may be one as it was shown, where `at-least-once` is only the default (gateway.V4). */
  readonly mayBeShown?: boolean;
  /** `limits.valueKiB`; absent: it is the job of a schedule. */
  readonly valueBytesMax?: number | undefined;
  /** The job may be an item for a list; absent: it is created in a way that can't collect. */
  readonly takesItems?: boolean;
  /** Tells whether all nodes can read a job with this feature; absent: they can. */
  readonly allows?: Allows | undefined;
  /** For a request's `parentKey`; absent: no job inherits it. */
  readonly keyRules?: KeyRules | undefined;
  /** Who submits; absent: a caller without namespaces or a queue of its own. */
  readonly caller?: Submitter | undefined;
}

export type QueueOf = (name: string, namespaces: readonly string[] | null) => string | undefined;

export type OptionsOf = (name: string, queue: string) => DefaultOptions | undefined;

/** What decides the queue of a caller's jobs. */
export type Submitter = Pick<Principal, "namespaces" | "limits">;

/** What a spec needs to know beside the request. */
export interface SpecContext extends JobDefaults {
  readonly nowMs: number;
  readonly traceId: string | null;
  readonly fingerprint: string | null;
}

/** What a retry may say beside a payload. */
export const fromStart = z.boolean().optional().meta({
  description:
    "Discards saved steps and the checkpoint, and gives the job, its steps and its children new " +
    "idempotency keys, so their effects are repeated. Required to rerun a completed job.",
});

/** The field of a retry that accepts a held job's change. */
export const acceptChange = z.boolean().optional().meta({
  description:
    "Lets a held job go on with its new code, despite the change in `error.details.change`.",
});

/** The field of a retry that insists on resuming the job's flow. */
export const resumeFlow = z.boolean().refine(
  Boolean,
  "a retry always resumes the job's flow: leave this out, or submit a new job to run it alone",
).optional().meta({
  description: "Resumes the job's flow even after a compensation has started. If the flow " +
    "can't go on, the job isn't retried either. It can't be `false`.",
});

/** Clients of 0.10.0 send it. */
export const keepTime = z.boolean().refine(
  Boolean,
  "a retry always keeps a time that is still ahead: leave this out, and run the job after its retry",
).optional().meta({ deprecated: true, description: "Has no effect, and can't be `false`." });

/** The body of `POST /job/{id}/retry`, which may do without one. */
export const retryRequestSchema = z.strictObject({
  payload: jobShape.payload,
  fromStart,
  acceptChange,
  resumeFlow,
  keepTime,
  ...rerunShape,
})
  .superRefine(checkRerun).meta({ id: "JobRetryRequest" });

/** A spec, or why there can be none: its payload is too large. */
export type SpecResult =
  | { readonly ok: true; readonly spec: JobSpec }
  | { readonly ok: false; readonly errors: readonly FieldError[] };

/** The same of a schedule's job. */
export type TemplateResult =
  | { readonly ok: true; readonly template: JobTemplate }
  | Extract<SpecResult, { readonly ok: false }>;

/** Fills in every default. The payload's nesting must be bounded. */
export function jobSpec(request: JobRequest, context: SpecContext): SpecResult {
  // The job of a signal's key belongs to all its senders.
  const own = request.signal ? { ...request, parentKey: undefined } : request;
  const made = jobTemplate(own, context);
  if (!made.ok) return made;
  const spec: JobSpec = Object.assign(made.template, {
    runAtMs: request.runAt ?? context.nowMs + (request.delay ?? 0),
    traceId: context.traceId,
    fingerprint: context.fingerprint,
  }, request.keepPlace ? { keepsPlace: true } as const : undefined);
  return { ok: true, spec: request.keyInherited ? { ...spec, keyOrigin: "submitter" } : spec };
}

/** A schedule's job is shown with its delivery and all retry rules, also if it has named none, and may be sent back so. */
export function isCopy({ delivery, retry }: JobTemplateRequest): boolean {
  return delivery !== undefined && RETRY_RULES.every((rule) => retry?.[rule] !== undefined);
}

function tooEarly(path: string): TemplateResult {
  return { ok: false, errors: [{ path, message: NEEDS_UPGRADE, isTooEarly: true }] };
}

/** Fills in every default but those of the time. The payload's nesting must be bounded. */
export function jobTemplate(own: JobTemplateRequest, defaults: JobDefaults): TemplateResult {
  const queue = own.queue ?? defaultQueue(own.name, defaults);
  const declared = defaults.optionsOf?.(own.name, queue);
  const merged = withDefaults(own, declared);
  if (!merged.ok) return merged;
  const request = merged.value;
  const payload = payloadText(request.payload ?? null, defaults.valueBytesMax);
  if (typeof payload !== "string") return payload;
  const collect = request.collect === undefined
    ? undefined
    : collectOf({ name: request.name, collect: request.collect, payload }, defaults);
  if (collect?.ok === false) return collect;
  if (collect?.value && request.sla?.cancelAfter !== undefined) {
    return refused("sla.cancelAfter", NO_CANCEL_AFTER_RULE, "not-for-items");
  }
  const standard = defaults.retryOf(request.name) ?? RETRY_DEFAULT;
  const rules = own.retry && inheritingByDefault(own.retry, own.metadata);
  const hasNoOwn = rules === undefined ||
    request.delivery === "at-most-once" && areHandlersRules(rules, request.name, defaults);
  const retry = hasNoOwn ? standard : jobPolicy(rules, standard);
  if (request.delivery === "at-most-once" && asksForRetries(retry)) { // (job.DD1)
    const who = own.delivery === undefined ? request.name : "this job";
    return refused(
      "retry",
      `${who} is at-most-once, so it is never retried: remove retry, or set delivery: "at-least-once"`,
      "invalid",
    );
  }
  if (own.parentKey !== undefined && defaults.mayBeShown) {
    return refused("parentKey", "can't be used in a schedule: use concurrencyKey", "invalid");
  }
  const exhausted = own.retry?.exhausted;
  if (exhausted !== undefined && defaults.allows?.("exhausted") === false) {
    return tooEarly("retry.exhausted");
  }
  if (own.idleTimeout !== undefined && defaults.allows?.("idleTimeout") === false) {
    return tooEarly("idleTimeout");
  }
  const hasOwnDelivery = own.delivery === "at-least-once" &&
    (!defaults.mayBeShown || asksForRetries(retry) && !isCopy(own) ||
      declared?.delivery === "at-most-once");
  const template: JobTemplate = {
    name: request.name,
    payload,
    queue,
    priority: request.priority ?? 0,
    retry,
    ...(exhausted !== undefined && { exhausted }),
    timeoutMs: request.timeout ?? null,
    ...(request.idleTimeout !== undefined && { idleTimeoutMs: request.idleTimeout }),
    sla: {
      startWithinMs: request.sla?.startWithin ?? null,
      finishWithinMs: request.sla?.finishWithin ?? null,
      ...(request.sla?.succeedWithin !== undefined && {
        succeedWithinMs: request.sla.succeedWithin,
      }),
      ...(request.sla?.cancelAfter !== undefined && { cancelAfterMs: request.sla.cancelAfter }),
    },
    delivery: request.delivery ?? "at-least-once",
    ...(hasOwnDelivery && { hasOwnDelivery }),
    tags: request.tags ?? [],
    retention: {
      completedMs: request.retention?.completed ?? defaults.retention.completedMs,
      failedMs: request.retention?.failed ?? defaults.retention.failedMs,
    },
    concurrencyKey: request.concurrencyKey ?? null,
    ...(request.expires !== undefined && { expiry: request.expires }),
    ...(request.maxPostponements !== undefined && { maxPostponements: request.maxPostponements }),
    ...(collect && { collect: collect.value }),
    ...(request.metadata !== undefined && { metadata: request.metadata }),
    ...(request.traceContext !== undefined && { traceContext: request.traceContext }),
  };
  const isVaried = template.collect && namesSeparatingOption(own);
  const job = isVaried ? withVariant(template, defaults) : template;
  const { keyRules } = defaults;
  return {
    ok: true,
    template: own.parentKey && keyRules ? withParentKey(job, own.parentKey, keyRules) : job,
  };
}

/** Tells whether these are exactly the rules that the job has without them, so that they ask for nothing. */
function areHandlersRules(
  rules: JobRules,
  name: string,
  { declaredRetry, caller }: JobDefaults,
): boolean {
  const declared = declaredRetry?.(name, caller?.namespaces ?? null);
  const policy = declared && handlerPolicy(declared);
  return policy !== undefined && jobPolicy(rules, policy) === policy;
}

/** The item, marked with how its options depart from those that it would have without any. */
function withVariant(item: JobTemplate, defaults: JobDefaults): JobTemplate {
  const { name, queue, collect } = item;
  const plain = jobTemplate({ name, queue, payload: [], collect: false }, defaults);
  const variant = plain.ok && variantOf(item, plain.template) || "";
  return collect ? { ...item, collect: { ...collect, variant } } : item;
}

/** Tells whether a job in this queue takes the priority of the work that it belongs to (place.KP5). */
export function followsPriority(
  { name, priority }: Pick<JobTemplateRequest, "name" | "priority">,
  queue: string,
  { inheritsPriority, optionsOf }: JobDefaults,
): boolean {
  return inheritsPriority === true &&
    (priority ?? optionsOf?.(name, queue)?.priority) === undefined;
}

/** The problem of a request that has passed its schema, and of which no job can be made. */
export function templateProblem(all: readonly FieldError[]): Problem {
  const errors = all.filter(({ isTooEarly }) => !isTooEarly);
  if (errors.length === 0) return new Problem("not-ready", invalid(all).detail);
  const isSize = !errors.some(({ path, code }) =>
    code === "invalid" || /(^|\.)(collect|sla)(\.|$)/.test(path)
  );
  return isSize ? invalid(errors, "too-large") : invalid(errors);
}

/** A valid request as it came, without the fields in which its repetition under an Idempotency-Key may differ. */
export function comparedPart(sent: unknown): object {
  const { metadata: _, traceContext: _context, parentKey: _key, ...compared } =
    sent as JobTemplateRequest;
  return compared;
}

/** The queue of a job that names none. */
export function defaultQueue(
  name: string,
  { queueOf, caller }: Pick<JobDefaults, "queueOf" | "caller">,
): string {
  return queueOf?.(name, caller?.namespaces ?? null) ?? caller?.limits?.queue ?? QUEUE_DEFAULT;
}

/** A payload as JSON text, or why it can be none: it is too large, or was hidden. Its nesting must be bounded. */
export function payloadText(
  value: unknown,
  valueBytesMax: number | undefined,
  path = "payload",
): string | Extract<SpecResult, { readonly ok: false }> {
  const text = value instanceof JsonPart ? value.text : JSON.stringify(value);
  const hidden = standInError(path, text);
  if (hidden !== undefined) return { ok: false, errors: [hidden] };
  const bytesMax = valueBytesMax ?? SMALL_VALUE_BYTES_MAX;
  if (!exceedsBytes(text, bytesMax)) return text;
  // A table of 1.000000 may fit as one of 1.
  const shorter = withShortestNumbers(text);
  if (!exceedsBytes(shorter, bytesMax)) return shorter;
  return refused(
    path,
    valueBytesMax === undefined
      ? `must be at most ${bytesMax} bytes of JSON in a schedule, but has ${utf8Bytes(shorter)}`
      : sizeRule(shorter, bytesMax),
    "too-large",
  );
}
