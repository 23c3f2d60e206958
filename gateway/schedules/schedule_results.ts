/**
 * ScheduleResults: what the outcomes of requests about schedules are to clients: done 200 or 201, taken 409; the rest
 * is in http/refusals.ts.
 * @module
 */
import type { z } from "../../deps.ts";
import { invalid, type Problem } from "../http/problem.ts";
import { fieldProblem, unmetProblem } from "../http/refusals.ts";
import { JsonText, Reply, withWarnings } from "../http/reply.ts";
import type { scheduleResponseSchema } from "./schedule_responses.ts";
import { scheduleText, warningsOf } from "./schedule_view.ts";
import type {
  ScheduleOutcome,
  ScheduleRecord,
  ScheduleService,
} from "../../services/schedules/service.ts";

/** A schedule in the words of the API. */
type ScheduleView = z.output<typeof scheduleResponseSchema>;

function scheduleWithWarnings(
  record: ScheduleRecord,
  warnings: readonly string[],
): JsonText<ScheduleView> {
  const all = [...warningsOf(record.schedule.spec), ...record.warnings ?? [], ...warnings];
  return new JsonText(withWarnings(scheduleText(record), all));
}

function createdReply(
  record: ScheduleRecord,
  warnings: readonly string[],
): Reply<201, ScheduleView> {
  const location = `/schedule/${encodeURIComponent(record.id)}`;
  return new Reply(201, scheduleWithWarnings(record, warnings), { location });
}

/** What became of a creation; `warnings` are about what was asked for, here and below. */
export function creationResult(
  outcome: Awaited<ReturnType<ScheduleService["create"]>>,
  warnings: readonly string[],
): Reply<201, ScheduleView> | Problem {
  switch (outcome.kind) {
    case "created":
      return createdReply(outcome.record, warnings);
    case "taken": {
      const message = "a schedule with this id exists";
      return fieldProblem("conflict", {
        path: "id",
        message,
        detail: `${message}: ${outcome.id}`,
      });
    }
    default:
      return unmetProblem(outcome, "schedule", "");
  }
}

/** What became of a change of the schedule `id`. */
export function changeResult(
  outcome: ScheduleOutcome,
  id: string,
  warnings: readonly string[] = [],
): JsonText<ScheduleView> | Problem {
  return outcome.kind === "done"
    ? scheduleWithWarnings(outcome.record, warnings)
    : unmetProblem(outcome, "schedule", id);
}

/** What became of a PUT, which may have made the schedule `id`. */
export function replacementResult(
  outcome: ScheduleOutcome & { readonly created?: boolean },
  id: string,
  warnings: readonly string[],
): JsonText<ScheduleView> | Reply<201, ScheduleView> | Problem {
  return outcome.kind === "done" && outcome.created === true
    ? createdReply(outcome.record, warnings)
    : changeResult(outcome, id, warnings);
}

/** The refusal of a key that would promise what schedules don't keep; null when there is none. */
export function idempotencyKeyProblem(headers: Headers): Problem | null {
  if (!headers.has("idempotency-key")) return null;
  const message =
    "only applies to jobs: give the schedule an id and use PUT /schedule/{id}, which is safe " +
    "to retry";
  return invalid([{ path: "Idempotency-Key", message }]);
}
