/**
 * Attempt: the order with which a handler is called, what it may report, and how it ends. The job, the dispatcher and
 * the code around handlers share these types.
 * @module
 */
import type { JournalLine } from "../../../runtime/store/port.ts";
import { type NamedTexts, QUEUE_DEFAULT } from "../spec.ts";
import type { Submission, SubmissionScope } from "../submitting/submission.ts";
import type { CallPlace, JobRequestCall } from "../submitting/submit_call.ts";
import type { ErrorReport } from "./error.ts";
import type { BegunReport, CallOrder, StepTimes, StepUse } from "./step_starts.ts";
import type {
  StepTry,
  StoredWaits,
  WaitAnswer,
  WaitReport,
  WaitRequest,
  WaitSummary,
} from "./waits.ts";
import type { HandlerRetry } from "../../../handler/define.ts";

/** An attempt of a job: the job refuses reports with a stale `token`. */
export interface AttemptKey {
  readonly jobId: string;
  /** 1 for the first; a lost or interrupted attempt is repeated under the same number. */
  readonly attempt: number;
  readonly token: string;
}

/**
 * A completed step: its name, its result as JSON text, and the number of the name's use within its attempt; absent: the
 * first. `effects`: absent if it had none. `times`: only in a report, from the latest revision on.
 */
export type KeptStep = readonly [
  name: string,
  result: string,
  turn?: number | undefined,
  effects?: StepEffects | undefined,
  times?: StepTimes | undefined,
];

/** Tells whether a step with these effects has a result, and not an error. */
export function hasResult(effects: Pick<StepEffects, "error"> | undefined): boolean {
  return effects?.error === undefined;
}

/** A step whose idempotency key follows from this one, and not from its attempt's. */
export interface StepKey extends StepUse {
  readonly idempotencyKey: string;
}

/** What has changed in a running attempt. Only the latest of each counts. */
export interface AttemptNews {
  /** JSON text of up to `STATUS_CHARS_MAX`. */
  readonly status?: string | undefined;
  /** With each status after its first error of a step or child: the last status before that. Empty: it had come to none. */
  readonly beforeError?: string | undefined;
  /** All its tries that have begun and are not stored, `BEGUN_STEPS_MAX` at most. */
  readonly begun?: readonly BegunReport[] | undefined;
  /** The latest ends of the cooldowns that `ctx.postpone` has asked for, ms. They are for the node, not for the job. */
  readonly cooldowns?: { readonly queue?: number; readonly key?: number } | undefined;
}

/** What a step did through `ctx`: later attempts skip its code, and must still account for this. */
export interface StepEffects extends CallOrder {
  /** Its calls of `ctx.submit`, except those that its completed inner steps have stored. */
  readonly submitted: readonly JobRequestCall[];
  /** The places of all calls that its attempt had made (submit_order.ts); absent: those of `submitted`. */
  readonly submitOrder?: readonly CallPlace[] | undefined;
  /** The steps that were used inside it, at any depth. */
  readonly inner: readonly (readonly [name: string, turn: number])[];
  /** It was used inside another step, which may not be stored yet. */
  readonly nested?: true;
  /** The last status that was set inside it, JSON text. */
  readonly status?: string | undefined;
  /** Its place among the job's steps and outcomes of waits, from 0; absent: the next one. */
  readonly position?: number;
  /** 2 for its second try, and so on; only the last one counts. Absent: the first. */
  readonly try?: number;
  /** It has a result, and has emitted: the number of its last chunk among its attempt's entries (chunks.ts). */
  readonly emitted?: number;
  /** It threw this, and its handler went on: a replay throws it again. */
  readonly error?: ErrorReport;
  /** That error allows a retry. */
  readonly retryable?: true;
  /** Its next try follows after this delay, ms. */
  readonly backoffMs?: number;
  /** From the node: it has to run again, because its error failed an attempt, or it was undone. */
  readonly again?: true;
}

/** What the next attempt does again: stored steps, and the sleeps with these ids. */
export type Rerun = readonly (StepTry | string)[];

