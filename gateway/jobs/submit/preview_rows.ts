/**
 * PreviewRows: `POST /jobs/preview`, what submitting the rows of a file would do. The dashboard and `orrery import` ask
 * it for their dry runs, and before they submit.
 *
 * Invariant: submit.PR1. Only a caller who may read a job learns whether a row differs from it.
 * Not here: what only the moment of the submission decides: quotas, and unique, debounce and throttle keys.
 * @module
 */
import { isItem } from "../../../actors/job/collect/list.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { z } from "../../../deps.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { parseExact } from "../../../runtime/json/numbers.ts";
import { Pacer } from "../../../runtime/pacer.ts";
import { isSameValue, rowIdOf } from "../../../services/import/row_identity.ts";
import { mapConcurrently } from "../../../services/jobs/concurrently.ts";
import type { Submission } from "../../../services/jobs/service.ts";
import { prepareFingerprints } from "../../../services/jobs/submit/fingerprint.ts";
import { Refused } from "../../../services/refused.ts";
import type { Caller } from "../../auth/access_requirements.ts";
import { Problem } from "../../http/problem.ts";
import { failureProblem, fieldProblem, type Unexpected } from "../../http/refusals.ts";
import { type Route, route } from "../../http/route.ts";
import { BATCH_SUBMISSIONS_MAX, JSON_DEPTH_MAX } from "../../limits.ts";
import { jobWarnings, senderOf } from "../../schemas/request_warnings.ts";
import { jobRequestSchema } from "../job_request.ts";
import { previewResponseSchema } from "../job_responses.ts";
import { type SubmissionParser, submissionProblem } from "./submission_parser.ts";

/** What the route needs. */
export interface PreviewDeps {
  readonly clock: Clock;
  readonly submissions: SubmissionParser;
  readonly bodyBytesMax: number;
  readonly unexpected: Unexpected;
}

const PATH = "/jobs/preview";
/** No payload is this many times as long as another spelling of it. It bounds the work of a comparison. */
const SPELLING_FACTOR_MAX = 8;

const previewOf = <Job extends z.ZodType>(job: Job) =>
  z.strictObject({
    rows: z.array(z.strictObject({
      job,
      rowKey: z.string().max(100).optional().meta({
        description: "From `POST /files/jobs`. A job without an `id`, `unique`, `debounce` or " +
          "`throttle` gets an id that is made of it.",
      }),
    })).max(BATCH_SUBMISSIONS_MAX, `must be at most ${BATCH_SUBMISSIONS_MAX} rows`),
  });

type Row = { readonly job: unknown; readonly rowKey?: string | undefined };
type Outcome = z.output<typeof previewResponseSchema>["outcomes"][number];

/** A row's submission, with its id or its item's idempotency key. */
interface Named {
  readonly submission: Submission;
  readonly id: string | undefined;
  readonly isOfContent: boolean;
}

/** `POST /jobs/preview`. */
export function previewRoute(deps: PreviewDeps): Route {
  return route({
    method: "POST",
    path: PATH,
    access: { scope: "write", over: "queues" },
    id: "previewJobs",
    tag: "jobs",
    summary: "Tell which rows of an import are new, exist or would be refused",
    description: "Submits nothing. Quotas and the keys of `unique`, `debounce` and `throttle` " +
      "are only checked by a submission.",
    body: {
      schema: previewOf(z.unknown()),
      shown: previewOf(jobRequestSchema),
      bytesMax: deps.bodyBytesMax,
      hasPayload: true,
      // A job is three levels deeper here than in a request of its own.
      depthMax: JSON_DEPTH_MAX + 3,
    },
    responses: {
      200: { description: "The outcome of each row, in order", schema: previewResponseSchema },
    },
    handle: async ({ body: { rows }, raw }, caller) => {
      const [pacer, sender] = [new Pacer(deps.clock), senderOf(raw)];
      await prepareFingerprints(rows.map(({ job }) => job), pacer);
      const parsed = await pacer.map(
        rows,
        (row) => ({ row, named: namedOf(row, { ...deps, caller }) }),
      );
      // Rows that are read at the same time share a pause.
      let paused: Promise<unknown> | undefined;
      const pause = () => paused ??= pacer.pause()?.then(() => paused = undefined);
      const outcomes = await mapConcurrently(parsed, async ({ row: { job }, named }) => {
        if (named instanceof Problem) return refused(named);
        const outcome = await outcomeOf(named, { job, caller, pause }).catch((error) => {
          if (!(error instanceof Refused)) throw error;
          return refused(failureProblem(error, { ...deps, where: `POST ${PATH}` }));
        });
        const warnings = outcome.status === 202 ? jobWarnings(job, sender) : [];
        return warnings.length > 0 ? { ...outcome, warnings: [...warnings] } : outcome;
      });
      return { outcomes };
    },
  });
}

