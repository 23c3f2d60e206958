/**
 * Queue: adds jobs and schedulers, changes the queue's settings, and acts on many jobs at once.
 * @module
 */
import type { JobCommand, JobFilter, QueueUpdate } from "../client.ts";
import type { Unchecked } from "../client/handler_types.ts";
import { type Reach, REACH_OF_CLEANING, reachOfAdding, reachOfScheduler } from "./call_order.ts";
import * as clearing from "./clearing.ts";
import { rateLimit, removeRateLimit } from "./cooldown.ts";
import { NotSupportedError, warnOfOptions, warnOnce } from "./differences.ts";
import { Job } from "./job.ts";
import { deduplicationOf } from "./job_fields.ts";
import { dropNotes, rateFor, removeRate, setRate } from "./limiter.ts";
import { promoteAll } from "./next_runs.ts";
import type {
  BulkJobOptions,
  FinishedStatus,
  JobProgress,
  JobSchedulerJson,
  JobSchedulerTemplateOptions,
  JobsOptions,
  JobType,
  ObliterateOpts,
  QueueOptions,
  RepeatableJob,
  RepeatOptions,
} from "./options.ts";
import { QueueBase } from "./queue_base.ts";
import { noteDefaults } from "./queue_defaults.ts";
import { isPlain, QueueGetters, rangeOf } from "./queue_getters.ts";
import { removeJob } from "./retries.ts";
import * as schedulers from "./schedulers.ts";
import { payloadOf } from "./submission.ts";
import { bulkOf, traced } from "./telemetry.ts";

/** The events of this object's own calls. */
export interface QueueListener<Added extends Job = Job> {
  cleaned: (jobs: string[], type: string) => void;
  error: (error: Error) => void;
  paused: () => void;
  progress: (jobId: string, progress: JobProgress) => void;
  removed: (jobId: string) => void;
  resumed: () => void;
  waiting: (job: Added) => void;
  "ioredis:close": () => void;
}

/** The first type argument of a queue is the type of its data, or of its jobs. */
type Parts<First, Result, Name> = 0 extends 1 & First ? [First, Result, Name]
  : [First] extends [Job<infer Data, infer OwnResult, infer OwnName>] ? [Data, OwnResult, OwnName]
  : [First, Result, Name];

export class Queue<
  DataOrJob = Unchecked,
  DefaultResult = Unchecked,
  DefaultName extends string = string,
  Data = Parts<DataOrJob, DefaultResult, DefaultName>[0],
  Result = Parts<DataOrJob, DefaultResult, DefaultName>[1],
  Name extends string = Parts<DataOrJob, DefaultResult, DefaultName>[2] & string,
