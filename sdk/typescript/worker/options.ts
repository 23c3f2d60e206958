/**
 * The types that users of the worker see.
 * @module
 */
import type {
  DurationLike,
  GivenJob,
  HandlerContext,
  JobDefinition,
} from "../../../handler/define.ts";
import type { Middleware } from "../../../handler/middleware.ts";
import type { ReplayOptions, ReplayReport } from "../trial/report.ts";

export interface WorkerOptions {
  /** The API's address, as in `http://127.0.0.1:8080`. Of several, a random one is used, and the next when it fails. */
  readonly url: string | readonly string[];
  /** An API key with the scope `work`. */
  readonly key?: string | undefined;
  /** What `defineJob` returned, for each name of jobs that this worker runs. */
  readonly handlers: readonly JobDefinition<never>[];
  /** Runs the jobs of `queues` that no handler has the name of. With it, `handlers` may be empty. */
  readonly fallback?: ((ctx: HandlerContext, payload: unknown) => unknown) | undefined;
  /** How `fallback` gets long integers, like the option of a handler. */
  readonly bigint?: boolean | undefined;
  /** How many jobs run at once, 1 to 10,000. Default: 10. */
  readonly concurrency?: number | undefined;
  /** Takes jobs only from these queues. Default: from every queue that the key allows. */
  readonly queues?: readonly string[] | undefined;
  /** A job runs again elsewhere when this worker has been silent for so long, 1 s to 1 h. Default: 15 s. */
  readonly lease?: DurationLike | undefined;
  /** The application's name in the dashboard. */
  readonly name?: string | undefined;
  /** Describes a library that is built on this worker, in up to 150 characters. `GET /workers` appends it to `sdk`. */
  readonly library?: string | undefined;
  /** Called when a node answers again after a request has failed. Meanwhile the worker may not have been listed. */
  readonly onReconnect?: (() => unknown) | undefined;
  /** Gets the error with which `start()` would have rejected, if no node answered then. Default: throws it uncaught. */
  readonly onRefused?: ((error: Error) => unknown) | undefined;
  /** Runs around each attempt; the first is the outermost. */
  readonly middleware?: readonly Middleware[] | undefined;
  /** Stands for `idleTimeout: "10m"`, unless you set that. It is refused beside `timeout`. */
  readonly defaults?: "0.10" | undefined;
  /** The timeout of its handlers that don't set one, or `"none"`. */
  readonly timeout?: DurationLike | undefined;
  /** Ends an attempt that has stored no progress for this long, unless its handler or job sets one of the two timeouts. */
  readonly idleTimeout?: DurationLike | undefined;
  /** Has no effect: late results that may be incomplete are always dropped. */
  readonly dropLateResults?: boolean | undefined;
  /** Has no effect: every handler is strict. */
  readonly strict?: boolean | undefined;
  /** Gets the failures of jobs with their stacks, and the worker's own warnings. Default: `console`. */
  readonly logger?: WorkerLogger | undefined;
  /** Gets the worker's own warnings, such as that no node answers, in place of `logger`. */
  readonly onWarning?: ((message: string) => void) | undefined;
}

/** The same as an argument. */
export interface GivenOptions<Use> extends Omit<WorkerOptions, "handlers"> {
  /** What `defineJob` returned, for each name of jobs that this worker runs. */
  readonly handlers: readonly GivenJob<Use>[];
}

/** `console`, pino, winston and the logger of NestJS all fit. */
export interface WorkerLogger {
  warn(message: string): unknown;
  error(message: string): unknown;
}

interface AttemptEvent {
  /** The attempt is over: its facts can be read, but its functions have no effect or are refused. */
  readonly ctx: HandlerContext;
  /** As it arrived, before the handler's `schema`. */
  readonly payload: unknown;
}

interface FailureEvent extends AttemptEvent {
  /** The object that was thrown; for a time-out, an error named `TimeoutError`. */
  readonly error: Error;
}

/** What listeners get, by the event's name. */
export interface WorkerEvents {
  /** The job has completed, with what its handler returned. */
  readonly completed: AttemptEvent & { readonly result: unknown };
  /** An attempt has failed, and another will follow. */
  readonly retry: FailureEvent;
  /** The job has failed for good. */
  readonly failed: FailureEvent;
  /**
   * The attempt has left its slot before its handler has returned or thrown, as when its job is suspended. It comes at
   * once, whatever the node stores.
   */
  readonly released: AttemptEvent;
}

export interface StopOptions {
  /** How long running jobs may go on before their `ctx.signal` aborts. Default: 20 s. */
  readonly timeout?: DurationLike | undefined;
}

/** It may gain members: make fakes with `fakeWorker` of `orrery/testing`. */
export interface Worker {
  /** How many jobs it runs at once. */
  readonly concurrency: number;
  readonly isPaused: boolean;
  /** Calls `listener` when the node has stored the end of an attempt, in its async context. Its errors are logged. */
  on<Name extends keyof WorkerEvents>(
    event: Name,
    listener: (event: WorkerEvents[Name]) => unknown,
  ): Worker;
  /** Removes a listener. */
  off<Name extends keyof WorkerEvents>(
    event: Name,
    listener: (event: WorkerEvents[Name]) => unknown,
  ): Worker;
  /**
   * Begins to take jobs. Rejects with a `RefusedError` if the key or the declaration is refused. If no node answers,
   * it warns, resolves and keeps trying.
   */
  start(): Promise<void>;
  /**
   * Takes no more jobs, and resolves when the running ones have ended and their ends are stored. Jobs that need longer
   * than `timeout` are interrupted, and run again without using up an attempt.
   */
  stop(options?: StopOptions): Promise<void>;
  /** Starts no more jobs until `resume()`. Running ones go on, and the worker stays connected. */
  pause(): void;
  resume(): void;
  /** Changes `concurrency`. If more jobs are running, they go on, and no other starts until there are fewer. */
  setConcurrency(concurrency: number): void;
  /**
   * Tries its handlers on their waiting jobs, without running a step or changing a job. Code outside of steps runs.
   * It needs no `start()`, and a key with the scope `read`. Rejects if a request fails.
   */
  replay(options?: ReplayOptions): Promise<ReplayReport>;
}
