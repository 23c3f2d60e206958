/**
 * ReplayRoutes: `GET /replays` and `POST /replays`, with which a library tries new code on waiting jobs. Both only read.
 * @module
 */
import { z } from "../../deps.ts";
import { invariant } from "../../runtime/fault.ts";
import type { Principal } from "../../services/access/permissions.ts";
import type { ReplayService } from "../../services/replays/replay_service.ts";
import { missing } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { openCursor, sealCursor } from "../routes/cursor.ts";
import { BAD_CURSOR } from "../routes/page.ts";
import { jobId, simpleName } from "../schemas/fields.ts";
import { Refused } from "../../services/refused.ts";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { readReport, WORK_BYTES_MAX } from "./work_request.ts";
import { attemptView, workAnswerSchema } from "./worker_views.ts";

const description = "It changes nothing. See Trial replay in spec/worker-protocol-workflows.md.";

const pageSchema = z.object({
  attempts: workAnswerSchema.shape.attempts,
  skipped: z.array(z.object({ jobId: z.string(), queue: z.string(), reason: z.string() }))
    .meta({ description: "Unfinished jobs with a history that can't be replayed safely." }),
  cursor: z.string().nullable().meta({ description: "Only null ends the list." }),
}).meta({ id: "ReplayPage" });

const reportSchema = z.looseObject({ token: jobId, kind: z.enum(["submit", "outcomes"]) })
  .meta({ id: "ReplayReport" });

export function replayRoutes(replays: ReplayService): Route[] {
  return [
    route({
      method: "GET",
      path: "/replays",
      access: { scope: "read", over: "queues" },
      id: "listReplays",
      tag: "operations",
      summary: "List a handler's waiting jobs with their histories, for a trial replay",
      description,
      query: z.strictObject({ name: simpleName, cursor: z.string().optional() }),
      responses: { 200: { description: "A page, which may be empty", schema: pageSchema } },
      handle: async ({ query: { name, cursor: sealed } }, { jobs, principal }) => {
        assertHandler(principal, name);
        const terms = `replays ${name}`;
        const cursor = sealed === undefined ? undefined : openCursor(sealed, terms);
        if (sealed !== undefined && cursor === undefined) return BAD_CURSOR;
        const page = await replays.page(jobs, { name, cursor });
        return {
          attempts: page.attempts.map(attemptView),
          skipped: page.skipped,
          cursor: page.cursor && sealCursor(page.cursor, terms),
        };
      },
    }),
    route({
      method: "POST",
      path: "/replays",
      access: { scope: "read", over: "queues" },
      id: "answerReplay",
      tag: "operations",
      summary: "Get a submission's id or a fan-out's outcomes, for a trial replay",
      description,
      body: { schema: reportSchema, bytesMax: WORK_BYTES_MAX },
      responses: {
        200: { description: "The verdict", schema: workAnswerSchema.shape.verdicts.element },
        404: { description: "The job no longer exists" },
      },
      handle: async ({ body }, { jobs, principal }) => {
        const record = await jobs.get(body.token);
        if (record === undefined) return missing("job", body.token);
        assertHandler(principal, record.job.spec.name);
        const report = readReport(body, { nowMs: 0, valueBytesMax: VALUE_BYTES_MAX });
        if (typeof report === "string") return { verdict: "refused" as const, message: report };
        if (report.kind === "submit") return replays.submission(record, report.call);
        invariant(
          report.kind === "wait" && report.request.kind === "outcomes",
          "the schema has two kinds",
        );
        return await replays.outcomes(record, report.request);
      },
    }),
  ];
}

function assertHandler({ limits }: Principal, name: string): void {
  if (limits?.handlers?.includes(name) !== false) return;
  throw new Refused(
    "not-permitted",
    `this key may not replay jobs of "${name}": add it to the key's handlers`,
  );
}