> extends QueueGetters<Job<Data, Result, Name>, QueueListener<Job<Data, Result, Name>>> {
  jobsOpts: JobsOptions;

  constructor(name: string, opts: QueueOptions = {}) {
    super(name, opts);
    warnOfOptions(opts, "tuning", ["streams"]);
    this.jobsOpts = opts.defaultJobOptions ?? {};
    noteDefaults(this.qualifiedName, this.jobsOpts);
  }

  get defaultJobOptions(): JobsOptions {
    return { ...this.jobsOpts };
  }

  add(name: Name, data: Data, given?: JobsOptions): Promise<Job<Data, Result, Name>> {
    const opts = this.#withDefaults(given);
    return traced(
      this,
      () => ({ operation: "add", jobName: name }),
      (carry) => this.#add(name, data, carry(opts)),
    );
  }

  async #add(
    name: Name,
    data: Data,
    { repeat, ...opts }: JobsOptions,
  ): Promise<Job<Data, Result, Name>> {
    if (repeat) {
      const { cron, ...rest } = repeat as RepeatOptions & { cron?: string };
      const rule = { ...rest, pattern: repeat.pattern ?? cron, jobId: opts.jobId ?? repeat.jobId };
      const key = schedulers.repeatKeyOf(name, rule);
      const template = { ...opts, jobId: undefined };
      return await this.#upsert({ key, name, data, opts: template, repeat: rule, isAligned: true });
    }
    const job = (await this.#addInOrder(
      [{ name, data, opts }],
      async ([one]) => [await Job.create(this as QueueBase, name, one!.data, opts)],
    ))[0]!;
    this.emit("waiting", job);
    return job;
  }

  addBulk(
    jobs: readonly { name: Name; data: Data; opts?: BulkJobOptions | undefined }[],
  ): Promise<Job<Data, Result, Name>[]> {
    return traced(this, () => bulkOf(jobs), (carry) => {
      const list = jobs.map(({ name, data, opts }) => ({
        name,
        data,
        opts: carry(this.#withDefaults(opts)),
      }));
      return this.#addInOrder(list, (all) => Job.createBulk(this as QueueBase, all));
    });
  }

  /** Jobs that wait for earlier calls get a copy of their data, which the program may change meanwhile. */
  async #addInOrder(
    list: readonly { name: Name; data: Data; opts: JobsOptions }[],
    create: (jobs: typeof list) => Promise<Job<Data, Result, Name>[]>,
  ): Promise<Job<Data, Result, Name>[]> {
    const [{ order }, reach] = [this.link, reachOf(list)];
    if (!order.wouldWait(reach)) return await order.run(reach, () => create(list));
    const copies = list.map((job) => ({ ...job, data: payloadOf(job) as Data }));
    const jobs = await order.run(reach, () => create(copies));
    jobs.forEach((job, at) => job.data = list[at]!.data);
    return jobs;
  }

  upsertJobScheduler(
    id: Name,
    repeat: Omit<RepeatOptions, "key">,
    template?: { name?: Name; data?: Data; opts?: JobSchedulerTemplateOptions },
  ): Promise<Job<Data, Result, Name>> {
    const [name, data] = [template?.name ?? id, template?.data ?? {}];
    const opts = this.#withDefaults(template?.opts);
    return traced(
      this,
      () => ({ operation: "add", jobName: name, attributes: { "bullmq.job.scheduler.id": id } }),
      (carry) => this.#upsert({ key: id, name, data, opts: carry(opts), repeat, isAligned: false }),
    );
  }

  async getJobScheduler(id: string): Promise<JobSchedulerJson<Data> | undefined> {
    await this.link.order.settled(reachOfScheduler(id));
    const schedule = await schedulers.find(this.link, id);
    return schedule && schedulers.schedulerJsonOf(this.link.queue, schedule);
  }

  /** By the time of their next run. */
  async getJobSchedulers(
    start: number = 0,
    end: number = -1,
    asc: boolean = false,
  ): Promise<JobSchedulerJson<Data>[]> {
    await this.link.order.settled();
    const all = await schedulers.listSchedulers(this.link);
    return rangeOf(asc ? all : all.reverse(), start, end);
  }

  async getJobSchedulersCount(): Promise<number> {
    return (await this.getJobSchedulers()).length;
  }

  async getRepeatableJobs(start?: number, end?: number, asc?: boolean): Promise<RepeatableJob[]> {
    return (await this.getJobSchedulers(start, end, asc)).map(schedulers.repeatableOf);
  }

  removeJobScheduler(id: string): Promise<boolean> {
    return this.link.order.run(reachOfScheduler(id), () => schedulers.remove(this.link, id));
  }

  removeRepeatableByKey(key: string): Promise<boolean> {
    return this.removeJobScheduler(key);
  }

  removeRepeatable(name: Name, repeat: RepeatOptions, jobId?: string): Promise<boolean> {
    return this.removeJobScheduler(schedulers.repeatKeyOf(name, { ...repeat, jobId }));
  }

  /** Waits for the calls that are under way, because programs exit after it. */
  override close(): Promise<void> {
    return this.closing ??= this.link.patience.close(this.link.order.settled());
  }

  async pause(): Promise<void> {
    await this.#set({ paused: true });
    this.emit("paused");
    this.link.announce("paused");
  }

  async resume(): Promise<void> {
    await this.#set({ paused: false });
    this.emit("resumed");
    this.link.announce("resumed");
  }

  /** Asks first, so that a key without the scope `admin` can repeat what is configured. */
  async setGlobalConcurrency(concurrency: number): Promise<number> {
    const before = await this.getGlobalConcurrency();
    if (before !== concurrency) await this.#set({ concurrency });
    return Number(before === null);
  }

  async removeGlobalConcurrency(): Promise<number> {
    if (await this.getGlobalConcurrency() === null) return 0;
    await this.#set({ concurrency: null });
    return 1;
  }

  async setGlobalRateLimit(max: number, duration: number): Promise<number> {
    const rate = rateFor({ max, duration });
    return await this.link.order.runAlone(() => setRate(this.link, "global", rate)) ? 0 : 2;
  }

  async removeGlobalRateLimit(): Promise<number> {
    return await this.link.order.runAlone(() => removeRate(this.link)) ? 2 : 0;
  }

  /** No job of the queue starts for this time. */
  rateLimit(ms: number): Promise<void> {
    return rateLimit(this.link, ms);
  }

  /** Resolves with 0 if the job runs, and so stays. */
  async remove(jobId: string, options?: { removeChildren?: boolean }): Promise<number> {
    if (!await removeJob(this.link, jobId, options?.removeChildren)) return 0;
    this.emit("removed", jobId);
    return 1;
  }

  /** Removes the jobs that wait, except those of schedulers. */
  drain(delayed: boolean = false): Promise<void> {
    return this.link.order.runAlone(async () => {
      await this.link.checkDatabase();
      await clearing.drain(this.link, delayed);
    });
  }

  /** Removes up to `limit` jobs (0: all) that are older than `grace` ms; resolves with their ids. */
  async clean(
    grace: number,
    limit: number,
    type: Exclude<JobType, "repeat" | "waiting-children"> = "completed",
  ): Promise<string[]> {
    if (type === "active") throw new NotSupportedError("active", "`clean` of active jobs");
    const terms = { graceMs: grace, most: limit > 0 ? Number(limit) : Infinity };
    const run = async () => {
      await this.link.checkDatabase();
      if (!isPlain(type)) return await clearing.clean(this.link, type, terms);
      const isThere = await this.link.isPaused() === (type === "paused");
      return isThere ? await clearing.clean(this.link, "wait", terms) : [];
    };
    const ids = type === "completed" || type === "failed"
      ? await this.link.order.run(REACH_OF_CLEANING, run)
      : await this.link.order.runAlone(run);
    this.link.announce("cleaned", { count: String(ids.length) });
    this.emit("cleaned", ids, type === "waiting" ? "wait" : type);
    return ids;
  }

  /** Deletes the queue's jobs, schedulers and settings. While jobs run, it only pauses the queue, unless forced. */
  obliterate(opts?: ObliterateOpts): Promise<void> {
    const { client, order, queue } = this.link;
    return order.runAlone(async () => {
      await this.link.checkDatabase();
      const isEmpty = await clearing.obliterate(this.link, !!opts?.force);
      this.emit("paused");
      if (!isEmpty) {
        throw new Error(
          `Cannot obliterate queue with active jobs: wait for those of ${this.name}, or use \`force\``,
        );
      }
      await dropNotes(this.link);
      await client.queues.put(queue, { paused: false, concurrency: null });
    });
  }

  /** Runs the jobs again that had ended by `timestamp`. */
  async retryJobs(
    { state = "failed", timestamp }: {
      count?: number;
      state?: FinishedStatus;
      timestamp?: number;
    } = {},
  ): Promise<void> {
    const finishedTo = timestamp === undefined ? undefined : new Date(timestamp + 1).toISOString();
    warnOnce("retry");
    if (state === "completed") {
      return await this.#apply("retry", { state, finishedTo, fromStart: true });
    }
    await this.#apply("retry", { state, finishedTo }, { state: "cancelled", finishedTo });
  }

  async promoteJobs(_options?: { count?: number }): Promise<void> {
    await Promise.all([
      this.link.order.runAlone(() => promoteAll(this.link)),
      this.#apply("run", { state: "scheduled", waitingFor: "nothing" }, { state: "retrying" }),
    ]);
  }

  trimEvents(_maxLength: number): Promise<number> {
    warnOnce("tuning");
    return Promise.resolve(0);
  }

  /** A job here always has a state. */
  removeOrphanedJobs(_count?: number, _limit?: number): Promise<number> {
    return Promise.resolve(0);
  }

  removeRateLimitKey(): Promise<number> {
    return removeRateLimit(this.link);
  }

  async updateJobProgress(jobId: string, progress: JobProgress): Promise<void> {
    // The job's own event has the job, and this one must have its id.
    await new Job(new QueueBase(this.name, this.opts), "", {}, {}, jobId).updateProgress(progress);
    this.emit("progress", jobId, progress);
  }

  addJobLog(jobId: string, line: string, keepLogs?: number): Promise<number> {
    return Job.addJobLog(this as QueueBase, jobId, line, keepLogs);
  }

  async removeDeduplicationKey(id: string): Promise<number> {
    return Number(await this.link.release(id));
  }

  removeDebounceKey(id: string): Promise<number> {
    return this.removeDeduplicationKey(id);
  }

  /** A job's `orrery` options add to the queue's, so that a tenant doesn't take away a timeout. */
  #withDefaults(opts: JobsOptions | undefined): JobsOptions {
    const { orrery, jobId: _, ...defaults } = this.jobsOpts;
    return { ...defaults, ...opts, ...(orrery && { orrery: { ...orrery, ...opts?.orrery } }) };
  }

  async #upsert(scheduler: schedulers.Scheduler): Promise<Job<Data, Result, Name>> {
    const { key, name, data, opts, repeat } = scheduler;
    const next = await this.link.order.run(
      reachOfScheduler(key),
      () => schedulers.upsert(this.link, scheduler),
    );
    // BullMQ's types hide this case too.
    if (next === undefined) return undefined as never;
    const delay = Math.max(0, next.atMs - Date.now());
    const all = { ...opts, repeat, repeatJobKey: key, delay, prevMillis: next.atMs };
    return new Job(this as QueueBase, name as Name, data as Data, all, next.id);
  }

  async #set(settings: QueueUpdate): Promise<void> {
    await this.link.order.runAlone(() => this.link.client.queues.put(this.link.queue, settings));
  }

  #apply(command: JobCommand, ...filters: JobFilter[]): Promise<void> {
    const { client, order, queue } = this.link;
    return order.runAlone(async () => {
      await this.link.checkDatabase();
      for (const filter of filters) await client.matching({ ...filter, queue }).apply(command);
    });
  }
}

function reachOf(jobs: readonly { readonly opts: JobsOptions }[]): Reach {
  return reachOfAdding(
    jobs.map(({ opts }) => ({ jobId: opts.jobId, deduplicationId: deduplicationOf(opts)?.id })),
  );
}
