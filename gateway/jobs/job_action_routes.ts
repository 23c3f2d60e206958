/**
 * JobActions: the routes that apply a command to all jobs of a filter, one bounded call at a time.
 * @module
 */
import type { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { BulkRequest, JobFilter } from "../../services/jobs/requests.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import { forbidden } from "../auth/access_requirements.ts";
import { invalid } from "../http/problem.ts";
import { type Route, route } from "../http/route.ts";
import { ACTION_LIMIT_MAX } from "../limits.ts";
import { openCursor, sealCursor } from "../routes/cursor.ts";
import { BAD_CURSOR } from "../routes/page.ts";
import { iso } from "../schemas/moment.ts";
import { given } from "../schemas/validate.ts";
import {
  jobActionSchema,
  jobFilter,
  jobPurgeActionSchema,
  jobRetryActionSchema,
  jobRunActionSchema,
} from "./job_filter.ts";
import { actionResponseSchema } from "./job_responses.ts";
import { rerunWishOf } from "./rerun_request.ts";

type Command = BulkRequest["command"];
type Action = z.output<typeof jobRetryActionSchema> & z.output<typeof jobPurgeActionSchema>;

const ACTIONS: Record<Command, { readonly summary: string; readonly schema?: z.ZodType<Action> }> =
  {
    retry: { summary: "Retry jobs by filter", schema: jobRetryActionSchema },
    run: {
      summary: "Start retrying jobs by filter, without their backoff",
      schema: jobRunActionSchema,
    },
    cancel: { summary: "Cancel jobs by filter" },
    purge: { summary: "Permanently delete finished jobs by filter", schema: jobPurgeActionSchema },
    dismiss: { summary: "Dismiss failed jobs from the failure inbox; they stay failed" },
    restore: { summary: "Restore dismissed jobs to the failure inbox" },
  };

/** `POST /jobs/retry|run|cancel|purge|dismiss|restore`. */
export function jobActionRoutes(clock: Clock): Route[] {
  return (Object.keys(ACTIONS) as Command[]).map((command) => actionRoute(command, clock));
}

function actionRoute(command: Command, clock: Clock): Route {
  const schema: z.ZodType<Action> = ACTIONS[command].schema ?? jobActionSchema;
  return route({
    method: "POST",
    path: `/jobs/${command}`,
    access: { scope: "write", over: "queues" },
    id: `${command}Jobs`,
    tag: "jobs",
    summary: ACTIONS[command].summary,
    description:
      `At most ${ACTION_LIMIT_MAX} jobs per call: repeat the request with the returned cursor ` +
      "and asOf until the cursor is null. Without a filter, all: true is required.",
    body: { schema },
    responses: {
      200: { description: "How many jobs matched and were changed", schema: actionResponseSchema },
    },
    handle: async ({ body, raw }, { jobs, principal }) => {
      // The number of matches would tell what payloads hold.
      const probe = (["search", "where"] as const).find((name) => body[name] !== undefined);
      if (probe !== undefined && !principal.scopes.has("read")) {
        return forbidden(`${probe} needs the scope read, which the key does not have`, {
          scope: "read",
        });
      }
      const { limit = ACTION_LIMIT_MAX, ids, fromStart, acceptChange, descendants, dryRun } = body;
      const { resumeFlow: resumesFlow, stepBefore: beforeMs, stepAfter: afterMs } = body;
      const period = beforeMs === undefined ? undefined : { beforeMs, ...given({ afterMs }) };
      // A repetition would take the jobs that this request has repaired.
      if (period && period.beforeMs > clock.wallMs()) {
        const message = `must not be in the future: the node's time is ${iso(clock.wallMs())}`;
        return invalid([{ path: "stepBefore", message }]);
      }
      const wish = rerunWishOf(body);
      const filter = jobFilter(command === "run" && !ids ? { state: "retrying", ...body } : body);
      const terms = JSON.stringify([
        filter,
        command,
        ...(fromStart ? ["from start"] : []),
        ...(acceptChange ? ["accept change"] : []),
        ...(wish ? [wish] : []),
        ...(period ? [period] : []),
        ...(resumesFlow ? ["resume flow"] : []),
        ...(descendants ? ["descendants", ids] : []),
      ]);
      const cursor = body.cursor && openCursor(body.cursor, terms);
      if (cursor === undefined && body.cursor !== undefined) return BAD_CURSOR;
      noteForAudit(raw, {
        filter: {
          ...withoutValues(filter),
          ...given({ stepBeforeMs: beforeMs, stepAfterMs: afterMs }),
        },
        ...(wish && { fromStep: wish.step }),
        ...(dryRun && { dryRun }),
      });
      const asOf = iso(body.asOf ?? clock.wallMs() + 1);
      // The cursor has the filter without `inBackoff`, as on nodes of 0.10.0, where it must work too.
      const { state, ...inAnyState } = filter;
      const { first, ...result } = await jobs.bulk({
        filter: state === body.state ? filter : { ...inAnyState, inBackoff: true },
        command,
        limit,
        ...given({ ids, fromStart, acceptChange, resumesFlow, descendants, dryRun, cursor }),
        ...(wish && { fromStep: { ...wish, ...given({ period }), isOneOfMany: true } }),
        ...given({ asOfMs: body.asOf, spreadMs: body.spread }),
      });
      noteForAudit(raw, { matched: result.matched, done: result.done, ids: first });
      if (result.descendants) noteForAudit(raw, { descendants: result.descendants.total });
      return {
        ...result,
        cursor: result.cursor === null ? null : sealCursor(result.cursor, terms),
        ...((dryRun || result.cursor !== null) && { asOf }),
      };
    },
  });
}

/** What is searched for is a part of payloads, which stay out of the audit log. */
function withoutValues({ search, where, ...filter }: JobFilter) {
  return { ...filter, ...(search && { search: true }), ...(where && { where: true }) };
}
