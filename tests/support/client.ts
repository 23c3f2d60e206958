/**
 * Client: a small typed client of the HTTP API, for tests: it asserts nothing and hides no status.
 * @module
 */
import { eventually } from "./eventually.ts";

/** One ended attempt, as the API shows it. */
export interface AttemptView {
  readonly number: number;
  readonly node: string;
  readonly startedAt: string;
  readonly finishedAt: string;
  readonly outcome: "ok" | "error" | "timeout" | "lost" | "cancelled" | "interrupted";
  readonly error: { readonly name: string; readonly message: string } | null;
}

/** A job, as the API shows it. */
export interface JobView {
  readonly id: string;
  readonly name: string;
  readonly queue: string;
  readonly state: string;
  readonly priority: number;
  readonly payload: unknown;
  readonly result: unknown;
  readonly error: { readonly name: string; readonly message: string } | null;
  readonly progress: number | null;
  readonly checkpoint: unknown;
  readonly createdAt: string;
  readonly runAt: string;
  readonly startedAt: string | null;
  readonly finishedAt: string | null;
  readonly attempt: number;
  readonly maxAttempts: number;
  readonly attempts: readonly AttemptView[];
  readonly waiting: { readonly reason: string; readonly detail: string } | null;
  readonly version: number;
}

/** A problem document. */
export interface ProblemView {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly errors?: readonly { readonly path: string; readonly message: string }[];
  readonly reasons?: readonly string[];
}

/** An answer with its body, read. */
export interface Answer<Body> {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Body;
}

/** The result of a bulk submission. */
export interface BulkView {
  readonly accepted: number;
  readonly rejected: number;
  readonly jobs: readonly { readonly index: number; readonly id: string }[];
  readonly errors: readonly (ProblemView & { readonly index: number })[];
}

/** The states that a job does not leave by itself. */
export const FINAL_STATES: ReadonlySet<string> = new Set(["completed", "failed", "cancelled"]);
/** A request is given up after this long without an answer, ms. */
const REQUEST_MS_MAX = 30_000;

/** Repeats a request while it is answered with 503, as it may be whenever the machine holds up a node or its store. */
export function untilAvailable<Body>(ask: () => Promise<Answer<Body>>): Promise<Answer<Body>> {
  let last: Answer<Body> | undefined;
  return eventually(async () => (last = await ask()).status === 503 ? undefined : last, {
    what: () => `another answer than ${JSON.stringify(last?.body)}`,
  });
}

/** A client of the node at `url()`, which may change when the node is restarted. */
export class Client {
  /** `key`: sent with every request. */
  constructor(private readonly url: () => string, private readonly key?: string) {}

  /** Any request; the body is parsed when it is JSON. */
  async request<Body = unknown>(path: string, init: RequestInit = {}): Promise<Answer<Body>> {
    const headers = new Headers(init.headers);
    if (this.key !== undefined) headers.set("authorization", `Bearer ${this.key}`);
    const response = await fetch(`${this.url()}${path}`, {
      signal: AbortSignal.timeout(REQUEST_MS_MAX),
      ...init,
      headers,
    });
    const text = await response.text();
    const type = response.headers.get("content-type") ?? "";
    const body = type.includes("json") && !type.includes("ndjson") ? JSON.parse(text) : text;
    return { status: response.status, headers: response.headers, body: body as Body };
  }

  /** `GET`, repeated while the node is unavailable. */
  get<Body = unknown>(path: string): Promise<Answer<Body>> {
    return untilAvailable(() => this.request<Body>(path));
  }

  /** Sends JSON. */
  send<Body = unknown>(
    path: string,
    { method = "POST", json, headers = {} }: {
      readonly method?: string;
      readonly json?: unknown;
      readonly headers?: Readonly<Record<string, string>>;
    } = {},
  ): Promise<Answer<Body>> {
    if (json === undefined) return this.request<Body>(path, { method, headers });
    return this.request<Body>(path, {
      method,
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify(json),
    });
  }

  /** `POST /job`. */
  post(job: unknown, headers: Readonly<Record<string, string>> = {}) {
    return this.send<JobView & ProblemView>("/job", { json: job, headers });
  }

