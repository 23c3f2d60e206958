/**
 * Rehearsal: what the API would say of a job's fields, without asking it.
 *
 * Not here: what only a node knows, such as ids that are taken and handlers that are missing.
 * @module
 */
import { writeJson } from "../../../sdk/typescript/client/json_text.ts";
import type { Problem } from "../../http/problem.ts";

/** What is wrong with a job, and what may be meant otherwise. */
export interface Rehearsed {
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

/** Loads the API's rules, which no other command needs. */
export async function rehearsal(): Promise<(job: unknown) => Rehearsed> {
  const [body, problem, parser, spec, limits, { jobWarnings }] = await Promise.all([
    import("../../http/json_body.ts"),
    import("../../http/problem.ts"),
    import("./submission_parser.ts"),
    import("../../../actors/job/spec.ts"),
    import("../../limits.ts"),
    import("../../schemas/request_warnings.ts"),
  ]);
  const submissions = new parser.SubmissionParser({ wallMs: Date.now }, {
    retention: spec.RETENTION_DEFAULT,
    retryOf: () => undefined,
    valueBytesMax: limits.GATEWAY_LIMITS.valueBytesMax,
  });
  return (job) => {
    const sent = body.parseJson(writeJson(job), limits.JSON_DEPTH_MAX);
    if (sent instanceof problem.Problem) return { problems: problemsOf(sent), warnings: [] };
    const submission = submissions.parse(asRehearsed(sent.value), {
      idempotencyKey: null,
      traceId: null,
    });
    return {
      problems: submission instanceof problem.Problem ? problemsOf(submission) : [],
      warnings: jobWarnings(sent.value, {}),
    };
  };
}

/** An item's handler may declare the `wait` that it lacks, and an import sends its id as its idempotency key. */
function asRehearsed(job: unknown): unknown {
  const { collect } = Object(job) as { readonly collect?: unknown };
  if (typeof collect !== "object" || collect === null || Array.isArray(collect)) return job;
  const { id: _, ...item } = job as { readonly id?: unknown };
  return { ...item, collect: { wait: 0, ...collect } };
}

function problemsOf({ more: { errors = [] } }: Problem): string[] {
  return errors.map(({ path, message }) => `${path || "job"}: ${message}`);
}
