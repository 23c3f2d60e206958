/**
 * LateItems: the duration in an item's `expires` counts from its arrival if its list is overdue by then.
 *
 * Intuition: in a backlog every item puts the expiry off. So that time is in the job's head, which each addition writes
 * anyway, and it gets no deadline actor until the earlier one has come.
 *
 * Invariant: collect.LI1. An unfinished list whose items have put off its expiry has a deadline actor for that time, or
 * for an earlier expiry.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { expiresAtMs, expiresAtMsOf } from "../deadlines/expiry.ts";
import { withReminder } from "../deadlines/reminder.ts";
import type { JobSpec } from "../spec.ts";
import type { JobState } from "../state.ts";
import type { JobPatch, JobStep } from "../step.ts";

/** What these items change in a list that they join at `nowMs`. Its spec has their options already. */
export function expiryOfLateItems(
  list: JobState,
  items: readonly JobSpec[],
  nowMs: number,
): JobPatch {
  const latestMs = Math.max(
    ...items.map(({ expiry }) => expiresAtMs({ ...expiry && { expiry }, runAtMs: nowMs }) ?? 0),
  );
  return latestMs > (expiresAtMsOf(list) ?? Infinity) ? { lateItemsExpireAtMs: latestMs } : {};
}

/** `step`, for a job that has been told that `passedMs` has come (collect.LI1). */
export function withLaterExpiry(step: JobStep, passedMs: number, context: ReducerContext): JobStep {
  const { spec, lateItemsExpireAtMs: atMs } = step.state;
  if (atMs === undefined || atMs <= passedMs) return step;
  if (passedMs < (expiresAtMs(spec) ?? Infinity)) return step;
  return withReminder(step, atMs, context);
}
