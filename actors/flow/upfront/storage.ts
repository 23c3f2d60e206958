/**
 * Storage: how the results and errors that an upfront flow keeps count for a namespace's quota.
 *
 * Intuition: as with jobs, the flow's tally ends with their size as a power of two, so the store's counts give the total.
 * @module
 */
import { tallyOf } from "../../job/codec.ts";
import { covers } from "../../queue/namespaces.ts";
import { type FlowState, type FlowStateName, hasEnded } from "../state.ts";

/** Flows that keep less share one tally, and don't count. */
const COUNTED_BYTES_MIN = 1024;
const SIZED_TALLY = /^(?<queue>.*)\/(?<state>[a-z]+)(?<size>\/\d+)$/s;

/** The end of a flow's tally. Earlier versions pass over it. */
export function sizeMarkOf({ outcomeBytes = 0 }: Pick<FlowState, "outcomeBytes">): string {
  return outcomeBytes < COUNTED_BYTES_MIN ? "" : `/${Math.ceil(Math.log2(outcomeBytes))}`;
}

/** The tallies of jobs, in which each flow of `namespaces` that keeps outcomes counts as one more job of their size. */
export function withKeptOutcomes(
  jobs: ReadonlyMap<string, number>,
  flows: ReadonlyMap<string, number>,
  namespaces: readonly string[],
): ReadonlyMap<string, number> {
  const all = new Map(jobs);
  for (const [tally, count] of flows) {
    const { queue, state, size } = SIZED_TALLY.exec(tally)?.groups ?? {};
    if (queue === undefined || !covers(namespaces, queue)) continue;
    const asJob = tallyOf(queue, hasEnded(state as FlowStateName) ? "completed" : "running") + size;
    all.set(asJob, (all.get(asJob) ?? 0) + count);
  }
  return all;
}
