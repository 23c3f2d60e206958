/**
 * JobFields: a job's name and options as the fields of an Orrery job, and back.
 *
 * Intuition: the node gets what it must act on in its own terms. What a processor wants to read again, as it was
 * written, goes into the job's metadata.
 * @module
 */
import type { SubmitOptions } from "../client.ts";
import { hashOf } from "../foreign.ts";
import { NotSupportedError, warnOfOptions, warnOnce } from "./differences.ts";
import { handlerNameOf, storedIdOf } from "./names.ts";
import type {
  BackoffOptions,
  DeduplicationOptions,
  JobsOptions,
  KeepJobs,
  OrreryOptions,
} from "./options.ts";

/** The tag of the jobs that have a priority, which are counted apart. */
export const PRIORITIZED = "prioritized";
const PRIORITY_TAG = "priority:";
export const PRIORITY_FIRST = 9;
export const BULLMQ_PRIORITY_MAX: number = 2 ** 21;
const ATTEMPTS_MAX = 100;
const KEY_CHARS_MAX = 255;
/** The longest duration of the API. BullMQ keeps jobs, and lets delays grow, without a limit. */
export const FOR_EVER_MS: number = 3_653 * 86_400_000;
const [NAME, OPTIONS, ATTEMPTS_MADE] = ["bullmq.name", "bullmq.opts", "bullmq.attemptsMade"];
const TIMESTAMP = "bullmq.timestamp";
/** Without a parent, one of them has no effect in BullMQ either, and two are an error. */
const PARENT_RULES = [
  "removeDependencyOnFailure",
  "failParentOnFailure",
  "continueParentOnFailure",
  "ignoreDependencyOnFailure",
];

type Metadata = Readonly<Record<string, string>>;

/** What BullMQ knows of a job beside its data. */
export interface Origin {
  readonly name: string;
  readonly opts: JobsOptions;
  /** When the program made it, which is a moment before the node did. */
  readonly timestamp?: number | undefined;
  /** Before it was imported. */
  readonly attemptsMade?: number;
}

type Template = OrreryOptions & Pick<SubmitOptions, "priority" | "retry" | "retention"> & {
  readonly name: string;
  readonly queue: string;
};

export type JobFields = Template & Pick<SubmitOptions, "id" | "delay" | "runAt" | "unique">;

type Unique = NonNullable<JobFields["unique"]>;

/** Throws if BullMQ would, or the options are refused; warns of those that are approximated. */
export function checkOptions(opts: JobsOptions): void {
  const { jobId, priority, backoff } = opts;
  const deduplication = deduplicationOf(opts);
  if (opts.lifo) throw new NotSupportedError("lifo", "`lifo`");
  const rules = PARENT_RULES.filter((rule) => Reflect.get(opts, rule));
  if (rules.length > 1) {
    throw new Error(`The following options cannot be used together: ${rules.join(", ")}`);
  }
  if (jobId && (typeof jobId !== "string" || `${parseInt(jobId, 10)}` === jobId)) {
    throw new Error(
      typeof jobId === "string"
        ? "Custom Id cannot be integers"
        : `the jobId ${jobId} must be text`,
    );
  }
  checkPriority(priority);
  const option = opts.deduplication ? "Deduplication" : "Debounce";
  if (deduplication && opts.parent) {
    throw new Error(`${option} and parent options cannot be used together`);
  }
  if (deduplication && !deduplication.id) {
    throw new Error(`${option} id must be provided`);
  }
  const { jitter = 0 } = backoffOf(backoff) ?? {};
  if (jitter < 0 || jitter > 1) throw new Error("Jitter should be between 0 and 1");
  if (opts.attempts! > ATTEMPTS_MAX) warnOnce("attempts");
  if (keepOf(opts.removeOnComplete).count || keepOf(opts.removeOnFail).count) {
    warnOnce("keep-by-worker");
  }
  if (deduplication) warnOnce("deduplication");
  warnOfOptions(opts, "logs", ["keepLogs"]);
  warnOfOptions(opts, "tuning", ["telemetry"]);
}

