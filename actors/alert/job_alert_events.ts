/**
 * JobEvents: what a job's transition means to those who watch over jobs.
 *
 * Invariants: alert.AE1. A job fails for good, misses a service level and makes up for either at most once in
 * each of its lives, and each is one event with an id of its own, however often its transition is looked at.
 * A hold is told like a failure, once, however often the job is tried meanwhile. A called child's failure is told when its
 * parent fails for it.
 * alert.AE2. Jobs in queues of the program's own raise nothing: an alert about an alert would never end. Only
 * relays do, with the labels of the job that they were to create.
 * alert.AE3. A deadline switches off no rule: one for failures also hears of a job that its `sla.cancelAfter` has cancelled.
 * @module
 */
import { decoded, ifReadable } from "../../runtime/unreadable.ts";
import { countsAsFailed, isCancelledByDeadline } from "../job/deadlines/cancel_time.ts";
import type { JobEvent } from "../job/events.ts";
import { hasHold } from "../job/failure/hold.ts";
import { spentBeforeRetry } from "../job/setbacks.ts";
import type { JobState, ServiceLevel } from "../job/state.ts";
import { traceparentOf } from "../job/job_trace.ts";
import { RELAY_QUEUE, relayTaskOf } from "../job/submitting/relay.ts";
import { isOwnTraffic } from "../queue/own_traffic.ts";
import { type AlertEvent, type AlertKind, type AlertStatus, oneLine } from "./event.ts";
import { RESOLVED_BY_SUCCESS } from "./schedule_alert_events.ts";

/** What is told to be over whenever it is: while nobody says so, it lasts. */
const LASTING: ReadonlySet<AlertKind> = new Set(["schedule.missed", "sla.start"]);

/** What is worth an alert in one change of a job; what began first. Most have nothing, and cost next to nothing. */
export function alertEventsOf(
  { id, version, atMs, before, after }: JobEvent,
): readonly AlertEvent[] {
  // A purged job has lost its labels.
  const job = after.purged ? before : after;
  const { spec } = job;
  const isExempt = isOwnTraffic(spec) && spec.queue !== RELAY_QUEUE; // (alert.AE2)
  if (before === after || isExempt) return [];
  const events: AlertEvent[] = [];
  const trace = traceparentOf(spec);
  const add = (
    kind: AlertKind,
    status: AlertStatus | "closed",
    message: string,
    yieldsTo?: AlertKind,
  ): void => {
    const schedule = spec.scheduleId;
    const node = job.running?.node ?? job.attempts.at(-1)?.node;
    // An operator may have changed a relay's payload.
    const task = ifReadable(() => decoded(id, "a relay", () => relayTaskOf(spec)));
    const { queue, name, tags } = task?.spec ?? spec;
    const isLost = task !== undefined && status === "firing";
    events.push({
      // A later job may have the same id, and reach the same version.
      id: `${id}/${after.createdAtMs}/${version}/${kind}/${status}`,
      kind,
      ...(status === "closed" ? { status: "resolved", closes: true } : { status }),
      ...(LASTING.has(kind) && status === "firing" && { lasts: true as const }),
      ...(yieldsTo && { yieldsTo }),
      // A later run of a schedule mends what an earlier one missed.
      subject: kind.startsWith("schedule.") ? schedule ?? id : id,
      labels: {
        queue,
        name,
        ...(node !== undefined && { node }),
        ...(schedule !== undefined && { schedule }),
      },
      ...(tags.length > 0 && { tags }),
      message: oneLine(
        isLost ? `the job ${task.id} of ${name} was not created: ${message}` : message,
      ),
      atMs,
      ...(trace !== undefined && { trace }),
    });
  };
  const why = after.purged ? "was deleted" : "was restarted";
  if (after.purged && isOpenFailure(before)) add("job.failed", "closed", `${spec.name} ${why}`);
  // The alert of a retried child is still open when that fails again.
  if (
    after.handled && !before.handled && (countsAsFailed(before) || spentBeforeRetry(before) > 0)
  ) {
    add("job.failed", "closed", `the failure of ${spec.name} is left to its parent`);
  }
  for (const level of before.breached) {
    const kind = kindOf(level, before);
    if (after.breached.includes(level) || isMet(level, before) || kind === "schedule.missed") {
      continue;
    }
    add(kind, "closed", `${spec.name} ${why}`);
  }
  if (!after.purged && isOpenFailure(after) && !isOpenFailure(before)) {
    add("job.failed", "firing", failureText(after));
  } else if (hasHold(after) && !hasHold(before)) {
    add("job.failed", "firing", `${spec.name} is held${errorText(after)}`);
  } else if (hasHold(before) && after.state === "cancelled") {
    add("job.failed", "closed", `${spec.name} was cancelled`);
  }
  for (const level of after.breached) {
    const kind = kindOf(level, after);
    if (!before.breached.includes(level)) add(kind, "firing", missText(level, after));
    if (kind === "schedule.missed") continue;
    if (isMet(level, after) && (!isMet(level, before) || !before.breached.includes(level))) {
      if (isCancelledByDeadline(after)) {
        add(kind, "closed", `${spec.name} was cancelled at its deadline`);
      } else {add(
          kind,
          "resolved",
          `${spec.name} has ${level === "start" ? "started" : "finished"} late`,
        );}
    }
  }
  const isCancelled = !after.purged && isCancelledByDeadline(after);
  if (isCancelled !== isCancelledByDeadline(before)) {
    const status = isCancelled ? "firing" : "closed";
    const message = isCancelled ? cancelText(after) : `${spec.name} ${why}`;
    add("sla.cancel", status, message);
    if (!after.handled) add("job.failed", status, message, "sla.cancel"); // (alert.AE3)
  } else if (isCancelled && before.handled && !after.handled) {
    add("job.failed", "firing", cancelText(after), "sla.cancel");
  }
  const hasSucceeded = after.state === "completed" && before.state !== "completed";
  // A flow reports the success of its run itself.
  if (hasSucceeded && spec.scheduleId !== undefined && spec.flowId === undefined) {
    for (const kind of RESOLVED_BY_SUCCESS) add(kind, "resolved", `${id} has succeeded`);
  }
  const recovery = recoveryOf(before, after);
  if (recovery !== null) add("job.failed", "resolved", `${spec.name} ${recovery}`);
  return events;
}

