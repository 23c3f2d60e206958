/**
 * StepParts: what steps need of their attempt and its node.
 * @module
 */
import type { SubmitCall } from "../../actors/job/submitting/submit_call.ts";
import type { StoredWaits, WaitRequest } from "../../actors/job/attempt/waits.ts";
import type { KeptStep } from "../../actors/job/attempt/attempt.ts";
import type { RetryWithClasses, Unwind } from "../define.ts";
import type { BigIntChoice } from "../../runtime/json/values.ts";
import type { CodeSpans } from "../attempt/spans.ts";
import type { StatusReports } from "../attempt/status.ts";
import type { ReplayGuard } from "../replay/guard.ts";
import type { ReplayMismatchError } from "../replay/mismatches.ts";
import type { Warn } from "../replay/warnings.ts";
import type { DeliveryHost } from "../waits/delivery_queue.ts";
import type { Listeners } from "../waits/watched.ts";
import type { ValueLimit } from "../attempt/json.ts";
import type { BegunSteps } from "./begun.ts";
import type { Emitter } from "./emitter.ts";
import type { RunningParts } from "./running.ts";
import type { StepScope } from "./scope.ts";
import type { StoredBatches } from "./stored_batches.ts";

/** The sleep between two tries of a step. `listeners` are those of the step's promise. */
export interface Backoff {
  readonly name: string;
  readonly turn: number;
  readonly delayMs: number;
  /** The job isn't suspended for it. */
  readonly isInPlace: boolean;
  readonly listeners: Listeners;
}

/** What steps need of the rest of their attempt. */
export interface StepHost
  extends
    DeliveryHost,
    ValueLimit,
    Pick<RunningParts, "graceMs" | "timeoutAtMs" | "nowMs" | "neighbours"> {
  readonly checkpoints: {
    readonly batches: StoredBatches | undefined;
    readonly hasResumed: boolean;
  };
  readonly warn: Warn;
  readonly status: StatusReports;
  readonly guard: ReplayGuard;
  readonly emitter: Emitter;
  readonly begun: BegunSteps;
  /** Starts a timer, and returns the function that cancels it. */
  readonly after: (ms: number, run: () => void) => () => void;
  /** Ends the attempt, so that its job is held. */
  hold(error: ReplayMismatchError): void;
  /** Reports this call of a step or wait, if the job is already suspended. */
  noteLateCall(name: string): void;
  /** Tells whether a backoff is so short that the attempt waits for it in place. */
  isShort(delayMs: number): boolean;
  /** Says so if the attempt would time out before this step does. */
  checkStepTimeout(name: string, ms: number): void;
  /** The step's result is stored. */
  stepCompleted(scope: StepScope): Promise<unknown> | undefined;
  /** Tells whether the attempt was told to stop, or is bound to fail or to be postponed. */
  isEnding(): boolean;
  backOff(backoff: Backoff): Promise<void>;
  /** Resolves when that is durable. */
  keepUndo(undo: WaitRequest & { readonly kind: "undo" }): Promise<void>;
  /** Ends the attempt, and runs the job again at once. */
  restart(): void;
}

export interface StepParts {
  readonly signal: () => AbortSignal;
  /** Stores a result; resolves when that is durable. */
  readonly keep: (...step: KeptStep) => Promise<void>;
  /** Sends the node a call of `ctx.submit`; resolves with the future job's id. */
  readonly submit: (call: SubmitCall) => Promise<string>;
  readonly log: (...parts: readonly unknown[]) => void;
  /** Logs what a step's result has lost, also during a replay. */
  readonly lost: (line: string) => void;
  /** Makes the attempt fail with this error, however its code ends. */
  readonly fail: (error: Error) => void;
  readonly host: StepHost;
  /** Absent: the attempt is not traced. */
  readonly spans?: CodeSpans | undefined;
  readonly bigint?: BigIntChoice;
  readonly unwind?: Unwind | undefined;
  /** The handler's rules. */
  readonly retry?: RetryWithClasses | undefined;
  /** Absent: the job has had no waits and no signals. */
  readonly waits?: StoredWaits | undefined;
  /** See `DeliveryQueue`. */
  readonly nextTurn?: ((run: () => void) => void) | undefined;
}
