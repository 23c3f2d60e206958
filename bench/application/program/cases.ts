/**
 * Cases: what the application does with a queue. Each case prepares, and returns the part that is timed.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { BatchJob, Payload, Producer } from "./side.ts";

export const PAYLOAD: Payload = { text: "x".repeat(500) };
export const IN_FLIGHT = 50;
export const BATCH = 1_000;
const HOUR_MS = 3_600_000;
export const COMPLETION_MS_MAX = 180_000;

/** Resolves with the number of jobs that it handled. */
export type Timed = () => Promise<number>;

/** The cases, by name. */
export const CASES = {
  submit: (queue, jobs) => () => inFlight(IN_FLIGHT, jobs, () => queue.add(PAYLOAD, HOUR_MS)),
  serial: (queue, jobs) => () => inFlight(1, jobs, () => queue.add(PAYLOAD, HOUR_MS)),
  single: (queue, jobs) =>
    completing(queue, jobs, () => inFlight(IN_FLIGHT, jobs, () => queue.add(PAYLOAD))),
  bulk: (queue, jobs) => completing(queue, jobs, () => addAll(queue, jobs)),
  logged: (queue, jobs) =>
    completing(
      queue,
      jobs,
      () => addAll(queue, jobs, () => ({ payload: { ...PAYLOAD, log: true } })),
    ),
  async limited(queue, jobs) {
    await queue.limit!(IN_FLIGHT);
    return await completing(queue, jobs, () => addAll(queue, jobs));
  },
  async due(queue, jobs) {
    const timed = await completing(queue, jobs);
    const atMs = Date.now() + 1_000 + jobs / 5;
    await addAll(queue, jobs, () => ({ payload: PAYLOAD, atMs }));
    if (Date.now() > atMs) throw new Error("the jobs were due before all of them were submitted");
    await sleep(atMs - Date.now());
    return timed;
  },
  async result(queue, jobs) {
    await queue.call!(PAYLOAD);
    return () => inFlight(1, jobs, () => queue.call!(PAYLOAD));
  },
  /** Nothing runs the jobs until this has prepared. */
  async drain(queue, jobs) {
    const timed = await completing(queue, jobs);
    await addAll(queue, jobs);
    return timed;
  },
} satisfies Record<string, (queue: Producer, jobs: number) => Timed | Promise<Timed>>;

export type CaseName = keyof typeof CASES;

/** Submits `jobs` jobs, spread over `queues` queues. */
export function fill(queue: Producer, jobs: number, queues: number): Promise<void> {
  return addAll(queue, jobs, (at) => ({ payload: PAYLOAD, queue: `queue-${at % queues}` }));
}

/** Submits jobs that are due evenly over `overMs`, beginning in `inMs`. Resolves with how late each started. */
export async function startLags(
  queue: Producer,
  jobs: number,
  inMs: number,
  overMs: number,
): Promise<unknown[]> {
  const firstMs = Date.now() + inMs;
  await addAll(queue, jobs, (at) => {
    const dueMs = firstMs + Math.floor(at * overMs / jobs);
    return { payload: { ...PAYLOAD, dueMs }, atMs: dueMs };
  });
  await sleep(firstMs + overMs - Date.now());
  await untilCompleted(queue, jobs);
  return await queue.results!();
}

/** Resolves with the number of completed jobs once it is at least `jobs`. */
export async function untilCompleted(queue: Producer, jobs: number, everyMs = 20): Promise<number> {
  const endMs = Date.now() + COMPLETION_MS_MAX;
  for (;; await sleep(everyMs)) {
    const completed = await queue.completed();
    if (completed >= jobs) return completed;
    if (Date.now() > endMs) throw new Error(`only ${completed} of ${jobs} jobs have completed`);
  }
}

/** Times `submit`, and the wait until the store has `jobs` more completed jobs than now. */
async function completing(
  queue: Producer,
  jobs: number,
  submit?: () => Promise<unknown>,
): Promise<Timed> {
  const before = await queue.completed();
  return async () => {
    await submit?.();
    return await untilCompleted(queue, before + jobs) - before;
  };
}

/** Makes `calls` calls, `width` at a time. */
export async function inFlight(
  width: number,
  calls: number,
  call: () => Promise<unknown>,
): Promise<number> {
  let left = calls;
  await Promise.all(Array.from({ length: width }, async () => {
    while (left-- > 0) await call();
  }));
  return calls;
}

/** Submits the jobs in batches, one after another. */
export async function addAll(
  queue: Producer,
  jobs: number,
  jobAt: (at: number) => BatchJob = () => ({ payload: PAYLOAD }),
): Promise<void> {
  for (let from = 0; from < jobs; from += BATCH) {
    const length = Math.min(BATCH, jobs - from);
    await queue.addMany(Array.from({ length }, (_, at) => jobAt(from + at)));
  }
}