/** (waits.HC1) */
function isOpenFailure({ state, handled }: JobState): boolean {
  return state === "failed" && !handled;
}

/** How a job that had failed or was held gets over that with this change; null: it doesn't. */
function recoveryOf(before: JobState, after: JobState): string | null {
  if (before.running === null && before.state !== "completed" && after.state === "completed") {
    const hasAlerted = before.state === "failed" || hasHold(before) || spentBeforeRetry(before) > 0;
    return hasAlerted ? "was completed by hand" : null;
  }
  if (before.running === null || after.state === "failed" || after.state === "cancelled") {
    return null;
  }
  if (hasHold(before) && !hasHold(after)) return "is no longer held";
  if (spentBeforeRetry(before) === 0) return null;
  if (after.state === "completed") return "has completed after a retry";
  return after.run === before.run ? null : "has continued as new after a retry";
}

/** A job of a schedule that does not succeed in time is the schedule's affair. */
function kindOf(level: ServiceLevel, { spec }: JobState): AlertKind {
  if (level === "start") return "sla.start";
  return level === "success" && spec.scheduleId !== undefined ? "schedule.missed" : "sla.finish";
}

/** Tells whether what was late is there now. */
export function isMet(level: ServiceLevel, job: JobState): boolean {
  switch (level) {
    case "start":
      return job.running !== null || job.attempts.length > 0 || job.finishedAtMs !== null;
    case "finish":
      return job.finishedAtMs !== null;
    case "success":
      return job.state === "completed";
  }
}

function errorText({ error }: JobState): string {
  return error === null ? "" : `: ${error.name}: ${error.message}`;
}

function failureText(job: JobState): string {
  const { spec, counted } = job;
  const why = errorText(job);
  // Attempts that were lost with their worker aren't counted.
  if (counted === 0) return `${spec.name} failed${why}`;
  return `${spec.name} failed after ${counted} ${counted === 1 ? "attempt" : "attempts"}${why}`;
}

function cancelText({ spec, error }: JobState): string {
  return `${spec.name} did not end in time${error === null ? "" : `: ${error.message}`}`;
}

function missText(level: ServiceLevel, { spec, state }: JobState): string {
  const { startWithinMs, finishWithinMs, succeedWithinMs } = spec.sla;
  const what = { start: "start", finish: "end", success: "succeed" }[level];
  const withinMs =
    { start: startWithinMs, finish: finishWithinMs, success: succeedWithinMs }[level];
  return `${spec.name} did not ${what} within ${(withinMs ?? 0) / 1_000} s; it is ${state}`;
}
