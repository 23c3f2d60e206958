/**
 * Side: what the benchmark needs of a job queue. The files of this folder run under Node.js, in a project where the
 * packages are installed, and use each queue as its manual shows.
 * @module
 */

/** The payload of a job. */
export interface Payload {
  readonly text: string;
  /** The handler logs a line. */
  readonly log?: boolean;
  /** The handler returns how long after this time it started. */
  readonly dueMs?: number;
  /** When a fleet's job was submitted. */
  readonly sentMs?: number;
}

/** The handler, queue and tenant of a job. */
export interface Route {
  readonly name: string;
  readonly queue?: string;
  readonly concurrencyKey?: string;
}

/** A worker of a fleet. It has a handler for each of the names, and all of them call `run`. */
export interface FleetWorker {
  readonly names: readonly string[];
  readonly slots: number;
  run(payload: Payload): Promise<void>;
}

/** A job of a batch. */
export interface BatchJob extends Partial<Route> {
  readonly payload: Payload;
  readonly atMs?: number;
}

/** The application's side of a queue. A case is left out for a queue that lacks a method it needs. */
export interface Producer {
  add(payload: Payload, delayMs?: number): Promise<unknown>;
  addMany(jobs: readonly BatchJob[]): Promise<unknown>;
  completed(): Promise<number>;
  addRouted?(job: Route & { readonly payload: Payload }): Promise<unknown>;
  /** Submits a job and waits for its result. */
  call?(payload: Payload): Promise<unknown>;
  limit?(concurrency: number): Promise<unknown>;
  /** The results of all completed jobs. */
  results?(): Promise<unknown[]>;
  /** For a queue whose handlers don't run in a process of the benchmark. */
  setPaused?(paused: boolean): Promise<unknown>;
}

/** A job queue. `address` is the URL of its store or, for Orrery, those of its nodes with commas between them. */
export interface Side {
  connect(address: string): Promise<Producer>;
  /** Runs {@link handle} for up to {@link CONCURRENCY} jobs at once. Resolves with the function that stops it. */
  work(address: string): Promise<() => Promise<unknown>>;
  /** Starts a worker of a fleet, which ends with the process. */
  join?(url: string, worker: FleetWorker): Promise<void>;
}

/** The default of an Orrery node. */
export const CONCURRENCY = 100;

/** The work of every job. */
export async function handle(payload: Payload, log: (line: string) => unknown): Promise<number> {
  if (payload.log) await log("sent");
  return payload.dueMs === undefined ? 1 : Date.now() - payload.dueMs;
}

/** A package of the project. `T` describes what is used of it. */
export function installed<T>(name: string): Promise<T> {
  return import(name);
}