/** Attempts that have ended alike in the same steps (../setbacks.ts). */
export interface Setback {
  readonly kind: "failure" | "loss" | "postponement";
  /** The ids of those that have yet to succeed. */
  readonly steps: readonly string[];
  readonly times: number;
}

/** A signal that a wait has taken from the mailbox; `body` is JSON text. */
export interface TakenSignal {
  readonly name: string;
  readonly body: string;
  /** As in the wait's outcome. */
  readonly signalKey?: string | undefined;
  readonly byKey?: true | undefined;
}

/** Everything that an attempt needs to run. */
export interface AttemptOrder {
  readonly key: AttemptKey;
  /** The handler's name. */
  readonly name: string;
  /** JSON text; absent payloads are `null`. */
  readonly payload: string;
  /** The payload is a list of items. Otherwise a handler that collects gets it as the one item of a list. */
  readonly isList?: true | undefined;
  /** The job's own time-out, ms; null: the handler's, if it has one. */
  readonly timeoutMs: number | null;
  /** Likewise. */
  readonly idleTimeoutMs?: number | undefined;
  /** The attempt is stopped after this time, because of its job's `sla.cancelAfter` (ms, wall clock). */
  readonly cancelAtMs?: number | undefined;
  /** The handler must not be called before this time (ms, wall clock). */
  readonly notBeforeMs: number;
  /** From when its start counts as late (ms, wall clock); absent: from `notBeforeMs`. */
  readonly lateFromMs?: number | undefined;
  /** The requested due time, without a schedule's jitter (ms, wall clock): `ctx.scheduledFor`. */
  readonly scheduledForMs: number;
  /** The number of the job's last attempt under its present rules. */
  readonly maxAttempts?: number | undefined;
  /** The attempts that no longer count. Absent: its handler's rules won't replace the present ones. */
  readonly spentBefore?: number | undefined;
  /** From the job, for the dispatcher. */
  readonly setbacks?: readonly Setback[];
  /** The job has stored retry rules of its handler, which it loses if a deploy has removed them. */
  readonly hasHandlerRules?: true;
  /** Grows with every attempt of the job: for targets that refuse late writers. */
  readonly fence: number;
  /** The value of the last checkpoint, JSON text. */
  readonly checkpoint: string;
  /** The job keeps that checkpoint for good: its attempts replay the later ones. */
  readonly checkpointFinal?: true | undefined;
  readonly checkpointNote?: string | undefined;
  /** From the dispatcher: the revision of the worker protocol. */
  readonly revision?: number | undefined;
  /** From the dispatcher: the limit of results and payloads (../value_limit.ts). */
  readonly valueBytesMax?: number | undefined;
  /** The steps that earlier attempts completed; of two for the same use the later one counts. */
  readonly steps: Iterable<KeptStep>;
  /** The steps of which an earlier attempt has last reported a try that it hadn't stored. Some may be stored since. */
  readonly begun?: readonly StepUse[] | undefined;
  readonly stepKeys?: readonly StepKey[] | undefined;
  /** In place of `idempotencyKey`, for the steps that are not listed there. */
  readonly otherStepsKey?: string | undefined;
  /** From the job: a rerun has cleared its status, or an attempt that broke off has left it. `retry`: it was never rerun. */
  readonly staleStatus?: "rerun" | "retry";
  /** From the dispatcher: so the replay sets the status again when it has caught up. */
  readonly restoresStatus?: true | undefined;
  /** From the job: what such a replay sets if it comes to no status, JSON text. Absent: the status stays. */
  readonly initialStatus?: string | undefined;
  /** From the job; absent: it has had no waits and no signals. */
  readonly waitSummary?: WaitSummary;
  /** What the dispatcher makes of that and of the job's journal. */
  readonly waits?: StoredWaits | undefined;
  /** From the dispatcher: the size of that journal, characters; absent: it was not read. */
  readonly historyChars?: number;
  /** From the dispatcher, for a worker: that journal, if it is short. */
  readonly journal?: readonly JournalLine[] | undefined;
  /** The job's input is large, and is left out because its worker has it. */
  readonly hadLargeInput?: boolean;
  /** True: an at-most-once attempt shares its sandbox with no other, and its process with no other kind of attempt. */
  readonly exclusive: boolean;
  /** If no sandbox has begun it before this time (ms, wall clock), its job must learn that; absent: no such deadline. */
  readonly beginByMs?: number;
  /** The results of the job's parents: JSON text `{[key]: {state, result?, error?}}`; absent: it has none. */
  readonly parents?: string;
  /** The number of the job's run from scratch: each run has its own steps; absent: the first. */
  readonly run?: number;
  /** Absent: it follows from the job's id and `run`. */
  readonly idempotencyKey?: string;
  /** Absent: it is not traced. */
  readonly trace?: AttemptTrace;
  readonly traceContext?: NamedTexts;
  readonly metadata?: NamedTexts;
  /** Absent: the job has none. */
  readonly tags?: readonly string[];
  /** When the job was created (ms, wall clock). */
  readonly createdAtMs?: number;
  /** Absent: the job has none. */
  readonly concurrencyKey?: string;
  /** Absent: it can submit no jobs. */
  readonly submitter?: SubmissionScope;
}

