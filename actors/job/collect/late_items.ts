/**
 * LateItems: the duration in an item's `expires` counts from its arrival if its list is overdue by then.
 *
 * Intuition: in a backlog every item puts the expiry off. So that time is in the job's head, which each addition writes
 * anyway, and it gets no deadline actor until the earlier one has come.
 *
 * Invariant: collect.LI1. An unfinished list whose items have put off its expiry has a deadline actor for that time, or
 * for an earlier expiry. collect.LI2. If it starts after that earlier expiry, its log and the node's say so.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { expiresAtMs, expiresAtMsOf } from "../deadlines/expiry.ts";
import { withReminder } from "../deadlines/reminder.ts";
import type { JobSpec } from "../spec.ts";
import { isUntouched } from "../start.ts";
import type { JobState } from "../state.ts";
import {
  type JobChange,
  type JobPatch,
  type JobStep,
  withLogLine,
  withNodeWarning,
} from "../step.ts";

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

/** (collect.LI2) A list doesn't keep its items' times, so it can't leave out the expired ones, or count them. */
export function noteExpiredItems(step: JobStep, { before, context }: JobChange): JobStep {
  const { spec, running, lateItemsExpireAtMs } = step.state;
  if (lateItemsExpireAtMs === undefined || running === null || !isUntouched(before)) return step;
  const firstMs = expiresAtMs(spec) ?? Infinity;
  if (running.startedAtMs < firstMs) return step;
  const text = `this list starts with expired items: its first items expired at ` +
    `${
      new Date(firstMs).toISOString()
    }, but a list expires only when all its items have. If late ` +
    "work does harm, put the deadline into each item, and check it in the handler";
  const warned = withNodeWarning(step, { event: "job.items-expired", text });
  return withLogLine(warned, `${new Date(context.nowMs).toISOString()} ${text}`);
}
