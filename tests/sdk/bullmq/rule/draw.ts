/**
 * Draw: jobs with options as people pass them. Their delays outlast the test, so that time decides nothing.
 * @module
 */
import type { JobsOptions } from "../../../../sdk/typescript/bullmq.ts";
import type { Random } from "../../../../sim/world/random.ts";
import { HOUR_MS } from "../scene.ts";

export const IDS = ["a", "b b", "c"];

export interface NewJob {
  readonly name: string;
  /** Its first attempt completes, fails, or runs until it is released. */
  readonly data: { readonly n: number; readonly does: "complete" | "fail" | "hold" };
  readonly opts: JobsOptions;
}

const DEDUPLICATIONS = [
  {},
  { ttl: HOUR_MS },
  { ttl: HOUR_MS, extend: true },
  { replace: true },
  { ttl: 9 * HOUR_MS, replace: true },
  { ttl: 9 * HOUR_MS, extend: true, replace: true },
  { keepLastIfActive: true },
];

/** From environment variables, JSON and generous defaults. BullMQ takes them all. */
const ODD_OPTIONS = [
  { delay: null, priority: null },
  { attempts: null, backoff: null },
  { removeOnComplete: null, removeOnFail: null, deduplication: null, repeat: null },
  { delay: HOUR_MS + 0.5 },
  { delay: 20 * 365 * 24 * HOUR_MS },
  { jobId: "" },
  { priority: 2 ** 21 - 1 },
  { attempts: "2" },
  { attempts: Number.MAX_SAFE_INTEGER },
  { attempts: 2, backoff: { type: "exponential", delay: String(HOUR_MS) } },
  { removeOnComplete: { age: 1e9, count: 1e6 } },
  { removeOnComplete: { age: "3600" } },
];

/** Returns a function that draws the next job. Like an application, a seed has one kind of deduplication. */
export function jobsOf(random: Random): () => NewJob {
  const deduplication = { id: "key", ...random.pick(DEDUPLICATIONS) };
  const oddShare = random.pick([0, 0.3]);
  let n = 0;
  return () => {
    const isShared = random.chance(0.4);
    // Here the job that follows exists at once, and so has its id.
    const mayHaveId = !(isShared && deduplication.keepLastIfActive);
    // Nothing frees BullMQ's deduplication id once its job is gone, not even `obliterate`.
    const mayGo = !(isShared && deduplication.ttl);
    return {
      name: random.pick(["x", "y z"]),
      data: { n: ++n, does: random.pick(["complete", "fail", "hold"] as const) },
      opts: {
        ...(mayHaveId && random.chance(0.4) && { jobId: random.pick(IDS) }),
        ...(isShared && { deduplication }),
        ...(random.chance(0.25) && { delay: HOUR_MS }),
        ...(random.chance(0.2) && { priority: random.pick([1, 2, 100]) }),
        ...(random.chance(0.6) && { attempts: 2, backoff: random.pick([0, HOUR_MS, HOUR_MS]) }),
        ...(!mayGo && { removeOnComplete: false }),
        ...(mayGo && random.chance(0.3) && { removeOnComplete: true, removeOnFail: true }),
        ...(random.chance(oddShare) && random.pick(ODD_OPTIONS) as JobsOptions),
      },
    };
  };
}
