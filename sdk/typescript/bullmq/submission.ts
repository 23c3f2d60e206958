/**
 * Submission: adds jobs. As in BullMQ, one whose id or deduplication id is taken is no error.
 * @module
 */
import { Buffer } from "node:buffer";
import { isDeepStrictEqual } from "node:util";
import { type ItemProblem, type Job as StoredJob, RefusedError } from "../client.ts";
import { warnOnce } from "./differences.ts";
import type { IntegerIds } from "./integer_ids.ts";
import {
  checkOptions,
  deduplicationOf,
  fieldsOf,
  type JobFields,
  keepOf,
  optionsIn,
  type Origin,
  originOf,
} from "./job_fields.ts";
import { isUnanswered, type Link, TRIES_MAX } from "./link.ts";
import { shownIdOf, storedIdOf } from "./names.ts";
import { unless } from "./unless.ts";

interface NewJob extends Origin {
  readonly data: unknown;
}

type JobRequest = JobFields & { readonly payload: unknown };

/** Resolves with the id of the job, or of the one that was there. */
export async function submit(
  link: Link,
  job: NewJob,
  { unique, integerIds }: Pick<JobFields, "unique"> & { integerIds?: IntegerIds | undefined } = {},
): Promise<string> {
  const request = Object.assign(requestOf(link, job), unique && { unique });
  const preparing = link.prepare([request]);
  if (preparing) await preparing;
  if (integerIds) assignIds(link, [request], await integerIds.take(link, [job]));
  return idOf(link, job, await send(link, request));
}

/** Adds them in their order. If one is refused, it rejects; the others are added. */
export async function submitAll(
  link: Link,
  jobs: readonly NewJob[],
  integerIds: IntegerIds | undefined,
): Promise<string[]> {
  const requests = jobs.map((job) => requestOf(link, job));
  const preparing = link.prepare(requests);
  if (preparing) await preparing;
  if (integerIds) assignIds(link, requests, await integerIds.take(link, jobs));
  const outcomes = await link.sharedPatientClient.submitMany(requests, {
    signal: link.patience.signal,
  });
  const ids = await Promise.all(outcomes.map((outcome, at) => {
    if (outcome.kind === "accepted") {
      const { id, deduplicated } = outcome.job;
      return deduplicated ? announced(link, requests[at]!, id) : id;
    }
    const detail = `jobs[${at}] (${jobs[at]!.name}): ${outcome.problem.detail}`;
    const error = new RefusedError({ type: "about:blank", ...outcome.problem, detail });
    return recover(link, requests[at]!, { error, tries: 1 }).catch((error) => {
      warnOnce("bulk");
      throw error;
    });
  }));
  return ids.map((id, at) => idOf(link, jobs[at]!, id));
}

function assignIds(link: Link, requests: JobRequest[], ids: readonly (string | undefined)[]): void {
  ids.forEach((id, at) => id && Object.assign(requests[at]!, { id: storedIdOf(link.queue, id) }));
}

/** Tells whether the application has chosen the id, so that a job which has it stands for this one. */
function hasOwnId({ metadata }: JobRequest): boolean {
  return !!optionsIn(metadata).jobId;
}

/** Resolves with the stored id. */
async function send(link: Link, request: JobRequest, tries = 1): Promise<string> {
  const { name, payload, ...options } = request;
  try {
    const { id, deduplicated } = await link.sharedPatientClient.submit(
      name,
      payload,
      Object.assign(options, { signal: link.patience.signal }),
    );
    return deduplicated ? announced(link, request, id) : id;
  } catch (error) {
    return await recover(link, request, { error, tries });
  }
}

/** The same after a try that has failed. */
async function recover(
  link: Link,
  request: JobRequest,
  { error, tries }: { readonly error: unknown; readonly tries: number },
): Promise<string> {
  const holder = error instanceof RefusedError ? holderOf(error.problem, request) : undefined;
  if (holder !== undefined) {
    if (holder === request.id && !hasOwnId(request)) return await confirmed(link, request);
    const isFreed = tries < TRIES_MAX && await removeLeftover(link, request, holder);
    return isFreed ? await send(link, request, tries + 1) : announced(link, request, holder);
  }
  if (tries === TRIES_MAX || !mayResend(request, error)) throw error;
  warnOnce("lost-answer");
  return await send(link, request, tries + 1);
}

