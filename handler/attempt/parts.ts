/**
 * What the `ctx` of an attempt is made of.
 * @module
 */
import type {
  AttemptNews,
  AttemptOutcome,
  CheckpointMarks,
  JobFacts,
  KeptStep,
  StepKey,
} from "../../actors/job/attempt/attempt.ts";
import type { StepUse } from "../../actors/job/attempt/step_starts.ts";
import type { StoredWaits, WaitAnswer, WaitRequest } from "../../actors/job/attempt/waits.ts";
import type { SubmitCall } from "../../actors/job/submitting/submit_call.ts";
import type { RetryWithClasses, Unwind } from "../define.ts";
import type { Neighbours } from "../replay/patience.ts";
import type { LateCalls } from "../waits/late_calls.ts";
import type { BigIntChoice } from "../../runtime/json/values.ts";
import type { CodeSpans } from "./spans.ts";

/** The part of an attempt's order that its `ctx` shows. */
export interface AttemptFacts {
  readonly jobId: string;
  readonly name: string;
  readonly attempt: number;
  /** Absent: this attempt is the last. */
  readonly maxAttempts?: number | undefined;
  /** Null or absent: it has none. */
  readonly timeoutMs?: number | null;
  readonly idleTimeoutMs?: number | undefined;
  /** Absent: the default. */
  readonly graceMs?: number | undefined;
  readonly fence: number;
  readonly scheduledForMs: number;
  /** JSON text. */
  readonly checkpoint: string;
  readonly checkpointFinal?: true | undefined;
  readonly checkpointNote?: string | undefined;
  /** The limit of results and payloads. */
  readonly valueBytesMax?: number | undefined;
  readonly steps: Iterable<KeptStep>;
  readonly begun?: readonly StepUse[] | undefined;
  readonly stepKeys?: readonly StepKey[] | undefined;
  readonly otherStepsKey?: string | undefined;
  readonly restoresStatus?: true | undefined;
  readonly initialStatus?: string | undefined;
  readonly waits?: StoredWaits | undefined;
  /** JSON text; absent: the job had no parents. */
  readonly parents?: string | undefined;
  /** Absent: the job's id. */
  readonly idempotencyKey?: string | undefined;
  readonly concurrencyKey?: string | undefined;
  readonly job?: JobFacts | undefined;
}

/** The receiver of an attempt's reports. Promises resolve when the report is durable. */
export interface ReportSink {
  progress(percent: number): void;
  news(news: AttemptNews): void;
  log(line: string): void;
  /** As in `AttemptReports`. */
  step(...step: KeptStep): Promise<number | void>;
  checkpoint(value: string, marks?: CheckpointMarks): Promise<void>;
  /** Resolves with the id of the future job. */
  submit(call: SubmitCall): Promise<string>;
  /** The attempt ends with `outcome`, however its code ends. */
  postpone(outcome: AttemptOutcome): void;
  wait(request: WaitRequest): Promise<WaitAnswer>;
  /** The attempt ends now, while its handler waits. */
  end(outcome: AttemptOutcome): void;
}

export interface ContextParts {
  readonly sink: ReportSink;
  /** Called only when the handler reads it. */
  readonly signal: () => AbortSignal;
  /** Absent: the attempt is not traced. */
  readonly spans?: CodeSpans | undefined;
  /** The present time, ms. Default: this process's clock. */
  readonly now?: () => number;
  /** Starts a timer, and returns the function that cancels it. Default: on this process's clock. */
  readonly after?: (ms: number, run: () => void) => () => void;
  /** Calls `run` in the next turn of the event loop. Default: of this process's. */
  readonly nextTurn?: (run: () => void) => void;
  /** In hex. The default loads `node:crypto` late, which Node.js can only from 20.16 on. */
  readonly sha256?: ((text: string) => string) | undefined;
  /** Absent: it shares nothing with other attempts. */
  readonly neighbours?: Neighbours;
  /** Absent: nobody is warned of them. */
  readonly lateCalls?: LateCalls | undefined;
  /** The handler's declarations. */
  readonly bigint?: BigIntChoice;
  readonly unwind?: Unwind | undefined;
  readonly retry?: RetryWithClasses | undefined;
}