/** No job's id contains a `#`, so the key of another run differs from that of the first, and from all other jobs' keys. */
export function idempotencyKeyOf(
  { key, run, idempotencyKey }: Pick<AttemptOrder, "key" | "run" | "idempotencyKey">,
): string {
  return idempotencyKey ?? (run === undefined ? key.jobId : `${key.jobId}#${run}`);
}

/** What `ctx` shows of the job itself. */
export interface JobFacts {
  readonly queue: string;
  readonly tags?: readonly string[] | undefined;
  readonly metadata?: NamedTexts | undefined;
  readonly createdAtMs?: number | undefined;
}

/** A node's order has its queue in `submitter`, and a worker's in `trace`. */
export function jobFactsOf(
  { submitter, trace, tags, metadata, createdAtMs }: AttemptOrder,
): JobFacts {
  return { queue: (submitter ?? trace)?.queue ?? QUEUE_DEFAULT, tags, metadata, createdAtMs };
}

/** The trace context of an attempt. */
export interface AttemptTrace {
  /** W3C traceparent of its parent span. */
  readonly parent: string;
  /** The job's queue, which is part of spans' names. */
  readonly queue: string;
}

/** How an attempt ended. `runMs`: how long its handler ran, as measured beside it; absent: unknown. */
export type AttemptOutcome =
  /**
   * The handler returned; `result` is JSON text (`null` when it returned nothing). `submissions`: jobs to create with
   * it. `continues`: the job goes on with a fresh history, and `result` is its new payload.
   */
  | {
    readonly kind: "ok";
    readonly runMs?: number | undefined;
    readonly result: string;
    readonly continues?: { readonly unread: readonly TakenSignal[] };
    /** If it doesn't continue: the signals by its key that waits have taken, but that the handler never got. */
    readonly unread?: readonly TakenSignal[] | undefined;
    readonly submissions?: readonly Submission[];
  }
  /**
   * The handler threw, or broke a rule of its sandbox. `retryAfterMs` replaces the backoff; with `retryNoSooner` it is
   * only a minimum, requested by a receiver; `retry` are the handler's rules, for a job without its own.
   */
  | {
    readonly kind: "error";
    readonly runMs?: number | undefined;
    readonly error: ErrorReport;
    readonly retryable: boolean;
    readonly retryAfterMs?: number;
    readonly retryNoSooner?: true;
    readonly rerun?: Rerun;
    /** With `rerun`: a library of 0.10.0 asks for that. */
    readonly hasOldLibrary?: true;
    readonly retry?: HandlerRetry;
  }
  /** It exceeded its time-out; `retry` as above. */
  | { readonly kind: "timeout"; readonly error: ErrorReport; readonly retry?: HandlerRetry }
  /** It was cancelled on request. */
  | { readonly kind: "cancelled" }
  /**
   * Its worker or host died, for reasons that are not known to be its own. `shared`: other attempts in it may be the
   * cause, so the loss does not count against its job.
   */
  | {
    readonly kind: "lost";
    readonly error: ErrorReport;
    readonly shared?: true;
    /** Present: a remote worker has fallen silent, which makes the job a suspect (actors/job/suspicion.ts). */
    readonly ran?: RunTime;
  }
  /**
   * It was stopped by a drain, or ended with a sandbox that a neighbour blocked. `begun: false` when its handler was
   * certainly never called: only then may an at-most-once job run again. `postponedToMs`: it ended by itself, and its
   * job should run again at that time (ms, wall clock). `noWorker`: its job should wait until there is a sandbox for it.
   * `waits`: it ended by itself, because its handler can only wait.
   */
  | {
    readonly kind: "interrupted";
    readonly error: ErrorReport;
    readonly begun?: false;
    readonly noWorker?: true;
    /** With `begun: false`: more jobs were started than their runner could take, so it doesn't count as a return. */
    readonly isSurplus?: true;
    readonly postponedToMs?: number;
    /** With `postponedToMs`: the jobs that should wait as long. */
    readonly pause?: "queue" | "key";
    /** With `postponedToMs`: as for an error. */
    readonly rerun?: Rerun;
    /** With `rerun`: a library of 0.10.0 asks for that. */
    readonly hasOldLibrary?: true;
    readonly waits?: WaitReport;
    /** With `waits`, from the dispatcher: how many steps the job has stored. */
    readonly storedSteps?: number;
  }
  /** No handler of that name is loaded: it never ran. */
  | { readonly kind: "unknown-handler" };

