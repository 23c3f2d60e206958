/**
 * PassedPriority: a priority is a part of a place, so later jobs of the same work get it together with that.
 *
 * Invariant: place.KP5. A child, an undo or a flow's later job that gets a place, and names no priority, gets the highest
 * that the jobs before it have in its own queue when it is created or released.
 * @module
 */
import type { JobSpec } from "./spec.ts";
import type { JobState } from "./state.ts";

export type PassedPriority = readonly [queue: string, priority: number];
/** What the ended jobs of a flow pass on, by their nodes. */
export type PassedPriorities = Readonly<Record<number, PassedPriority>>;

export function priorityPassedBy({ place, spec }: JobState): PassedPriority | undefined {
  return place === undefined || spec.priority === 0 ? undefined : [spec.queue, spec.priority];
}

/** The same `spec` if nothing changes (place.KP5). */
export function withPassedPriority(
  spec: JobSpec,
  passed: readonly (PassedPriority | undefined)[],
): JobSpec {
  if (!spec.followsPriority) return spec;
  const priority = Math.max(0, ...passed.map((one) => one?.[0] === spec.queue ? one[1] : 0));
  return priority > spec.priority ? { ...spec, priority } : spec;
}

/** After the end of a flow's job. */
export function prioritiesAfterEnd(
  all: PassedPriorities | undefined,
  node: number,
  passed: PassedPriority | undefined,
): PassedPriorities | undefined {
  if (passed !== undefined) return { ...all, [node]: passed };
  if (all?.[node] === undefined) return all;
  const { [node]: _, ...others } = all;
  return others;
}
