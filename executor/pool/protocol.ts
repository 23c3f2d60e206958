/**
 * Protocol: the messages between the node and its executor-hosts, and between a host and its sandboxes.
 *
 * Intuition: node and host exchange JSON in batched frames; host and sandbox exchange structured clones, many commands
 * per message. A `ticket` names an attempt between node and host; a slot and its sequence number name it between host
 * and sandbox. Data from a sandbox is untrusted: {@link isAttemptReport}.
 *
 * Not here: framing (frames.ts), delivery (channel.ts, host/sandbox_link.ts).
 * @module
 */
import { type TimeLimits } from "../../actors/job/attempt/time_limits.ts";
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { WAITING } from "../../actors/job/attempt/suspension.ts";
import type { StopReason } from "../../handler/attempt/outcomes.ts";
import type { LateCall } from "../../handler/waits/late_calls.ts";
import { DURATION_MS_MAX } from "../../runtime/duration.ts";
import { INSTANT_MS_END } from "../../runtime/instant.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import {
  SIGNAL_NAME,
  type StoredWaits,
  WAIT_ID_CHARS_MAX,
  WAIT_NAME_CHARS_MAX,
  type WaitAnswer,
  type WaitRequest,
} from "../../actors/job/attempt/waits.ts";
import { isJson, isWaitReport, isWaitRequest } from "./wait_reports.ts";
import type { HandlerCode } from "../catalog/handler_code.ts";
import type { RawHandler } from "../catalog/catalog.ts";
import type { HookName } from "../file_hooks.ts";
import type { PermissionSet } from "../catalog/permissions.ts";
import { isErrorReport } from "../../handler/attempt/error_report.ts";
import { isPauseScope, POSTPONED_NAME } from "../../actors/job/attempt/postponement.ts";
import { SUBMITTED_ACTORS_MAX } from "../../actors/job/submitting/submission.ts";
import {
  SUBMIT_REQUEST_CHARS_MAX,
  type SubmitCall,
} from "../../actors/job/submitting/submit_call.ts";
import {
  type AttemptNews,
  type AttemptOrder,
  type AttemptOutcome,
  CHECKPOINT_CHARS_MAX,
  CHECKPOINT_NOTE_CHARS_MAX,
  type JobFacts,
  type KeptStep,
  type OrderedStopReason,
  STATUS_CHARS_MAX,
  type StepEffects,
} from "../../actors/job/attempt/attempt.ts";
import { BEGUN_STEPS_MAX, type StepTimes } from "../../actors/job/attempt/step_starts.ts";
import { isValueText, SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";

/** A host's exit code when memory outside of V8's bound ran out; V8's own abort is a signal. */
export const EXIT_MEMORY = 86;

/** An attempt in the form for hosts. */
export interface WireOrder extends TimeLimits {
  readonly ticket: number;
  readonly jobId: string;
  readonly attempt: number;
  readonly maxAttempts?: number | undefined;
  /** The handler's name. */
  readonly name: string;
  /** The profile whose sandboxes may run it. */
  readonly profile: string;
  readonly payload: string;
  /** From its signal until its end, whatever it does. */
  readonly graceMs: number;
  readonly scheduledForMs: number;
  readonly fence: number;
  readonly checkpoint: string;
  readonly checkpointFinal?: AttemptOrder["checkpointFinal"];
  readonly checkpointNote?: AttemptOrder["checkpointNote"];
  readonly valueBytesMax?: AttemptOrder["valueBytesMax"];
  readonly steps: readonly KeptStep[];
  readonly waits?: StoredWaits | undefined;
  /** The size of these two and of a large payload, characters; absent: it is small. */
  readonly historyChars?: number | undefined;
  readonly begun?: AttemptOrder["begun"];
  readonly stepKeys?: AttemptOrder["stepKeys"];
  readonly otherStepsKey?: string | undefined;
  readonly restoresStatus?: true | undefined;
  readonly initialStatus?: string | undefined;
  readonly concurrencyKey?: string | undefined;
  readonly job?: JobFacts;
  /** It needs a sandbox of its own. */
  readonly exclusive: boolean;
  readonly isAtMostOnce?: true;
  /** It must not begin from then on (ms, wall clock). */
  readonly beginByMs?: number | undefined;
  readonly parents?: string | undefined;
  /** Absent: the job's id. */
  readonly idempotencyKey?: string | undefined;
  /** W3C traceparent of the attempt's span; absent: it is not traced. */
  readonly traceparent?: string | undefined;
}

/** Handlers that may share sandboxes, and the permissions of those sandboxes. */
export interface Profile {
  readonly id: string;
  readonly permissions: PermissionSet;
  readonly modules: readonly { readonly name: string; readonly url: string }[];
  /** The code of all of them. */
  readonly code: HandlerCode;
  /** Set if it has just one handler of that profile: it has sandboxes only on demand, and is replaced together with it. */
  readonly partOf?: string;
  /** Each of its attempts has a sandbox to itself; absent: no. */
  readonly exclusive?: boolean;
}

/**
 * What an attempt is suspected of: blocking its sandbox, using up the host's memory, memory growth that led to its
 * eviction, or ending its sandbox.
 */
export type Suspicion = "stall" | "memory" | "eviction" | "crash";

/** Node → host. */
export type HostCommand =
  | { readonly kind: "load"; readonly profiles: readonly Profile[] }
  /** No more attempts come for these profiles: each ends with its last one. */
  | { readonly kind: "unload"; readonly profiles: readonly string[] }
  /** Jobs wait until so many sandboxes of the profile are up; 0: none does any more. */
  | { readonly kind: "want"; readonly profile: string; readonly count: number }
  /** Jobs of the profile are due in a few seconds: it needs its sandboxes, with `several` the spare ones too. */
  | { readonly kind: "expect"; readonly profile: string; readonly several: boolean }
  | { readonly kind: "run"; readonly order: WireOrder }
  | {
    readonly kind: "abort";
    readonly ticket: number;
    readonly reason: OrderedStopReason;
  }
  /** The result of a durable report; `problem`: it was not stored. `id`: of the submitted job. */
  | {
    readonly kind: "answer";
    readonly ticket: number;
    readonly request: number;
    readonly problem: string | null;
    readonly id?: string;
    readonly recoveredAttempts?: number;
    readonly waits?: WaitAnswer;
  }
  /**
   * Describe these files; each is reported before it is imported. `alone`: with the long time-outs. `cap`: the maximum
   * permissions of any file.
   */
  | {
    readonly kind: "describe";
    readonly urls: readonly string[];
    readonly alone: boolean;
    readonly cap: PermissionSet | null;
    /** Their modules, as far as they were compiled beforehand. */
    readonly code: HandlerCode;
  }
  | { readonly kind: "ping" }
  /** Exit after the sandboxes' `onStop`. Deno exports the remaining spans when it exits, but not when it is killed. */
  | { readonly kind: "exit" };

/** Host → node. */
export type HostEvent =
  | { readonly kind: "said"; readonly ticket: number; readonly report: AttemptReport }
  /** The attempt has ended, and its code runs on beside others until it is `gone`. */
  | { readonly kind: "abandoned"; readonly ticket: number; readonly outcome: AttemptOutcome }
  | { readonly kind: "gone"; readonly tickets: readonly number[] }
  /** A blocked sandbox was terminated: its thread may run for as long as the process does. */
  | { readonly kind: "stuck" }
  /** The first sandboxes of every profile that was loaded are up. */
  | { readonly kind: "warm" }
  /** So many sandboxes of the profile are up; `failing`: several starts in a row have failed. */
  | {
    readonly kind: "sandboxes";
    readonly profile: string;
    readonly ready: number;
    readonly failing: boolean;
  }
  /** These attempts in the host are the likely cause of its coming end; `eviction`: of one that has happened. */
  | {
    readonly kind: "suspects";
    readonly tickets: readonly number[];
    readonly why: Suspicion;
  }
  /** The file is about to be read; ms, wall clock. */
  | { readonly kind: "describing"; readonly url: string; readonly atMs: number }
  | { readonly kind: "described"; readonly url: string; readonly result: DescribeResult }
  | { readonly kind: "describe-ended" }
  /** A sandbox has an `onStop`, so the host must be given time to end. */
  | { readonly kind: "has-stop-hook" }
  | HookFailure
  | LateCallEvent
  | { readonly kind: "pong" };

export type LateCallEvent = LateCall & { readonly kind: "late-call" };

/** What a message is about, for its order in the channel: one attempt, the pings, or possibly anything. */
export function subjectOf(message: HostCommand | HostEvent): number | "ping" | undefined {
  if (message.kind === "run") return message.order.ticket;
  if (message.kind === "ping" || message.kind === "pong") return "ping";
  return "ticket" in message ? message.ticket : undefined;
}

/** A hook of the handler file at `url` has thrown, or has not ended in time. */
export interface HookFailure {
  readonly kind: "hook-failed";
  readonly url: string;
  readonly hook: HookName;
  readonly error: ErrorReport;
}

/** The result of importing a file in the sandbox. */
export type DescribeResult =
  | { readonly kind: "described"; readonly raw: readonly RawHandler[]; readonly code: HandlerCode }
  /** `code`: the part that had been read by then. */
  | { readonly kind: "failed"; readonly error: ErrorReport; readonly code: HandlerCode }
  /** It took too long to load its imports or to run its top level. */
  | { readonly kind: "late"; readonly what: "fetch" | "top-level"; readonly afterMs: number };

/** An attempt's report. */
export type AttemptReport =
  | { readonly kind: "ended"; readonly outcome: AttemptOutcome }
  | { readonly kind: "progress"; readonly percent: number }
  | { readonly kind: "news"; readonly news: AttemptNews }
  | { readonly kind: "log"; readonly lines: readonly string[] }
  | {
    readonly kind: "step";
    readonly request: number;
    readonly name: string;
    readonly result: string;
    readonly turn?: number;
    readonly effects?: StepEffects;
    readonly times?: StepTimes;
  }
  | {
    readonly kind: "checkpoint";
    readonly request: number;
    readonly value: string;
    readonly final?: true | undefined;
    readonly note?: string | undefined;
  }
  | { readonly kind: "wait"; readonly request: number; readonly asked: WaitRequest }
  | { readonly kind: "submit"; readonly request: number; readonly call: SubmitCall };

/** Host → sandbox. */
export type SandboxCommand =
  | {
    readonly kind: "start";
    readonly slot: number;
    readonly sequence: number;
    readonly order: WireOrder;
  }
  | {
    readonly kind: "abort";
    readonly slot: number;
    readonly sequence: number;
    readonly reason: StopReason;
  }
  /** The attempt has ended: its further reports are refused, except the end of its code. */
  | { readonly kind: "abandon"; readonly slot: number; readonly sequence: number }
  | {
    readonly kind: "answer";
    readonly slot: number;
    readonly sequence: number;
    readonly request: number;
    readonly problem: string | null;
    readonly id?: string;
    readonly recoveredAttempts?: number;
    readonly waits?: WaitAnswer;
  };

/** Sandbox → host: slot, sequence number, report. */
export type SandboxEvent = readonly [slot: number, sequence: number, report: SandboxReport];

/** `silent-fetch` is only for the host: the attempt was asked to stop after a `fetch` had waited long. */
export type SandboxReport = AttemptReport | { readonly kind: "silent-fetch" };

/** A host's message to a sandbox. */
export interface ToSandbox {
  readonly commands: readonly SandboxCommand[];
  /** The sandbox may send so many more batches of events. */
  readonly credit: number;
}

/** Longest text in a report that is not a result: names, messages. */
const TEXT_CHARS_MAX = 16_384;
/** Lines in one report; more go in several. */
export const LOG_LINES_PER_REPORT_MAX = 1_000;

/** Tells whether what a sandbox sent is a bounded {@link SandboxReport}. */
export function isAttemptReport(value: unknown): value is SandboxReport {
  if (!isRecord(value)) return false;
  switch (value.kind) {
    case "silent-fetch":
      return true;
    case "ended":
      return isOutcome(value.outcome);
    case "progress":
      return typeof value.percent === "number" && value.percent >= 0 && value.percent <= 100;
    case "news":
      return isNews(value.news);
    case "log":
      return Array.isArray(value.lines) && value.lines.length <= LOG_LINES_PER_REPORT_MAX &&
        value.lines.every((line) => isText(line, TEXT_CHARS_MAX));
    case "step":
      return Number.isInteger(value.request) && isText(value.name, TEXT_CHARS_MAX) &&
        isValueText(value.result) &&
        (value.turn === undefined || Number.isInteger(value.turn)) &&
        (value.effects === undefined || isStepEffects(value.effects)) &&
        (value.times === undefined || isStepTimes(value.times));
    case "checkpoint":
      return Number.isInteger(value.request) && isText(value.value, CHECKPOINT_CHARS_MAX) &&
        isFlag(value.final) &&
        (value.note === undefined || isText(value.note, CHECKPOINT_NOTE_CHARS_MAX));
    case "wait":
      return Number.isInteger(value.request) && isWaitRequest(value.asked);
    case "submit":
      return Number.isInteger(value.request) && isSubmitCall(value.call);
    default:
      return false;
  }
}

function isNews(value: unknown): value is AttemptNews {
  if (!isRecord(value)) return false;
  const { status = "null", beforeError = "", begun = [], cooldowns = {} } = value;
  return isStatus(status) && (beforeError === "" || isStatus(beforeError)) &&
    isRecord(cooldowns) &&
    Object.entries(cooldowns).every(([scope, atMs]) => isPauseScope(scope) && isMoment(atMs)) &&
    Array.isArray(begun) &&
    begun.length <= BEGUN_STEPS_MAX && Array.from(begun).every(isBegunStep);
}

function isStatus(value: unknown): boolean {
  return isText(value, STATUS_CHARS_MAX) && isJson(value as string);
}

function isBegunStep(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { name, turn, try: tries = 1, runMs, agoMs, error, after, outer, afterError, ...others } =
    value;
  return Object.keys(others).length === 0 && isText(name, WAIT_NAME_CHARS_MAX) && isCount(turn) &&
    isCount(tries) && isCallOrder({ after, outer, afterError }) && isStepTimes({ runMs, agoMs }) &&
    (error === undefined || isErrorReport(error));
}

function isCallOrder(
  { after = "", outer, afterError }: Readonly<Record<string, unknown>>,
): boolean {
  return isText(after, WAIT_ID_CHARS_MAX) && isFlag(afterError) &&
    (outer === undefined ||
      isStepUse(outer, 2) && isText((outer as unknown[])[0], WAIT_NAME_CHARS_MAX));
}

function isStepTimes(value: unknown): boolean {
  return isRecord(value) && isCount(value.runMs) &&
    (value.agoMs === undefined || isCount(value.agoMs));
}

/** A status becomes part of its job's events as it is. */
function isSubmitCall(value: unknown): value is SubmitCall {
  if (!isRecord(value)) return false;
  if (value.kind === "unfit") return isText(value.problem, TEXT_CHARS_MAX);
  return value.kind === "submit" && isText(value.request, SUBMIT_REQUEST_CHARS_MAX) &&
    isValueText(value.payload) &&
    (value.number === undefined || isCount(value.number)) &&
    (value.step === undefined || isStepUse(value.step, 3));
}

function isStepEffects(value: unknown): value is StepEffects {
  if (!isRecord(value)) return false;
  const { submitted, submitOrder = [], inner, position, error, backoffMs } = value;
  return [position, value.try, backoffMs, value.emitted].every((number) =>
    number === undefined || isCount(number)
  ) &&
    isCallOrder(value) && (value.status === undefined || isStatus(value.status)) &&
    isFlag(value.retryable) && isFlag(value.nested) && value.again === undefined &&
    (error === undefined || isErrorReport(error)) && Array.isArray(submitted) &&
    submitted.length <= SUBMITTED_ACTORS_MAX &&
    submitted.every((call) => isSubmitCall(call) && call.kind === "submit") &&
    Array.isArray(submitOrder) &&
    submitOrder.every((place) => isCount(place) || isStepUse(place, 3)) &&
    Array.isArray(inner) && inner.length <= JOURNAL_LINES_MAX &&
    inner.every((use) => isStepUse(use, 2));
}

/** Tells whether `value` is a step's name followed by numbers, `length` items in all. */
function isStepUse(value: unknown, length: number): boolean {
  return Array.isArray(value) && value.length === length && isText(value[0], TEXT_CHARS_MAX) &&
    value.slice(1).every(Number.isInteger);
}

/** Sandboxes only report success, error, postponement and suspension; the host decides all other outcomes. */
function isOutcome(value: unknown): value is AttemptOutcome {
  if (!isRecord(value) || !isCount(value.runMs ?? 0)) return false;
  if (value.kind === "ok") {
    return isValueText(value.result) && value.submissions === undefined &&
      (value.unread === undefined || isHistoryList(value.unread, isTakenSignal)) &&
      (value.continues === undefined ||
        isRecord(value.continues) && isHistoryList(value.continues.unread, isTakenSignal));
  }
  if (
    !isHistoryList(
      value.rerun ?? [],
      (use) => isStepUse(use, 3) || isText(use, WAIT_NAME_CHARS_MAX),
    )
  ) return false;
  if (value.kind === "interrupted") {
    return value.begun === undefined && value.noWorker === undefined &&
      isRecord(value.error) && (value.pause === undefined || isPauseScope(value.pause)) &&
      (value.waits === undefined
        ? isMoment(value.postponedToMs) && value.error.name === POSTPONED_NAME
        : isWaitReport(value.waits) && value.error.name === WAITING.name) &&
      isText(value.error.message, TEXT_CHARS_MAX) && value.error.stack === undefined;
  }
  return value.kind === "error" && isErrorReport(value.error) &&
    typeof value.retryable === "boolean" &&
    (value.retryAfterMs === undefined || typeof value.retryAfterMs === "number") &&
    isFlag(value.retryNoSooner);
}

function isTakenSignal(value: unknown): boolean {
  return isRecord(value) && typeof value.name === "string" && SIGNAL_NAME.test(value.name) &&
    isText(value.body, SMALL_VALUE_BYTES_MAX) &&
    (value.byKey === undefined || value.byKey === true) &&
    (value.signalKey === undefined ||
      typeof value.signalKey === "string" && value.signalKey.length <= WAIT_NAME_CHARS_MAX);
}

/** Tells whether `value` is a list with at most one item for each step or wait of a job. */
function isHistoryList(value: unknown, fits: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.length <= JOURNAL_LINES_MAX && Array.from(value).every(fits);
}

function isCount(value: unknown): boolean {
  return Number.isInteger(value) && Number(value) >= 0 && Number(value) <= DURATION_MS_MAX;
}

function isFlag(value: unknown): boolean {
  return value === undefined || value === true;
}

function isMoment(value: unknown): boolean {
  return Number.isInteger(value) && Number(value) >= 0 && Number(value) < INSTANT_MS_END;
}

function isText(value: unknown, charsMax: number): boolean {
  return typeof value === "string" && value.length <= charsMax;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
