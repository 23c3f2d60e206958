/**
 * The application of the guarantees test: it makes the planned requests with the published client, and remembers what
 * it was told.
 * @module
 */
import { createClient, RefusedError, UnreachableError } from "../../../sdk/typescript/client.ts";
import type { FlowJobRequest, Job } from "../../../sdk/typescript/client/api_types.ts";
import { expectedOf } from "../../../sim/workflows/expected.ts";
import { eventually, pause } from "../../support/eventually.ts";
import { StreamReader } from "../../support/stream_reader.ts";
import type { Program } from "./interpreter.ts";
import type { PlannedJob, QueueSettings, Request } from "./plan.ts";

/** `unknown`: no answer came, so the request may or may not have been accepted. */
export type Answer =
  | { readonly kind: "accepted"; readonly id: string }
  | { readonly kind: "refused" | "unknown" };

export interface Submission extends PlannedJob {
  readonly askedMs: number;
  readonly answeredMs: number;
  /** The jobs of its request, if that had several. */
  readonly batch?: readonly PlannedJob[];
  readonly answer: Answer;
}

/** Settings took effect at some time between `askedMs` and `answeredMs`. */
export interface SettingsChange {
  readonly queue: string;
  readonly settings: QueueSettings;
  readonly askedMs: number;
  readonly answeredMs: number;
}

/** An entry of the schedule's ledger. */
export interface Occurrence {
  readonly nominalAt: string;
  readonly decision: string;
  readonly jobId: string | null;
}

export const SCHEDULE = { id: "tick", everyMs: 2_000 };
const ORIGIN = "http://orrery";

export class Application {
  readonly submissions: Submission[] = [];
  readonly flows: (Extract<Request, { kind: "flow" }> & { readonly answer: Answer })[] = [];
  /** Jobs that it tried to cancel; with the time of the answer, if that said `cancelled`. */
  readonly cancellations = new Map<string, number | undefined>();
  readonly settings: SettingsChange[] = [];
  /** Answers that no fault explains, such as a 500. */
  readonly surprises: string[] = [];
  readonly #client;
  /** Changes of settings are made one at a time, so that their order is known. */
  #changing: Promise<void> = Promise.resolve();

  constructor(private readonly balancer: typeof fetch) {
    this.#client = createClient({ url: ORIGIN, fetch: balancer });
  }

