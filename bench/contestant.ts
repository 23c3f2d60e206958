/**
 * Contestant: the port of a measured scheduler. Both sides run the same workloads through it, each in a process of its
 * own.
 *
 * @module
 */

/** A job of the benchmark: about 100 bytes of payload. */
export interface BenchJob {
  /** When it should run (ms, wall clock); undefined: at once. */
  readonly runAtMs?: number;
  readonly payload: BenchPayload;
}

/** The handler's payload. */
export interface BenchPayload {
  /** Unique within its run, so that every delivery can be counted. */
  readonly n: number;
  /** The start of its lag measurement, ms by the workload's clock. */
  readonly fromMs: number;
  readonly filler: string;
}

/** Callbacks of a working contestant. */
export interface WorkListener {
  /** A handler was called with a payload, in this process; not called for sandboxed ones. */
  started(payload: BenchPayload): void;
  /** A job ended and its completion is stored. */
  finished(): void;
}

/** The port. */
export interface Contestant {
  /** Resolves when the job is accepted as safely as the contestant's settings say. */
  submit(job: BenchJob): Promise<unknown>;
  /** The contestant's own way of submitting many at once. */
  submitBulk(jobs: readonly BenchJob[]): Promise<unknown>;
  /** Starts working on jobs with `slots` at once. */
  work(slots: number, listener: WorkListener): Promise<unknown>;
  /** Stops working; running jobs end first. */
  rest(): Promise<unknown>;
  /** Number of stored jobs, finished ones included. */
  stored(): Promise<number>;
  close(): Promise<unknown>;
}
