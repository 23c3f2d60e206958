/**
 * SerialBatches: makes the first attempts of a list's unique, debounced and throttled jobs in few requests.
 *
 * Intuition: the node treats a `serial` batch like calls of `POST /job` one after another, and stops where one may be
 * repeated. Each job then goes on as its own call of `submit` would, so one set of rules decides what is safe to repeat.
 * @module
 */
import {
  type Accepted,
  attemptOf,
  BATCH_CHARS_MAX,
  type BatchAnswer,
  batchItem,
  CALL_CHARS_MAX,
  CALL_OVERHEAD_CHARS,
  isAboutEveryCall,
  UNSUPPORTED_MS,
} from "./batcher.ts";
import { BATCH_CALLS_MAX } from "./call_queue.ts";
import { newJobId } from "./job_ids.ts";
import type { Attempt, EarlierAttempt, Requester } from "./requester.ts";
import { wasNotSent } from "./retry_age.ts";
import { steadyMs } from "./steady_clock.ts";
import { activeTraceContext } from "./trace_context.ts";

/** After a batch that stopped early, the next has twice as many jobs as were answered, and at least so many. */
const JOBS_MIN = 16;

/** A job's attempt in a batch. With its `token`, a repetition finds what it has done. */
export interface FirstAttempt extends EarlierAttempt<Accepted> {
  readonly token: string;
}

/** A job as JSON, with the Idempotency-Key of its signal if it has one. */
export interface SerialJob {
  readonly text: string;
  readonly key: string | undefined;
}

/** One per client. */
export class SerialBatches {
  readonly #requester: Requester;
  /** As `steadyMs()`. */
  #aloneUntilMs = 0;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /**
   * The first attempt of each job; undefined: it has had none, and is to be sent alone. A request is
   * made only when the caller is done with the jobs of the one before. A job that `mustWait` for an earlier call
   * is sent alone (client.Q3).
   */
  async *firstAttempts(
    jobs: readonly SerialJob[],
    mustWait: (at: number) => boolean,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<readonly (FirstAttempt | undefined)[]> {
    for (let from = 0, most = BATCH_CALLS_MAX; from < jobs.length;) {
      const beganMs = steadyMs();
      const batch = fitting(jobs.slice(from, from + most), (at) => mustWait(from + at));
      const isWorthIt = this.#requester.batches && batch.length > 1 &&
        beganMs >= this.#aloneUntilMs;
      const token = newJobId();
      const attempts = isWorthIt ? await this.#send(batch, token, signal) : undefined;
      const endedMs = steadyMs();
      yield attempts?.map((attempt, at) => ({
        attempt,
        beganMs,
        endedMs,
        isFollower: at > 0,
        token: `${token}.${at}`,
      })) ??
        batch.map(() => undefined);
      const { length } = attempts ?? batch;
      from += length;
      most = Math.min(BATCH_CALLS_MAX, Math.max(JOBS_MIN, 2 * length));
    }
  }

  /** The attempts of the first jobs, at least one; undefined: the batch was refused as such. */
  async #send(
    jobs: readonly SerialJob[],
    token: string,
    signal: AbortSignal | undefined,
  ): Promise<Attempt<Accepted>[] | undefined> {
    const traceparent = activeTraceContext().traceparent();
    const items = jobs.map(({ text, key }) => batchItem(text, key, traceparent));
    const text = `{"serial":true,"token":"${token}","submissions":[${items}]}`;
    // They show the node that the headers of a repetition would reach it.
    const headers = { "batch-token": token, "retry-age": "0" };
    const request = { method: "POST", path: "/jobs/batch", text, headers, signal } as const;
    const attempt = await this.#requester.attempt<BatchAnswer>(request);
    if (attempt.kind === "unreachable") {
      return wasNotSent(attempt.cause) ? [attempt] : jobs.map(() => attempt);
    }
    if (attempt.kind === "answer") {
      const { outcomes } = attempt.body;
      if (outcomes?.length) return outcomes.map((one) => attemptOf(one, this.#requester.random));
    } else {
      const { status } = attempt.problem;
      if (status === 429 || status === 503) return [attempt];
      if (isAboutEveryCall(status)) return jobs.map(() => attempt);
      if (status === 400) return undefined; // One of its jobs can't be read.
    }
    this.#aloneUntilMs = steadyMs() + UNSUPPORTED_MS;
    return undefined;
  }
}

/** The first of the jobs that fit into one request, at least one. */
function fitting(
  jobs: readonly SerialJob[],
  mustWait: (at: number) => boolean,
): readonly SerialJob[] {
  let chars = 0;
  const end = jobs.findIndex(({ text: { length }, key = "" }, at) =>
    mustWait(at) || length > CALL_CHARS_MAX ||
    (chars += length + key.length + CALL_OVERHEAD_CHARS) > BATCH_CHARS_MAX
  );
  return end < 0 ? jobs : jobs.slice(0, Math.max(1, end));
}