  async make(request: Request): Promise<void> {
    if (request.kind === "settings") return await this.set(request.queue, request.settings);
    if (request.kind === "submit-many") return await this.submitMany(request.jobs);
    if (request.kind === "submit-together") {
      return void await Promise.all(request.jobs.map((job) => this.make({ kind: "submit", job })));
    }
    if (request.kind === "flow") return await this.#submitFlow(request);
    const { name, payload, options } = request.job;
    const askedMs = Date.now();
    const submit = () => this.#client.submit(name, payload, options);
    // A workflow that may exist needs its signals.
    const answer = await this.#ask(
      request.kind === "workflow" ? () => this.#insist(submit) : submit,
    );
    this.submissions.push({ ...request.job, askedMs, answeredMs: Date.now(), answer });
    if (request.kind === "submit" || answer.kind !== "accepted") return;
    if (request.kind === "workflow") return await this.#signal(answer.id, request);
    await pause(request.afterMs);
    const job = this.#client.job(answer.id);
    await this.#ask(async () => {
      if (request.kind === "submit-and-change") return await job.update({ priority: 9 });
      this.cancellations.set(job.id, undefined);
      const cancelled = await job.cancel();
      if (cancelled.state === "cancelled") this.cancellations.set(job.id, Date.now());
      return cancelled;
    });
  }

  async submitMany(jobs: readonly PlannedJob[]): Promise<void> {
    const items = jobs.map(({ name, payload, options }) => ({ name, payload, ...options }));
    const askedMs = Date.now();
    const outcomes = await this.#client.submitMany(items).catch((error) => void this.#judge(error));
    for (const [at, job] of jobs.entries()) {
      const outcome = outcomes?.[at];
      const answer: Answer = outcome?.kind === "accepted"
        ? { kind: "accepted", id: outcome.job.id }
        : { kind: outcome?.kind === "refused" ? "refused" : "unknown" };
      this.submissions.push({ ...job, askedMs, answeredMs: Date.now(), batch: jobs, answer });
    }
  }

  /** Changes the settings of a queue, however many tries that takes. */
  set(queue: string, settings: QueueSettings): Promise<void> {
    return this.#changing = this.#changing.then(async () => {
      const askedMs = Date.now();
      await this.#insist(() => this.#client.queues.put(queue, { ...settings }));
      this.settings.push({ queue, settings, askedMs, answeredMs: Date.now() });
    });
  }

  async startSchedule(program: Program): Promise<void> {
    const job = { name: "sandboxed", payload: { label: SCHEDULE.id, program } };
    const misfire = { policy: "catch-up" } as const;
    const spec = { every: SCHEDULE.everyMs, overlap: "allow", misfire, job } as const;
    await this.#insist(() => this.#client.schedules.put(SCHEDULE.id, spec));
  }

  async pauseSchedule(): Promise<void> {
    await this.#insist(() => this.#client.schedules.pause(SCHEDULE.id));
  }

  /** The schedule's ledger, for which the client has no call. */
  async occurrences(): Promise<Occurrence[]> {
    const response = await this.balancer(
      `${ORIGIN}/schedule/${SCHEDULE.id}/occurrences?limit=1000`,
    );
    return (await response.json()).occurrences;
  }

  /** All jobs, or those in one state. */
  async jobs(state?: Job["state"]): Promise<Job[]> {
    const jobs: Job[] = [];
    let cursor: string | null = null;
    do {
      const query = { limit: "200", ...(state && { state }), ...(cursor !== null && { cursor }) };
      const page = await this.#insist(() => this.#client.jobs(query));
      jobs.push(...page.jobs as readonly Job[]);
      cursor = page.cursor as string | null;
    } while (cursor !== null);
    return jobs;
  }

  async counts(): Promise<Readonly<Record<Job["state"], number>>> {
    return (await this.#insist(() => this.#client.counts())).states;
  }

  async runningFlows(): Promise<number> {
    return (await this.#insist(() => this.#client.flows.list({ state: "running" }))).flows.length;
  }

  /** A job's log, and the number of signals that it hasn't taken. */
  async leftBy(id: string): Promise<{ log: string[]; unread: number }> {
    const job = this.#client.job(id);
    const { lines } = await this.#insist(() => job.logs({ limit: 1_000 }));
    const { signals } = await this.#insist(() => job.timeline());
    return { log: lines.map(({ text }) => text), unread: signals.length };
  }

  /** What a reader of a finished job's stream ends with. */
  streamOf(id: string): Promise<unknown[]> {
    const url = `${ORIGIN}/job/${encodeURIComponent(id)}/stream`;
    const reader = new StreamReader((headers) => this.balancer(url, { headers }));
    return eventually(async () => {
      await reader.read();
      return reader.events.at(-1)?.event === "end" ? reader.values : undefined;
    }, { what: `the stream of ${id}`, everyMs: 300 });
  }

  /** Sends each of a workflow's signals until it is acknowledged, and some once more. */
  async #signal(id: string, request: Extract<Request, { kind: "workflow" }>): Promise<void> {
    const { signals } = expectedOf(request.job.payload.workflow ?? []);
    const job = this.#client.job(id);
    for (const [at, { name, body }] of signals.entries()) {
      await pause(request.withinMs / signals.length);
      const send = () => job.signal(name, body, { idempotencyKey: body }).then(() => true);
      await this.#insist(send);
      if (at % 2 === 0) await this.#insist(send);
    }
  }

  async #submitFlow(flow: Extract<Request, { kind: "flow" }>): Promise<void> {
    const jobs = flow.jobs.map(({ name, payload, options, parents }, at) => ({
      key: `j${at}`,
      job: { name, payload, ...options } as FlowJobRequest,
      dependsOn: parents.map((parent) => `j${parent}`),
    }));
    const answer = await this.#ask(() => this.#client.flows.submit({ jobs }));
    this.flows.push({ ...flow, answer });
  }

  async #ask(call: () => Promise<{ readonly id?: unknown }>): Promise<Answer> {
    try {
      return { kind: "accepted", id: String((await call()).id) };
    } catch (error) {
      return { kind: this.#judge(error) };
    }
  }

  #insist<Result>(call: () => Promise<Result>): Promise<Result> {
    let last: unknown;
    const attempt = () => call().catch((error) => void this.#judge(last = error));
    return eventually(attempt, { what: () => `an answer: ${last}`, everyMs: 300 });
  }

  /** What a failed call says about its request. */
  #judge(error: unknown): "refused" | "unknown" {
    if (error instanceof UnreachableError) return "unknown";
    if (!(error instanceof RefusedError)) throw error;
    if (![409, 503, 504].includes(error.status)) this.surprises.push(error.message);
    return error.doubtful || error.status === 504 ? "unknown" : "refused";
  }
}