/** The reports of a running attempt. Durable ones resolve when they are committed, and reject when they can't be. */
export interface AttemptReports {
  /** Percent, 0 to 100. Only the latest counts; it may be dropped under load. */
  progress(key: AttemptKey, percent: number): void;
  /** Stored soon, and at the latest with the attempt's end. */
  news(key: AttemptKey, news: AttemptNews): void;
  /** Lines for the job's log, at most `LOG_LINE_CHARS_MAX` each. */
  log(key: AttemptKey, lines: readonly string[]): void;
  /** A step was completed. Resolves with the number by which that raises the job's `maxAttempts`, if it does. */
  step(key: AttemptKey, ...step: KeptStep): Promise<number | void>;
  /** Stores `value` (JSON text) for later attempts. */
  checkpoint(key: AttemptKey, value: string, marks?: CheckpointMarks): Promise<void>;
  /** Answers a request about the attempt's waits; rejects when the attempt is over. */
  wait(key: AttemptKey, request: WaitRequest): Promise<WaitAnswer>;
  /** The attempt ended (executor.E1). */
  ended(key: AttemptKey, outcome: AttemptOutcome): void;
}

/** What decides which sandboxes a job can use. Jobs with the same need wait together. */
export type SandboxNeed = Pick<AttemptOrder, "name" | "exclusive">;

/** A due job whose start is about to be stored. */
export interface StartingJob extends SandboxNeed {
  readonly jobId: string;
}

/** What is stored with a checkpoint. */
export interface CheckpointMarks {
  /** No other one is stored after it. */
  readonly final?: true | undefined;
  /** The library's own JSON text, which later attempts get with this checkpoint. */
  readonly note?: string | undefined;
}

/** Longest note of a checkpoint, which may quote another checkpoint. */
export const CHECKPOINT_NOTE_CHARS_MAX = 160 * 1024;
/** Longest checkpoint, characters of JSON text. */
export const CHECKPOINT_CHARS_MAX = 64 * 1024;
/** Longest status, characters of JSON text: every event of its job has it. */
export const STATUS_CHARS_MAX = 1_024;
/** Longest log line; the rest is cut. */
export const LOG_LINE_CHARS_MAX = 4_096;
/** How long a lost attempt has run: until its worker's last heartbeat, or until the next was due. */
export interface RunTime {
  readonly leastMs: number;
  readonly mostMs: number;
}

/** Why the code of an attempt is ordered to stop. Its timeout needs no order. */
export type OrderedStopReason = "cancelled" | "deadline" | "drain";