export function checkPriority(priority: number | undefined): void {
  if (!priority) return;
  if (!Number.isInteger(priority)) throw new Error("Priority should not be float");
  if (priority < 0 || priority > BULLMQ_PRIORITY_MAX) {
    throw new Error(`Priority should be between 0 and ${BULLMQ_PRIORITY_MAX}`);
  }
}

/** The fields that a job and the job of a schedule have in common. */
export function templateOf(queue: string, origin: Origin): Template {
  const { opts } = origin;
  const name = handlerNameOf(origin.name);
  // JSON has no infinity.
  const attempts = Math.min(opts.attempts ?? 0, Number.MAX_SAFE_INTEGER) || undefined;
  const written = JSON.stringify({ ...opts, attempts });
  const isPlain = name === origin.name && written === "{}";
  const metadata = isPlain ? undefined : {
    ...opts.orrery?.metadata,
    [NAME]: origin.name,
    [OPTIONS]: written,
    ...(origin.timestamp ? { [TIMESTAMP]: String(origin.timestamp) } : undefined),
    ...(origin.attemptsMade ? { [ATTEMPTS_MADE]: String(origin.attemptsMade) } : undefined),
  };
  const [completed, failed] = [retentionOf(opts.removeOnComplete), retentionOf(opts.removeOnFail)];
  return {
    ...opts.orrery,
    name,
    queue,
    ...priorityFieldsOf(opts.priority, opts.orrery?.tags),
    retry: retryOf(origin),
    retention: {
      ...(completed !== undefined && { completed }),
      ...(failed !== undefined && { failed }),
    },
    ...(metadata && { metadata }),
  };
}

/** The fields of one job, without its payload. */
export function fieldsOf(queue: string, origin: Origin): JobFields {
  const { jobId, timestamp } = origin.opts;
  const [delay, deduplication] = [durationOf(origin.opts.delay), deduplicationOf(origin.opts)];
  return Object.assign(
    templateOf(queue, origin),
    jobId && { id: storedIdOf(queue, jobId) },
    delay > 0 && (timestamp ? { runAt: new Date(Number(timestamp) + delay) } : { delay }),
    deduplication && { unique: uniqueOf(queue, deduplication) },
  );
}

/** Undefined: the job has no metadata of ours, or has only inherited that of the job that submitted it. */
export function originOf(name: string, metadata: Metadata | null | undefined): Origin | undefined {
  const own = metadata?.[NAME];
  if (own === undefined || handlerNameOf(own) !== name) return undefined;
  const attemptsMade = Number(metadata![ATTEMPTS_MADE] ?? 0);
  const timestamp = Number(metadata![TIMESTAMP]) || undefined;
  return { name: own, timestamp, opts: optionsIn(metadata), attemptsMade };
}

export function optionsIn(metadata: Metadata | null | undefined): JobsOptions {
  return JSON.parse(metadata?.[OPTIONS] ?? "{}");
}

/**
 * In BullMQ jobs without a priority run first, then those of 1. `tags` are the job's others. The node's priority is that
 * of a queue with none above 9, until `Link.prepare` sets it.
 */
export function priorityFieldsOf(
  priority: number | undefined,
  tags: readonly string[] = [],
): { readonly priority: number; readonly tags?: readonly string[] } {
  const others = tags.filter((tag) => tag !== PRIORITIZED && !tag.startsWith(PRIORITY_TAG));
  const all = priority ? [...others, PRIORITIZED, priorityTagOf(priority)] : others;
  return {
    priority: Math.max(0, PRIORITY_FIRST - (priority || 0)),
    ...(all.length + tags.length > 0 && { tags: all }),
  };
}

export function priorityTagOf(priority: number): string {
  return PRIORITY_TAG + priority;
}

export function priorityIn(tags: readonly string[]): number {
  const tag = tags.find((one) => one.startsWith(PRIORITY_TAG));
  return tag !== undefined && tags.includes(PRIORITIZED) ? +tag.slice(PRIORITY_TAG.length) : 0;
}

