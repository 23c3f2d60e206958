/**
 * DeclaredSchedule: reads the `schedule` of a handler by the rules of `PUT /schedule/{id}`.
 *
 * Only what never changes is checked here, so that a handler doesn't stop loading when its schedule has ended.
 * Not here: storing it (services/declarations/).
 * @module
 */
import type { DeclaringHandler } from "../../actors/declaration/live.ts";
import { scheduleList } from "../../actors/declaration/worker_handler.ts";
import { InvalidRuleError } from "../../actors/schedule/recurrence/occurrence.ts";
import { recurrenceOf } from "../../actors/schedule/recurrence/recurrence.ts";
import { z } from "../../deps.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import { scanJson } from "../../runtime/json/scan.ts";
import { RETENTION_DEFAULT } from "../../actors/job/spec.ts";
import type { DeclaredSchedule } from "../../services/declarations/declaration_writer.ts";
import { NO_CANCEL_AFTER_RULE, scheduledCollectOption } from "../jobs/collect_request.ts";
import { declaredOptionsShape, defaultOptionsSchema, withDefaults } from "../jobs/job_options.ts";
import { type JobDefaults, jobShape } from "../jobs/job_request.ts";
import { JSON_DEPTH_MAX } from "../limits.ts";
import { check, type Checked, type FieldError, refused } from "../schemas/validate.ts";
import { withOwnOptions } from "./own_options.ts";
import { scheduleId, scheduleSpec } from "./schedule_request.ts";
import { checkTiming, timingShape } from "./schedule_timing.ts";

type ScheduledHandler = Omit<DeclaringHandler, "retry">;

const { queue: _, ...optionsShape } = declaredOptionsShape;

const handlerSchema = z.object({
  name: jobShape.name,
  queue: jobShape.queue,
  schedule: z.strictObject({
    id: scheduleId.optional(),
    payload: jobShape.payload.refine(
      (value) => scanJson(JSON.stringify(value ?? null)).depth <= JSON_DEPTH_MAX,
      `must be nested at most ${JSON_DEPTH_MAX} levels deep`,
    ),
    paused: z.boolean("must be true or false").optional(),
    ...optionsShape,
    collect: scheduledCollectOption,
    ...timingShape,
  }, "must be an object").superRefine(checkTiming),
});

/** The schedules that a handler declares. The paths of errors begin at the handler. */
export function readDeclaredSchedules(
  handler: ScheduledHandler,
  retention: JobDefaults["retention"],
): Checked<DeclaredSchedule[]> {
  const payloads = [handler.schedulePayload].flat();
  const value: DeclaredSchedule[] = [];
  for (const [at, schedule] of scheduleList(handler.schedule).entries()) {
    const place = Array.isArray(handler.schedule) ? `schedule[${at}]` : "schedule";
    const read = readOne({ ...handler, schedule }, { written: payloads[at] ?? null, retention });
    if (!read.ok) {
      const errors = read.errors.map((one) => ({
        ...one,
        path: one.path.replace(/^schedule/, place),
      }));
      return { ...read, errors };
    }
    if (value.some(({ id }) => id === read.value.id)) {
      return refused(`${place}.id`, "each schedule of a handler needs an id of its own");
    }
    value.push(read.value);
  }
  return { ok: true, value };
}

function readOne(
  handler: ScheduledHandler,
  { written, retention }: { written: string | null } & Pick<JobDefaults, "retention">,
): Checked<DeclaredSchedule> {
  const checked = check(handlerSchema, handler);
  if (!checked.ok) return checked;
  const { name, queue, schedule } = checked.value;
  const { id = name, payload: parsed, paused = false, ...fields } = schedule;
  const payload = written === null ? parsed : new JsonPart(written);
  // Without retry rules of their own, its jobs follow the handler's.
  const defaults = { retention, retryOf: () => undefined, optionsOf: () => handler.options };
  const made = scheduleSpec({ timing: fields, job: { ...fields, name, queue, payload } }, defaults);
  if (!made.ok) {
    const errors = made.errors.map((one) =>
      one.path === "collect" ? { ...one, path: "schedule.collect" } : one
    );
    return { ok: false, errors };
  }
  try {
    recurrenceOf(made.spec, { anchorMs: 0, excluded: () => false });
  } catch (error) {
    if (!(error instanceof InvalidRuleError)) throw error;
    return refused(`schedule.${error.field}`, error.message);
  }
  // The handler's options change with the declaration, so only the node's defaults are left to follow.
  const named = withDefaults({ ...fields, name, retry: undefined }, handler.options);
  if (!named.ok) return named;
  const job = withOwnOptions(made.spec.job, named.value, { defaults });
  return { ok: true, value: { id, spec: { ...made.spec, job }, paused } };
}

/** What is wrong with a handler's schedule, if it has one. */
export function declaredScheduleErrors(handler: ScheduledHandler): readonly FieldError[] {
  // The node's settings only fill in values, so they make no schedule right or wrong.
  const read = readDeclaredSchedules(handler, RETENTION_DEFAULT);
  return read.ok ? [] : read.errors;
}

/** What is wrong with the job options or the schedule of a handler that the node loads itself. */
export function declarationProblems(handler: ScheduledHandler): readonly string[] {
  const options = check(defaultOptionsSchema, handler.options ?? {});
  if (options.ok && options.value.collect && options.value.sla?.cancelAfter !== undefined) {
    return [`sla.cancelAfter: ${NO_CANCEL_AFTER_RULE}`];
  }
  return (options.ok ? declaredScheduleErrors(handler) : options.errors).map(({ path, message }) =>
    `${path}: ${message}`
  );
}
