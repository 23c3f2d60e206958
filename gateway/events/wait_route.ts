/**
 * WaitRoute: `POST /jobs/wait`, one connection that waits for many jobs.
 *
 * Intuition: a streamed response costs much more than a plain one, and many jobs end within moments. So the response
 * begins a little later, and is streamed only if there is still something to wait for.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { isActorId } from "../../runtime/ids.ts";
import { AUDIT_IDS_MAX } from "../../services/limits.ts";
import { type Audit, originOf } from "../audit/audit.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import type { Caller } from "../auth/access_requirements.ts";
import { addressOf } from "../http/connection.ts";
import { WAIT_PATH } from "../http/lifecycle.ts";
import type { Unexpected } from "../http/refusals.ts";
import { type Route, route, type RouteRequest } from "../http/route.ts";
import { EVENT_REREAD_MS, WAIT_HOLD_MS, WAIT_IDS_MAX, WAIT_IDS_PER_STREAM } from "../limits.ts";
import {
  EVENT_STREAM_TYPE,
  eventResponse,
  type EventStreams,
  TOO_MANY_STREAMS,
} from "./event_streams.ts";
import { JobEnds } from "./job_ends.ts";

/** What the route needs. */
export interface WaitDeps {
  readonly clock: Clock;
  readonly streams: EventStreams;
  readonly audit: Audit | undefined;
  readonly unexpected: Unexpected;
}

const waitRequestSchema = z.strictObject({
  ids: z.array(z.string().refine(isActorId, "must be the id of a job"))
    .min(1, "must have at least one id")
    .max(WAIT_IDS_MAX, `must be at most ${WAIT_IDS_MAX} ids`),
}).meta({ id: "WaitRequest" });

const OPERATION = "waitForJobs";
const ENCODER = new TextEncoder();
/** Sent when nothing has ended yet, so that the headers reach the client. */
const WAITING = ": waiting\n\n";

/** `POST /jobs/wait`. */
export function waitRoute({ clock, streams, audit, unexpected }: WaitDeps): Route {
  return route({
    method: "POST",
    path: WAIT_PATH,
    access: { scope: "read", over: "queues" },
    id: OPERATION,
    tag: "jobs",
    summary: "Wait until jobs have ended",
    description:
      "Sends a `job` event with the whole job as soon as it has completed, failed or been " +
      "cancelled, or a `problem` event if it doesn't exist or can't be read. The event's id is " +
      `the job's. The response ends when all are reported, or after ${EVENT_REREAD_MS / 1_000} ` +
      "s with an `again` event: then ask again for the rest. The problem of a job whose retention " +
      "is 0 has the `outcome` of its last event, while the node holds that.",
    body: { schema: waitRequestSchema },
    responses: { 200: { description: "Server-sent events", type: EVENT_STREAM_TYPE } },
    handle: async (request, caller) => {
      const { ids } = request.body;
      const closed = streams.track(Math.ceil(ids.length / WAIT_IDS_PER_STREAM), () => ends.close());
      if (closed === undefined) return TOO_MANY_STREAMS;
      if (audit !== undefined && caller.principal.auditReads) {
        auditIds(ids, { audit, request, caller });
      }
      const ends = new JobEnds({ caller, clock, unexpected, closed });
      ends.begin(ids);
      const first = ends.next();
      const early = await new Promise<string | undefined>((resolve) => {
        const timer = clock.after(WAIT_HOLD_MS, () => resolve(undefined));
        void first.then((text) => (timer.cancel(), resolve(text)));
      });
      if (early !== undefined && ends.isOver) return eventResponse(early);
      ends.readPutOff();
      return eventResponse(streamOf(ends, first));
    },
  });
}

/** Names every job in the audit log: the first ones in the request's own line, the others in further lines. */
function auditIds(
  ids: readonly string[],
  { audit, request: { raw, context }, caller: { principal } }: {
    readonly audit: Audit;
    readonly request: RouteRequest;
    readonly caller: Caller;
  },
): void {
  noteForAudit(raw, { ids });
  const facts = { who: principal.name, action: OPERATION, target: WAIT_PATH, status: 200 };
  const origin = originOf(raw.headers, addressOf(context));
  for (let at = AUDIT_IDS_MAX; at < ids.length; at += AUDIT_IDS_MAX) {
    audit.record({ ...facts, ...origin, ids: ids.slice(at, at + AUDIT_IDS_MAX) });
  }
}

function streamOf(ends: JobEnds, first: Promise<string>): ReadableStream<Uint8Array> {
  let next: Promise<string> | undefined = first;
  let isCancelled = false;
  return new ReadableStream<Uint8Array>({
    start: (controller) => controller.enqueue(ENCODER.encode(WAITING)),
    async pull(controller) {
      const text = await (next ?? ends.next());
      next = undefined;
      if (isCancelled) return;
      if (text !== "") controller.enqueue(ENCODER.encode(text));
      if (ends.isOver) controller.close();
    },
    cancel() {
      isCancelled = true;
      ends.close();
    },
  });
}
