/**
 * Unreadable records: `DELETE /unreadable/{id}` for any kind, and the usual requests that replace or delete one.
 * @module
 */
import { apiKeyActorId } from "../../actors/api_key/behaviour.ts";
import { calendarActorId } from "../../actors/calendar/behaviour.ts";
import { flowActorId } from "../../actors/flow/ids.ts";
import { queueId } from "../../actors/queue/behaviour.ts";
import { scheduleActorId } from "../../actors/schedule/ids.ts";
import { webhookActorId } from "../../actors/webhook/ids.ts";
import { z } from "../../deps.ts";
import { UnreadableRecord } from "../../runtime/unreadable.ts";
import type { RecordService } from "../../services/records/record_service.ts";
import { Problem } from "../http/problem.ts";
import { missing } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";

/** The record that a request replaces or deletes, by the one parameter of its path. */
const RECORD_OF: Readonly<Record<string, (name: string) => string>> = {
  "DELETE /job/{id}": (id) => id,
  "DELETE /flow/{id}": flowActorId,
  "PUT /schedule/{id}": scheduleActorId,
  "DELETE /schedule/{id}": scheduleActorId,
  "DELETE /calendar/{name}": calendarActorId,
  "PUT /queue/{name}": queueId,
  "DELETE /webhook/{id}": webhookActorId,
  "DELETE /key/{name}": apiKeyActorId,
};

const DELETED = { 204: { description: "Its record could not be read, and was deleted" } };

/** `DELETE /unreadable/{id}`. */
export function unreadableRoute(records: RecordService): Route {
  return route({
    method: "DELETE",
    path: "/unreadable/{id}",
    access: { scope: "admin", over: "cluster" },
    id: "deleteUnreadable",
    tag: "operations",
    summary: "Delete a stored record of any kind that can't be read",
    description: "`orrery doctor`, the log and error responses report the ids of such records.",
    params: z.strictObject({ id: z.string().min(1) }),
    responses: {
      ...DELETED,
      409: { description: "The record is readable, so it was not deleted" },
    },
    handle: async ({ params: { id } }) => {
      const outcome = await records.deleteUnreadable(id);
      if (outcome === "missing") return missing("record", id);
      if (outcome === "deleted") return new Response(null, { status: 204 });
      return new Problem("conflict", `the record ${id} is readable, so it was not deleted`);
    },
  });
}

/**
 * `plain`, which deletes its record if it finds that unreadable; a PUT is then handled again. Nobody can tell the
 * namespace of such a record, so keys with namespaces only get the error.
 */
export function withRepair(plain: Route, records: RecordService): Route {
  const recordOf = RECORD_OF[`${plain.method} ${plain.path}`];
  if (recordOf === undefined) return plain;
  const deletes = plain.method === "DELETE";
  return {
    ...plain,
    responses: { ...plain.responses, ...(deletes && DELETED) },
    handle: async (request, caller) => {
      if (caller.principal.namespaces !== null) return await plain.handle(request, caller);
      const isOwn = (id: unknown): id is string =>
        id !== undefined && id === recordOf(Object.values(request.params as object)[0]);
      let id: unknown;
      try {
        const result = await plain.handle(request, caller);
        id = result instanceof Problem ? result.more.members?.["record"] : undefined;
        if (!isOwn(id)) return result;
      } catch (error) {
        id = error instanceof UnreadableRecord ? error.id : undefined;
        if (!isOwn(id)) throw error;
      }
      const outcome = await records.deleteUnreadable(id);
      if (deletes && outcome === "deleted") return new Response(null, { status: 204 });
      return await plain.handle(request, caller);
    },
  };
}
