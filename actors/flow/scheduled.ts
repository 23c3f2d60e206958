/**
 * Scheduled: what a flow owes to the schedule that started it, as a scheduled job does: it reports a missed
 * `succeedBy` and its success to alerts, and its end to the schedule.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { ARM_AHEAD_MS } from "../../runtime/limits.ts";
import type { ReportEvents } from "../alert/event.ts";
import { ScheduleEvents } from "../alert/schedule_alert_events.ts";
import { firstJobOf } from "./codec.ts";
import { flowIdOf } from "./ids.ts";
import { type FlowState, hasEnded } from "./state.ts";
import type { FlowStep } from "./transition.ts";

/** `step`, which began with `before`, and what it means for the flow's schedule. It inserts at most one more actor. */
export function withScheduleDuties(
  step: FlowStep,
  before: FlowState,
  { context, report }: { readonly context: ReducerContext; readonly report: ReportEvents },
): FlowStep {
  const byMs = before.late || before.state === "completed" ? null : before.spec.fire?.succeedByMs;
  const isLate = byMs != null && context.nowMs > byMs;
  const ends = hasEnded(step.state.state) && !hasEnded(before.state);
  if (byMs == null && !ends || step.state === before && !isLate) return step;
  const job = firstJobOf(before);
  const { scheduleId } = job;
  if (scheduleId === undefined) return step;

  const flowId = flowIdOf(context.id);
  const alerts = new ScheduleEvents({ scheduleId, job }, context);
  const hasSucceeded = step.state.state === "completed";
  const events = [
    ...isLate ? [alerts.late(flowId, byMs, before.state)] : [],
    ...hasSucceeded ? alerts.succeeded(flowId) : [],
  ];
  const inserts = [
    ...step.carries?.inserts ?? [],
    ...events.length === 0 ? [] : report(events, context),
  ];
  const checkAtMs = hasEnded(step.state.state) ? null : step.state.wakeAtMs;
  // A wake-up may come early, and the deadline must have passed by then.
  const wakeAtMs = byMs == null || isLate || hasSucceeded
    ? checkAtMs
    : Math.min(checkAtMs ?? Infinity, byMs + 1 + ARM_AHEAD_MS);
  return {
    ...step,
    state: { ...step.state, wakeAtMs, ...(isLate && { late: true }) },
    effects: ends ? [...step.effects, { kind: "notify-schedule", scheduleId }] : step.effects,
    ...(inserts.length > 0 && { carries: { ...step.carries, inserts } }),
  };
}
