/**
 * PersistentLoad: submits jobs to a node that is killed repeatedly, and records those that were accepted.
 *
 * Intuition: this is how a user's program should work. A job counts as accepted only when the whole answer was read; a
 * request without an answer is repeated with the same name (an Idempotency-Key, or own ids in bulk) until there is one.
 *
 * Invariant: tests.A1. `accepted` holds exactly the jobs whose acceptance was read.
 * @module
 */
import type { Answer, BulkView, Client, JobView } from "./client.ts";
import { pause } from "./eventually.ts";

/** A round is this many single jobs, and then one bulk request. */
const SINGLE_JOBS = 10;
/** Requests under way at once. */
const LANES = 8;
/** The pause before a request to an unreachable node is repeated, ms. */
const RETRY_MS = 40;

/** A job to be submitted, without its name. */
export interface LoadJob {
  readonly name: string;
  readonly payload: unknown;
  readonly queue?: string;
  readonly runAt?: string;
}

export interface LoadOptions {
  readonly client: Client;
  /** Their number; absent: unlimited until {@link PersistentLoad.stop}. */
  readonly jobs?: number;
  /** The pause between two requests of each connection, ms, for a load that lasts. */
  readonly paceMs?: number;
  /** A steady rate instead. */
  readonly jobsPerSecond?: number;
  /** Jobs in a bulk request; absent: 40. */
  readonly bulkJobs?: number;
  /** The `index`-th job. */
  readonly job: (index: number) => LoadJob;
}

/** One run of the load. */
export class PersistentLoad {
  /** Ids in the order of acceptance, with the time before which they must not start (ms). */
  readonly accepted = new Map<string, number>();
  /** Requests without an answer, or with one that asks to try later. */
  repeated = 0;
  /** Answers which showed that the first try had been accepted. */
  replayed = 0;
  #next = 0;
  #end: number;

  constructor(private readonly options: LoadOptions) {
    this.#end = options.jobs ?? Infinity;
  }

  /** Submits everything; resolves when every job is accepted. */
  async run(): Promise<void> {
    await Promise.all(Array.from({ length: LANES }, () => this.#lane()));
  }

  /** Starts no further requests. */
  stop(): void {
    this.#end = Math.min(this.#end, this.#next);
  }

  async #lane(): Promise<void> {
    const { paceMs = 0, jobsPerSecond = Infinity, bulkJobs = 40 } = this.options;
    const beganMs = performance.now();
    while (this.#next < this.#end) {
      const first = this.#next;
      const earlyMs = beganMs + 1_000 * first / jobsPerSecond - performance.now();
      if (earlyMs > 0) {
        await pause(Math.min(earlyMs, RETRY_MS));
        continue;
      }
      const place = first % (SINGLE_JOBS + bulkJobs);
      const single = place < SINGLE_JOBS;
      this.#next = Math.min(this.#end, first + (single ? 1 : bulkJobs));
      if (single) await this.#single(first);
      else await this.#bulk(first, this.#next);
      if (paceMs > 0) await pause(paceMs);
    }
  }

  async #single(index: number): Promise<void> {
    const { client, job } = this.options;
    const headers = { "idempotency-key": `single-${index}` };
    const request = job(index);
    const { status, body, headers: answered } = await this.#answered<JobView>(
      () => client.post(request, headers),
      (one) => one.status === 202 || one.status === 200,
    );
    if (status === 200) this.replayed++;
    if ((status === 200) !== (answered.get("idempotency-replayed") === "true")) {
      throw new Error(`status ${status} and Idempotency-Replayed disagree`);
    }
    this.#accept(body.id, request);
  }

  async #bulk(from: number, to: number): Promise<void> {
    const { client, job } = this.options;
    let open = Array.from({ length: to - from }, (_, at) => {
      const index = from + at;
      return { id: `bulk-${index}`, ...job(index) };
    });
    while (open.length > 0) {
      const sent = open;
      const { body } = await this.#answered<BulkView>(
        () => client.bulk(sent),
        (one) => one.status === 202,
      );
      const refused = new Set<string>();
      for (const { index, status, detail } of body.errors) {
        const one = sent[index];
        if (one === undefined) throw new Error(`an error for item ${index}: ${detail}`);
        if (status === 409) this.replayed++;
        else refused.add(one.id);
      }
      for (const one of sent) if (!refused.has(one.id)) this.#accept(one.id, one);
      open = sent.filter(({ id }) => refused.has(id));
      if (open.length > 0) await pause(RETRY_MS);
    }
  }

  /** Repeats `request` until its answer is `wanted`; 503 and 504 ask for a repetition. */
  async #answered<Body>(
    request: () => Promise<Answer<Body>>,
    wanted: (answer: Answer<Body>) => boolean,
  ): Promise<Answer<Body>> {
    while (true) {
      try {
        const answer = await request();
        if (wanted(answer)) return answer;
        if (answer.status !== 503 && answer.status !== 504) {
          throw new UnexpectedAnswer(`${answer.status}: ${JSON.stringify(answer.body)}`);
        }
      } catch (error) {
        if (error instanceof UnexpectedAnswer) throw error;
      }
      this.repeated++;
      await pause(RETRY_MS);
    }
  }

  #accept(id: string, { runAt }: LoadJob): void {
    this.accepted.set(id, runAt === undefined ? 0 : Date.parse(runAt)); // (tests.A1)
  }
}

class UnexpectedAnswer extends Error {}
