/**
 * Submission: adds jobs. As in BullMQ, one whose id or deduplication id is taken is no error.
 * @module
 */
import { Buffer } from "node:buffer";
import { type ItemProblem, RefusedError } from "../client.ts";
import { warnOnce } from "./differences.ts";
import { checkOptions, fieldsOf, type JobFields, type Origin } from "./job_fields.ts";
import type { Link } from "./link.ts";
import { shownIdOf } from "./names.ts";
import type { JobsOptions } from "./options.ts";

interface NewJob extends Origin {
  readonly data: unknown;
}

/** Resolves with the id of the job, or of the one that was there. */
export async function submit(link: Link, job: NewJob): Promise<string> {
  const { name, payload, ...options } = requestOf(link, job);
  try {
    return idOf(link, job, (await link.client.submit(name, payload, options)).id);
  } catch (error) {
    const holder = error instanceof RefusedError ? holderOf(error.problem, options) : undefined;
    if (holder === undefined) throw error;
    return idOf(link, job, holder);
  }
}

/** Adds them in their order. If one is refused, it rejects; the others are added. */
export async function submitAll(link: Link, jobs: readonly NewJob[]): Promise<string[]> {
  const requests = jobs.map((job) => requestOf(link, job));
  return (await link.client.submitMany(requests)).map((outcome, at) => {
    const [job, request] = [jobs[at]!, requests[at]!];
    if (outcome.kind === "accepted") return idOf(link, job, outcome.job.id);
    const holder = outcome.kind === "exists" ? request.id : holderOf(outcome.problem, request);
    if (holder !== undefined) return idOf(link, job, holder);
    warnOnce("bulk");
    const detail = `jobs[${at}] (${job.name}): ${outcome.problem.detail}`;
    throw new RefusedError({ type: "about:blank", ...outcome.problem, detail });
  });
}

/** The data as BullMQ would store it. Throws if it exceeds the job's own limit. */
export function payloadOf(data: unknown, { sizeLimit }: JobsOptions): unknown {
  const text = JSON.stringify(data === undefined ? {} : data) ?? "{}";
  const bytes = sizeLimit ? Buffer.byteLength(text) : 0;
  if (bytes > sizeLimit!) {
    throw new Error(`the job's data has ${bytes} bytes, but its sizeLimit is ${sizeLimit}`);
  }
  return JSON.parse(text);
}

function requestOf(
  link: Link,
  { name, data, opts, timestamp }: NewJob,
): JobFields & { payload: unknown } {
  checkOptions(opts);
  if (opts.repeat && !opts.repeatJobKey) {
    throw new Error("`repeat` works only in `queue.add`: use that, or `upsertJobScheduler`");
  }
  const fields = fieldsOf(link.queue, { name: String(name), opts, timestamp });
  return Object.assign(fields, { payload: payloadOf(data, opts) });
}

/** The id of the job that has the id or the key, if that is why the request was refused. */
function holderOf(problem: ItemProblem, { id }: Pick<JobFields, "id">): string | undefined {
  const { status, errors, takenBy, id: holder } = problem as RefusedError["problem"];
  if (status !== 409 || takenBy !== undefined) return undefined;
  return errors?.[0]?.path === "id" ? id : typeof holder === "string" ? holder : undefined;
}

/** An id that was cut can't be read back from the stored one. */
function idOf({ queue }: Link, { opts }: NewJob, stored: string): string {
  const isOwn = opts.jobId && !(opts.deduplication ?? opts.debounce);
  return isOwn ? opts.jobId! : shownIdOf(queue, stored);
}
