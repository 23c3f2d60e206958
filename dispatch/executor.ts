/**
 * Executor: the port that runs a job's attempts. It knows nothing of retries or states.
 *
 * Intuition: an attempt is ordered once and ends once. While it runs it may report; a report that must be durable
 * (step, checkpoint) resolves when it is. The caller decides what an outcome means.
 *
 * Invariants:
 *   executor.E1. Every order that was accepted ends in exactly one outcome, even when its sandbox, host or handler dies.
 *   executor.E2. A handler is never called before `notBeforeMs`, and never after an abort that came before its call.
 *   executor.E3. An attempt affects no other: one that is stopped ends alone; neighbours of a spinning, leaking or
 *       crashing handler end as `interrupted` or `lost` and are not blamed.
 *   executor.E4. Outcomes and reports are bounded: results ≤ `VALUE_BYTES_MAX`, error texts and log lines are cut.
 * @module
 */
import { type TimeLimits } from "../actors/job/attempt/time_limits.ts";
import type { DefaultOptions } from "../actors/job/default_options.ts";
import type {
  AttemptOrder,
  OrderedStopReason,
  SandboxNeed,
  StartingJob,
} from "../actors/job/attempt/attempt.ts";
import type { HandlerRetry, HandlerSchedule } from "../handler/define.ts";

/** A loaded handler, as the node sees it. */
export interface HandlerInfo extends TimeLimits {
  readonly name: string;
  readonly kind: "builtin" | "module";
  readonly isolation: "inline" | "worker";
  /** From the signal to an attempt's end, whatever its code does, ms; absent: the default. */
  readonly graceMs?: number;
  /** The file it came from, relative to the handlers folder; null for built-in ones. */
  readonly file: string | null;
  /** Retry rules for its jobs without their own, as declared in the file. */
  readonly retry?: HandlerRetry;
  /** The queue that it declares for its jobs. */
  readonly queue?: string;
  readonly options?: DefaultOptions;
  /** The schedule that it declares, as JSON; its fields are not checked yet. */
  readonly schedule?: HandlerSchedule;
  /** Values in its file that may be meant differently; absent: none. */
  readonly warnings?: readonly string[];
}

/** A handler file that cannot be used at present, and why. */
export interface HandlerProblem {
  readonly file: string;
  readonly problem: string;
  /** The handler that it provided before and still does, with the code that worked; null: none. */
  readonly handler: string | null;
  /** Names of handlers in it, as far as they were found. */
  readonly names: readonly string[];
}

/** The loaded handlers, the problems of the others, and the files that are still being read. */
export interface HandlersStatus {
  readonly handlers: readonly HandlerInfo[];
  readonly problems: readonly HandlerProblem[];
  readonly loading: readonly string[];
}

/** The sandboxes of handlers, for which jobs may have to wait although they have a slot. */
export interface Sandboxes {
  /**
   * Asks for a sandbox. True: one is held until the job's order comes, or it needs none. False: the job should wait in
   * its queue. A promise: one may come within a moment; ask again when it resolves.
   */
  claim(job: StartingJob): boolean | Promise<void>;
  /** Such a job is due in a few seconds: starts its sandbox. `several`: others are too, and may run beside it. */
  expect(need: SandboxNeed, options: { readonly several: boolean }): void;
  /** Holds the sandbox that has become free for waiting jobs like this one, if any, for it. */
  recall(job: StartingJob): void;
  /** Gives up the sandbox that is held for a job which has not been ordered. */
  release(jobId: string): void;
  /** Why such waiting jobs have no sandbox, for users; null: the next one may be woken. */
  shortageOf(need: SandboxNeed): string | null;
}

export interface Executor {
  /** Absent: no attempt has to wait for a sandbox. */
  readonly sandboxes?: Sandboxes | undefined;
  /** Accepts an order; its outcome goes to the receiver of the executor's reports (executor.E1). */
  run(order: AttemptOrder): void;
  /** Asks an attempt to stop: its signal fires, and it ends after its grace period. Unknown tokens are ignored. */
  abort(token: string, reason: OrderedStopReason): void;
  /** The handlers that are loaded now. */
  handlers(): readonly HandlerInfo[];
  /** Tells whether a handler of that name is loaded. Cost: O(1). */
  knows(name: string): boolean;
  /** The loaded handlers, and the problems of the others. */
  status(): HandlersStatus;
  /**
   * Reads the handlers folder again; running attempts go on with their code. Resolves when the new code is in use; slow
   * files follow later.
   */
  reload(): Promise<HandlersStatus>;
  /** Ends every sandbox and host; attempts still running end as `interrupted`. Idempotent. */
  close(): Promise<void>;
}
