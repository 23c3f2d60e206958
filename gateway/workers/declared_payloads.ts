/**
 * DeclaredPayloads: keeps the payloads of a worker's schedules as they were written. They are the only values of users
 * that `POST /work` doesn't carry in a string.
 * @module
 */
import { scheduleList, type WorkerHandler } from "../../actors/declaration/worker_handler.ts";
import { JsonPart, parseWithParts } from "../../runtime/json/part.ts";
import { parseWithDigitsAsText } from "../../runtime/json/values.ts";

interface Schedule {
  readonly payload?: unknown;
}

/** A request that is not validated yet. */
interface Work {
  worker?: { readonly handlers?: unknown } | null;
}

/** Parses a request, in which these payloads become {@link JsonPart}s, and the long integers of errors text. */
export function parseWork(text: string): unknown {
  const work = parseWithDigitsAsText(text) as Work | null;
  const handlers = work?.worker?.handlers;
  if (!Array.isArray(handlers) || !handlers.some((one) => hasPayload(one?.schedule))) {
    return work;
  }
  return { ...work, worker: (parseWithParts(text, "payload") as Work).worker };
}

function hasPayload(schedule: unknown): boolean {
  return scheduleList(schedule).some((one) => (one as Schedule | null)?.payload !== undefined);
}

/** The fields for a valid `schedule` from such a request, in a form that can be sent to other nodes. */
export function scheduleFields(
  schedule: unknown,
): Pick<WorkerHandler, "schedule" | "schedulePayload"> {
  if (schedule === undefined) return {};
  if (!Array.isArray(schedule)) return fieldsOfOne(schedule as Schedule);
  const each = schedule.map(fieldsOfOne);
  return {
    schedule: each.map((one) => one.schedule),
    schedulePayload: each.map((one) => one.schedulePayload ?? null),
  };
}

function fieldsOfOne(schedule: Schedule): { schedule: Schedule; schedulePayload?: string } {
  const written = schedule.payload;
  if (!(written instanceof JsonPart)) return { schedule };
  const payload: unknown = JSON.parse(written.text);
  return {
    schedule: { ...schedule, payload },
    ...(JSON.stringify(payload) !== written.text && { schedulePayload: written.text }),
  };
}