  /** `POST /job` that must be accepted; returns the job. */
  async submit(job: unknown, headers: Readonly<Record<string, string>> = {}): Promise<JobView> {
    const { status, body } = await untilAvailable(() => this.post(job, headers));
    if (status !== 202) throw new Error(`not accepted: ${status} ${JSON.stringify(body)}`);
    return body;
  }

  /** `POST /jobs` with an array. */
  bulk(jobs: readonly unknown[]): Promise<Answer<BulkView>> {
    return this.send<BulkView>("/jobs", { json: jobs });
  }

  /** `POST /jobs`, repeated until all of them exist: a shard that is moving refuses its jobs, or answers late. */
  async submitAll(jobs: readonly { readonly id: string }[]): Promise<void> {
    await eventually(async () => {
      const { status, body } = await this.bulk(jobs);
      const refused = (body.errors ?? [{ ...body, status }]).filter(({ status }) => status !== 409);
      if (refused.some(({ status }) => status !== 503 && status !== 504)) {
        throw new Error(JSON.stringify(refused));
      }
      return refused.length === 0 || undefined;
    }, { what: `${jobs.length} accepted jobs` });
  }

  /** `DELETE /job/{id}` until it is answered: while a job's shard moves to another node the answer is 503. */
  async cancel(id: string): Promise<void> {
    const path = `/job/${encodeURIComponent(id)}`;
    const { status, body } = await untilAvailable(() => this.request(path, { method: "DELETE" }));
    if (status >= 300) throw new Error(`${status} ${JSON.stringify(body)}`);
  }

  /** `GET /job/{id}` of an existing job. */
  async job(id: string): Promise<JobView> {
    const { status, body } = await this.get<JobView>(`/job/${encodeURIComponent(id)}`);
    if (status !== 200) throw new Error(`no job ${id}: ${status} ${JSON.stringify(body)}`);
    return body;
  }

  /** Waits until a job is in `state`. */
  reach(id: string, state: string): Promise<JobView> {
    return this.until(id, (job) => job.state === state, { what: `is ${state}` });
  }

  /** Waits until all jobs are completed; polls one at a time. */
  complete(jobs: readonly { readonly id: string }[]): Promise<JobView[]> {
    return Array.fromAsync(jobs, ({ id }) => this.reach(id, "completed"));
  }

  /** Waits until a job has ended, whatever its state. */
  finish(id: string): Promise<JobView> {
    return this.until(id, (job) => FINAL_STATES.has(job.state), { what: "is over" });
  }

  /** Waits until a job is as `wanted`. */
  async until(
    id: string,
    wanted: (job: JobView) => boolean,
    { what }: { readonly what: string },
  ): Promise<JobView> {
    let latest: JobView | undefined;
    return await eventually(async () => {
      latest = await this.job(id);
      return wanted(latest) ? latest : undefined;
    }, { what: () => `job ${id} ${what}; it is ${JSON.stringify(latest)}` });
  }

  /** Every job of a filter, page by page; `query` as in the URL. */
  async list(query = ""): Promise<JobView[]> {
    const jobs: JobView[] = [];
    let cursor: string | null = null;
    do {
      const next: string = cursor === null ? "" : `&cursor=${encodeURIComponent(cursor)}`;
      const { status, body } = await this.get<{ jobs: JobView[]; cursor: string | null }>(
        `/jobs?limit=500&${query}${next}`,
      );
      if (status !== 200) throw new Error(`list: ${status} ${JSON.stringify(body)}`);
      jobs.push(...body.jobs);
      cursor = body.cursor;
    } while (cursor !== null);
    return jobs;
  }

  /** `GET /jobs/counts`. */
  async counts(): Promise<{
    readonly states: Readonly<Record<string, number>>;
    readonly queues: Readonly<Record<string, Readonly<Record<string, number>>>>;
    readonly total: number;
  }> {
    type Counts = Awaited<ReturnType<Client["counts"]>>;
    // While shards move, counts are not available.
    return await eventually(async () => {
      const { status, body } = await this.request<Counts>("/jobs/counts");
      return status === 200 ? body : undefined;
    }, { what: "counts", everyMs: 100 });
  }

  /** Sets a queue. */
  queue(
    name: string,
    settings: { paused?: boolean; concurrency?: number | null; perKey?: object; keys?: object },
  ) {
    return this.send(`/queue/${name}`, { method: "PUT", json: settings });
  }
}