function namedOf(
  { job, rowKey }: Row,
  { submissions, caller: { principal } }: PreviewDeps & { readonly caller: Caller },
): Named | Problem {
  const context = { idempotencyKey: null, traceId: null, caller: principal };
  const { id, ...others } = Object(job) as { readonly id?: string; readonly queue?: string };
  let submission = submissions.parse(job, context);
  if (submission instanceof Problem && isItemWithId(submission)) {
    submission = submissions.parse(others, { ...context, idempotencyKey: id! });
  }
  if (submission instanceof Problem) return submission;
  const { spec, naming } = submission;
  if (rowKey === undefined || naming.kind !== "generated") {
    return { submission, id, isOfContent: false };
  }
  // Ids are the cluster's, and two teams may import the same row into their own default queues.
  const rowId = rowIdOf(rowKey, principal.namespaces === null ? others.queue : spec.queue);
  const byRow = isItem(spec)
    ? { kind: "idempotent", key: rowId } as const
    : { kind: "own", id: rowId } as const;
  return { submission: { spec, naming: byRow }, id: rowId, isOfContent: true };
}

function isItemWithId({ more: { errors = [] } }: Problem): boolean {
  return errors.some(({ path, code }) => path === "id" && code === "not-for-items");
}

async function outcomeOf(
  { submission, id, isOfContent }: Named,
  { job, caller, pause }: {
    readonly job: unknown;
    readonly caller: Caller;
    readonly pause: () => unknown;
  },
): Promise<Outcome> {
  const holder = await caller.jobs.findHolder(submission);
  await pause();
  const name = {
    ...(id !== undefined && { id }),
    ...(submission.naming.kind === "idempotent" && { isItem: true as const }),
  };
  if (holder === undefined) return { status: 202, ...name };
  if (holder.kind === "others") {
    return refused(submissionProblem({ kind: "taken", id: id!, why: holder.why }));
  }
  const differs = holder.kind === "item"
    ? !isOfContent && !holder.isSame && "other values or options"
    : caller.principal.scopes.has("read") && // (submit.PR1)
      differenceOf(holder.record.job.spec, { spec: submission.spec, job });
  if (!differs) return { status: 200, ...name };
  const message = isOfContent
    ? `this row was imported before as the job ${id}, which has ${differs}`
    : `${id} belongs to a different ${holder.kind}, which has ${differs}. Give the row another ` +
      "id, or put its id into the payload";
  return { ...refused(fieldProblem("conflict", { path: "id", message })), ...name };
}

/** In what the stored job differs from a row. An option that the row doesn't name has a default, which may change. */
function differenceOf(
  stored: JobSpec,
  { spec, job }: { readonly spec: JobSpec; readonly job: unknown },
): string | false {
  const names = (field: string) => Object(job)[field] !== undefined;
  if (stored.name !== spec.name) return "another handler";
  if (names("queue") && stored.queue !== spec.queue) return "another queue";
  if (names("runAt") && stored.runAtMs !== spec.runAtMs) return "another time";
  if (names("concurrencyKey") && stored.concurrencyKey !== spec.concurrencyKey) {
    return "another concurrencyKey";
  }
  const isSame = stored.payload === spec.payload ||
    stored.payload.length <= spec.payload.length * SPELLING_FACTOR_MAX &&
      isSameValue(parseExact(stored.payload), parseExact(spec.payload));
  return !isSame && "other values in its payload";
}

function refused(problem: Problem): Outcome {
  return {
    status: problem.status,
    problem: problem.document(PATH) as NonNullable<Outcome["problem"]>,
  };
}
