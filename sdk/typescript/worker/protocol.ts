/**
 * The messages of `POST /work`, as spec/worker-protocol.md describes them.
 * @module
 */
import type { DefaultOptions } from "../../../handler/description.ts";
import type { ErrorReport } from "../../../actors/job/attempt/error.ts";
import type {
  KeptPart,
  StoredWaits,
  WaitAnswer,
  WaitReport,
  WaitRequest,
} from "../../../actors/job/attempt/waits.ts";
import type { BegunReport, StepTimes, StepUse } from "../../../actors/job/attempt/step_starts.ts";
import type { HandlerRetry } from "../../../handler/define.ts";
import type {
  CheckpointMarks,
  Rerun,
  StepEffects,
  StepKey,
  TakenSignal,
} from "../../../actors/job/attempt/attempt.ts";

/** Tokens in one heartbeat. */
export const HELD_MAX = 10_000;
export const TOKEN_CHARS_MAX = 500;
/** Attempts in the answer to one poll. */
export const POLL_ATTEMPTS_MAX = 256;

export interface DeclaredHandler extends DefaultOptions {
  readonly name: string;
  readonly queue: string | undefined;
  readonly schedule: object | undefined;
  readonly retry: HandlerRetry | undefined;
  readonly timeout: number | undefined;
  readonly idleTimeout: number | undefined;
  readonly grace: number | undefined;
}

/** A call of `ctx.submit`. */
export interface Call {
  readonly request: string;
  readonly payload: string;
  readonly step?: readonly [name: string, turn: number, call: number];
  readonly number?: number;
  readonly restored?: true;
}

export interface Step extends Omit<StepEffects, "submitted" | "inner">, Partial<StepTimes> {
  readonly name: string;
  readonly turn: number;
  readonly result: string;
  readonly submitted?: readonly Call[] | undefined;
  readonly inner?: StepEffects["inner"] | undefined;
}

export interface Attempt {
  readonly token: string;
  readonly jobId: string;
  readonly name: string;
  readonly queue: string;
  readonly payload: string;
  readonly isList?: true;
  readonly attempt: number;
  readonly maxAttempts?: number;
  readonly idempotencyKey: string;
  readonly fence: number;
  readonly scheduledForMs: number;
  readonly timeoutMs?: number;
  /** Only the job's own. */
  readonly idleTimeoutMs?: number;
  readonly cancelInMs?: number;
  readonly checkpoint?: string;
  readonly checkpointFinal?: true;
  readonly checkpointNote?: string;
  readonly revision?: number;
  readonly valueBytesMax?: number;
  readonly steps?: readonly Step[];
  readonly begun?: readonly StepUse[];
  readonly stepKeys?: readonly StepKey[];
  readonly otherStepsKey?: string;
  readonly takesSubmitOrder?: true;
  readonly restoresStatus?: true | undefined;
  readonly initialStatus?: string | undefined;
  readonly concurrencyKey?: string;
  readonly tags?: readonly string[];
  readonly metadata?: Readonly<Record<string, string>>;
  readonly createdAtMs?: number;
  readonly waits?: StoredWaits;
  readonly keepAs?: string;
  readonly kept?: KeptPart;
  readonly parents?: string;
  readonly traceparent?: string;
}

/** The last report of an attempt. */
export type End =
  | {
    readonly kind: "completed";
    readonly runMs?: number | undefined;
    readonly result: string;
    readonly submitted?: readonly Call[] | undefined;
    readonly unread?: readonly TakenSignal[] | undefined;
  }
  | {
    readonly kind: "continued";
    readonly payload: string;
    readonly submitted?: readonly Call[] | undefined;
    readonly unread: readonly TakenSignal[];
  }
  | {
    readonly kind: "failed";
    readonly runMs?: number | undefined;
    readonly error: ErrorReport;
    readonly retryable: boolean;
    readonly retryAfterMs?: number | undefined;
    readonly rerun?: Rerun | undefined;
  }
  | { readonly kind: "waiting" } & WaitReport
  | {
    readonly kind: "postponed";
    readonly untilMs?: number;
    readonly delayMs?: number;
    readonly pause?: "queue" | "key" | undefined;
    readonly rerun?: Rerun | undefined;
  }
  | { readonly kind: "interrupted"; readonly begun?: false }
  | { readonly kind: "timeout" | "cancelled" };

/** A report without its `token` and `seq`. */
export type Report =
  | End
  | WaitRequest
  | { readonly kind: "progress"; readonly percent: number }
  | { readonly kind: "status"; readonly value: string; readonly beforeError?: string | undefined }
  | { readonly kind: "begun"; readonly steps: readonly BegunReport[] }
  | { readonly kind: "cooldown" } & Omit<Extract<End, { kind: "postponed" }>, "kind" | "rerun">
  | { readonly kind: "log"; readonly lines: readonly string[] }
  | { readonly kind: "checkpoint"; readonly value: string } & CheckpointMarks
  | { readonly kind: "step" } & Step
  | { readonly kind: "submit"; readonly call: Call };

export interface Verdict extends Omit<WaitAnswer, "refusal"> {
  readonly verdict: "ok" | "retry" | "stale" | "refused";
  readonly message?: string;
  /** The id of a submitted job. */
  readonly id?: string;
  readonly retryable?: boolean;
  /** The stored step has raised the attempt's `maxAttempts` by so many. */
  readonly recoveredAttempts?: number;
  /** What an end has made of its job. */
  readonly state?: "completed" | "retrying" | "failed" | "cancelled" | "scheduled" | "pending";
  /** The job waits for a person instead of failing. */
  readonly held?: boolean;
  /** A failure that the node has recorded in place of the reported end. */
  readonly error?: ErrorReport;
}

export interface StopOrder {
  readonly token: string;
  readonly reason: "cancelled" | "timeout" | "stale";
  readonly deadline?: true;
}

export interface Answer {
  readonly attempts: readonly Attempt[];
  readonly verdicts: readonly Verdict[];
  readonly stop: readonly StopOrder[];
  readonly heartbeatMs: number;
  readonly pollWaitMs?: number;
  /** The node's process. Only for polls and reports in a cluster. */
  readonly instance?: string;
  readonly waitedMs: number;
  /** The digest to send in place of the declaration; absent: send all of it. */
  readonly declaration?: string;
}