export function deduplicationOf(opts: JobsOptions): DeduplicationOptions | undefined {
  return opts.deduplication || opts.debounce || undefined;
}

export function backoffOf(backoff: JobsOptions["backoff"]): BackoffOptions | undefined {
  return typeof backoff === "number" ? { type: "fixed", delay: backoff } : backoff || undefined;
}

export function isCustom({ type = "fixed" }: BackoffOptions): boolean {
  return type !== "fixed" && type !== "exponential";
}

export function retriesAtOnce(opts: JobsOptions): boolean {
  const backoff = backoffOf(opts.backoff);
  return backoff === undefined || !isCustom(backoff) && !backoff.delay;
}

export function keepOf(remove: JobsOptions["removeOnComplete"]): KeepJobs {
  const keep = typeof remove === "number"
    ? { count: remove }
    : remove === true
    ? { count: 0 }
    : remove;
  return keep ? { age: numberOf(keep.age), count: numberOf(keep.count) } : {};
}

/** Programs pass null, and numbers as text. Undefined also for a negative one. */
function numberOf(given: unknown): number | undefined {
  return given != null && Number(given) >= 0 ? Number(given) : undefined;
}

function durationOf(ms: unknown): number {
  return Math.min(Math.ceil(numberOf(ms) ?? 0), FOR_EVER_MS);
}

export function uniqueKeyOf(queue: string, id: string): string {
  const key = `${queue}:${id}`;
  const hash = key.length > KEY_CHARS_MAX ? hashOf(key) : "";
  // Not `firstChars`: stored keys must stay the same, and the node reads half a character as U+FFFD.
  return key.slice(0, KEY_CHARS_MAX - hash.length).toWellFormed() + hash;
}

/** A rate's span is at least a second. */
export function rateOf(max: number, durationMs: number): { limit: number; per: number } {
  const spans = Math.ceil(1_000 / durationMs);
  return { limit: max * spans, per: durationMs * spans };
}

function retentionOf(remove: JobsOptions["removeOnComplete"]): number | undefined {
  const { age, count } = keepOf(remove);
  if (count === 0) return 0;
  if (age !== undefined) return Math.min(Math.round(age * 1_000), FOR_EVER_MS);
  return count === undefined ? FOR_EVER_MS : undefined;
}

/** The delay of a custom backoff comes with each error. */
export function retryOf(
  { opts, attemptsMade = 0 }: Omit<Origin, "name">,
  delayMsMax: number = FOR_EVER_MS,
): NonNullable<JobFields["retry"]> {
  const left = Math.ceil(opts.attempts || 1) - attemptsMade;
  const attempts = Math.min(Math.max(left, 1), ATTEMPTS_MAX);
  if (attempts === 1) return { attempts };
  const backoff = backoffOf(opts.backoff);
  const own = backoff && !isCustom(backoff) ? backoff : undefined;
  const [type, delay, jitter] = [own?.type ?? "fixed", durationOf(own?.delay), own?.jitter || 0];
  // BullMQ's jitter only shortens a delay; ours spreads it around the middle.
  const middleMs = delay * (type === "fixed" ? 1 : 2 ** attemptsMade) * (1 - jitter / 2);
  return {
    attempts,
    backoff: type as "fixed" | "exponential",
    base: `${Math.min(Math.round(middleMs), delayMsMax)}ms`,
    max: delayMsMax,
    jitter: jitter / (2 - jitter),
  };
}

function uniqueOf(
  queue: string,
  { id, ttl, extend, replace, keepLastIfActive }: DeduplicationOptions,
): Unique {
  const windowMs = keepLastIfActive ? 0 : durationOf(ttl);
  return {
    key: uniqueKeyOf(queue, id),
    onConflict: "keep",
    ...(replace && { ifDelayed: "replace" }),
    ...(keepLastIfActive && { ifRunning: "queue-one" }),
    ...(windowMs > 0 && { window: `${windowMs}ms`, ifFailed: "keep", extend: !!extend }),
  };
}