/**
 * Resolves with a generated id that is taken, because a proxy or the runtime has repeated the request. Rejects if another
 * job has it, which only a program that ignores the reservations can cause.
 */
async function confirmed(link: Link, { id, name, payload }: JobRequest): Promise<string> {
  const job = await link.read(id!);
  if (!job || job.name === name && isDeepStrictEqual(job.payload, payload)) return id!;
  throw new Error(
    `the job ${name} was not added, because another job has its generated id ${id}: add it again`,
  );
}

/** Announces that the job `holder` stands for the request, and returns it. */
function announced(link: Link, { id, name, metadata }: JobRequest, holder: string): string {
  const { opts = {} } = originOf(name, metadata) ?? {};
  const jobId = shownIdOf(link.queue, holder);
  const deduplicationId = deduplicationOf(opts)?.id;
  if (holder === id) link.announce("duplicated", { jobId });
  else if (deduplicationId !== undefined) {
    link.announce("debounced", { jobId, debounceId: deduplicationId });
    link.announce("deduplicated", { jobId, deduplicationId, deduplicatedJobId: opts.jobId });
  }
  return holder;
}

/**
 * Frees the id of a finished job that BullMQ would have removed by now. The node keeps one for its deduplication's `ttl`,
 * and workers delete by count a little later.
 */
async function removeLeftover(link: Link, request: JobRequest, id: string): Promise<boolean> {
  const countOf = ({ name, metadata }: JobRequest | StoredJob, state: string) => {
    const { removeOnComplete, removeOnFail } = originOf(name, metadata)?.opts ?? {};
    return keepOf(state === "completed" ? removeOnComplete : removeOnFail).count;
  };
  if (!(request.unique || countOf(request, "completed") || countOf(request, "failed"))) {
    return false;
  }
  const job = await unless(403, link.read(id));
  const count = job && countOf(job, job.state);
  if (!job?.finishedAt || count === undefined) return false;
  const filter = { queue: link.queue, state: job.state };
  const exceeds = async (more: object) =>
    await link.client.matching({ ...filter, ...more }).count() > count;
  const isSurplus = count === 0 ||
    await exceeds({}) && await exceeds({ finishedFrom: job.finishedAt });
  return isSurplus && await link.remove(job);
}

/**
 * The client gives up where a job could run twice, but BullMQ's connection sends again whatever had no answer. A job
 * with neither a `jobId` nor a key is sent again only if the node has said that it doesn't have it.
 */
function mayResend(request: JobRequest, error: unknown): boolean {
  if (request.delivery === "at-most-once" || !isUnanswered(error)) return false;
  return hasOwnId(request) || request.unique !== undefined ||
    error instanceof RefusedError && error.problem.repeatable === false;
}

/** The data as BullMQ would store it. Throws if it exceeds the job's own limit. */
export function payloadOf({ name, data, opts: { sizeLimit } }: NewJob): unknown {
  const text = JSON.stringify(data === undefined ? {} : data) ?? "{}";
  const bytes = sizeLimit ? Buffer.byteLength(text) : 0;
  if (bytes > sizeLimit!) {
    throw new Error(`The size of job ${name} exceeds the limit ${sizeLimit} bytes`);
  }
  return JSON.parse(text);
}

export function requestOf(
  link: Link,
  { name, data, opts, timestamp }: NewJob,
): JobRequest {
  checkOptions(opts);
  if (opts.repeat && !opts.repeatJobKey) {
    throw new Error("`repeat` works only in `queue.add`: use that, or `upsertJobScheduler`");
  }
  const fields = fieldsOf(link.queue, { name: String(name), opts, timestamp });
  return Object.assign(fields, { payload: payloadOf({ name, data, opts }) });
}

/** The id of the job that has the id or the key, if that is why the request was refused. */
function holderOf(problem: ItemProblem, { id }: Pick<JobFields, "id">): string | undefined {
  const { status, errors, takenBy, id: holder } = problem as RefusedError["problem"];
  if (status !== 409 || takenBy !== undefined) return undefined;
  return errors?.[0]?.path === "id" ? id : typeof holder === "string" ? holder : undefined;
}

/** An id that was cut can't be read back from the stored one. */
function idOf({ queue }: Link, { opts }: NewJob, stored: string): string {
  const isOwn = opts.jobId && storedIdOf(queue, opts.jobId) === stored;
  return isOwn ? opts.jobId! : shownIdOf(queue, stored);
}
