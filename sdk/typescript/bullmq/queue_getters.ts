/**
 * QueueGetters: counts and lists a queue's jobs by BullMQ's states.
 *
 * Intuition: Orrery's pending jobs are BullMQ's `prioritized` ones if they have that tag, and otherwise `waiting`, or
 * `paused` while the queue is.
 * @module
 */
import { VERSION } from "../../../runtime/version.ts";
import type { Job as StoredJob } from "../client.ts";
import type { Unchecked } from "../client/handler_types.ts";
import { reachOfJob } from "./call_order.ts";
import { childrenOf, only, partsOf, placeOf } from "./children.ts";
import { rateLimitTtl } from "./cooldown.ts";
import { NotSupportedError, warnOnce } from "./differences.ts";
import { Job, jobOf, stateOf } from "./job.ts";
import {
  PRIORITIZED,
  PRIORITY_FIRST,
  priorityIn,
  priorityTagOf,
  uniqueKeyOf,
} from "./job_fields.ts";
import { readLog } from "./job_log.ts";
import { globalLimit } from "./limiter.ts";
import { type Filter, isKept, PAGE_JOBS } from "./link.ts";
import { mapSome } from "./map_some.ts";
import { metricsOf, prometheusTextOf, workersOf } from "./monitoring.ts";
import { shownIdOf } from "./names.ts";
import { nextRuns } from "./next_runs.ts";
import { currentJob } from "./open_children.ts";
import type {
  JobJson,
  JobState,
  JobType,
  Metrics,
  QueueOptions,
  RateLimiterOptions,
} from "./options.ts";
import { QueueBase } from "./queue_base.ts";
import { recordCounts } from "./telemetry.ts";

/** Up to so many jobs of one type are all read, to sort them. Of more, only the range is. */
const SORTED_JOBS_MAX = 1_000;
/** Up to so many finished jobs are read to count them: the node also counts those that it is about to delete. */
const RECOUNTED_JOBS_MAX = 20;
const ALL_TYPES: readonly JobType[] = [
  "active",
  "completed",
  "delayed",
  "failed",
  "paused",
  "prioritized",
  "waiting",
  "waiting-children",
];
/** The types of jobs, in the order in which a job passes through them. */
const STAGES: readonly (readonly JobType[])[] = [
  ["waiting-children"],
  ["delayed"],
  ["wait", "waiting", "paused", "prioritized"],
  ["active"],
  ["completed", "failed"],
];
const FILTERS = {
  "active": [{ state: "running" }],
  "completed": [{ state: "completed" }],
  "delayed": [{ state: "scheduled" }, { state: "retrying" }],
  "failed": [{ state: "failed" }, { state: "cancelled" }],
  "paused": [{ state: "pending" }],
  "prioritized": [{ state: "pending", tag: PRIORITIZED }],
  "wait": [{ state: "pending" }],
  "waiting": [{ state: "pending" }],
  "waiting-children": [{ state: "scheduled", waitingFor: "flow" }],
  "repeat": [],
} as const satisfies Record<JobType, readonly Filter[]>;

interface Range {
  readonly start: number;
  readonly end: number;
  readonly asc: boolean;
}

export class QueueGetters<Found extends Job = Job, Events = unknown>
  extends QueueBase<Events, QueueOptions> {
  async getJob(jobId: string): Promise<Found | undefined> {
    await this.link.order.settled(reachOfJob(jobId));
    return await Job.fromId(this as QueueBase, jobId) as Found | undefined;
  }

  async getJobState(jobId: string): Promise<JobState | "unknown"> {
    await this.link.order.settled(reachOfJob(jobId));
    return stateOf(await currentJob(this.link, jobId));
  }

  async getDeduplicationJobId(id: string): Promise<string | null> {
    const { client, queue } = this.link;
    await this.link.checkDatabase();
    const job = await client.findUnique(uniqueKeyOf(queue, id), { queue });
    return job && shownIdOf(queue, job.id);
  }

  getDebounceJobId(id: string): Promise<string | null> {
    return this.getDeduplicationJobId(id);
  }

  async isPaused(): Promise<boolean> {
    await this.link.order.settled();
    return await this.link.isPaused();
  }

  async isMaxed(): Promise<boolean> {
    const { concurrency, inUse } = await this.link.client.queues.get(this.link.queue);
    return concurrency !== null && inUse.running >= concurrency;
  }

  async getGlobalConcurrency(): Promise<number | null> {
    return (await this.link.client.queues.get(this.link.queue)).concurrency;
  }

  getGlobalRateLimit(): Promise<RateLimiterOptions | null> {
    return globalLimit(this.link);
  }

  getVersion(): Promise<string> {
    return Promise.resolve(`orrery-bullmq:${VERSION}`);
  }

  async getMeta(): Promise<
    { paused: boolean; version: string; concurrency?: number } & Partial<RateLimiterOptions>
  > {
    warnOnce("tuning");
    const [paused, concurrency, rate] = await Promise.all([
      this.isPaused(),
      this.getGlobalConcurrency(),
      globalLimit(this.link),
    ]);
    const version = await this.getVersion();
    return { paused, version, ...(concurrency !== null && { concurrency }), ...rate };
  }

  async getJobCounts(...types: JobType[]): Promise<Record<string, number>> {
    const { counts, isRough } = await this.#count(completed(types));
    if (isRough) warnOnce("counts");
    await Promise.all((["completed", "failed"] as const).map(async (type) => {
      const counted = counts[type];
      if (!counted || counted > RECOUNTED_JOBS_MAX) return;
      let kept = 0;
      for await (const jobs of this.#pagesOf(type, {})) kept += jobs.length;
      // A job that has ended since is in the count of another state.
      counts[type] = Math.min(counted, kept);
    }));
    return counts;
  }

  async recordJobCountsMetric(...types: JobType[]): Promise<Record<string, number>> {
    const counts = await this.getJobCounts(...types);
    recordCounts(this, counts);
    return counts;
  }

  async #count(asked: readonly JobType[], { isForList = false } = {}) {
    const { client, order, queue } = this.link;
    await order.settled();
    await this.link.checkDatabase();
    const asks = (...some: JobType[]) => some.some((type) => asked.includes(type));
    const { states } = await client.counts({ queue });
    const asksWaiting = asks("wait", "waiting", "paused", "prioritized");
    const [{ plain, prioritized }, isPaused, parents, next] = await Promise.all([
      this.#splitPending(asksWaiting ? states.pending : 0),
      asksWaiting && states.pending + states.scheduled > 0 && this.link.isPaused(),
      asks("delayed", "waiting-children") && states.scheduled > 0 ? this.#countParents() : 0,
      asks("delayed") ? nextRuns(this.link, !isForList) : [],
    ]);
    const isRough = isPaused && states.scheduled > 0 ||
      states.retrying > 0 && (asksWaiting || asks("delayed")) ||
      states.completed + states.failed > 0 && asks("completed", "failed");
    // A difference of two counts can be too low. So a list reads such jobs anyway, unless that takes long.
    const least = (all: number) => Number(isForList && all > 0 && all <= SORTED_JOBS_MAX);
    const waiting = Math.max(least(states.pending), plain);
    const scheduled = Math.max(least(states.scheduled), states.scheduled - parents);
    const counts: Record<JobType, number> = {
      "active": states.running,
      "completed": states.completed,
      "delayed": scheduled + states.retrying + next.length,
      "failed": states.failed + states.cancelled,
      "paused": isPaused ? waiting : 0,
      prioritized,
      "wait": isPaused ? 0 : waiting,
      "waiting": isPaused ? 0 : waiting,
      "waiting-children": parents,
      "repeat": asks("repeat") ? (await this.link.schedules()).length : 0,
    };
    return {
      counts: Object.fromEntries(asked.map((type) => [type, counts[type] ?? 0])),
      isRough,
      next,
    };
  }

  async getJobCountByTypes(...types: JobType[]): Promise<number> {
    return Object.values(await this.getJobCounts(...types)).reduce((sum, one) => sum + one, 0);
  }

  /** The jobs that have yet to start. */
  count(): Promise<number> {
    return this.getJobCountByTypes("waiting", "delayed", "prioritized", "waiting-children");
  }

  async getCountsPerPriority(priorities: number[]): Promise<Record<string, number>> {
    const counts = priorities.map(async (one) => [
      one,
      await (one === 0 ? this.getWaitingCount() : this.#countTagged(priorityTagOf(one))),
    ]);
    return Object.fromEntries(await Promise.all(counts));
  }

  getActiveCount(): Promise<number> {
    return this.getJobCountByTypes("active");
  }

  getCompletedCount(): Promise<number> {
    return this.getJobCountByTypes("completed");
  }

  getDelayedCount(): Promise<number> {
    return this.getJobCountByTypes("delayed");
  }

  getFailedCount(): Promise<number> {
    return this.getJobCountByTypes("failed");
  }

  getPrioritizedCount(): Promise<number> {
    return this.getJobCountByTypes("prioritized");
  }

  getWaitingCount(): Promise<number> {
    return this.getJobCountByTypes("waiting");
  }

  getWaitingChildrenCount(): Promise<number> {
    return this.getJobCountByTypes("waiting-children");
  }

  /** The range applies to each type by itself. It includes `end`, and negative places count from the back. */
  async getJobs(
    types?: JobType[] | JobType,
    start: number = 0,
    end: number = -1,
    asc: boolean = false,
  ): Promise<Found[]> {
    return await this.#list(completed([types ?? []].flat()), { start, end, asc });
  }

  /** The ids of such a list. */
  async getRanges(
    types: JobType[],
    start: number = 0,
    end: number = 1,
    asc: boolean = false,
  ): Promise<string[]> {
    return (await this.#list(types, { start, end, asc })).map(({ id }) => id!);
  }

  /** Reads one stage after another, so that a job that moves on meanwhile is found in one of them. */
  async #list(types: readonly JobType[], { start, end, asc }: Range): Promise<Found[]> {
    const range = { start: Number(start), end: Number(end), asc };
    const lists = new Map<JobType, StoredJob[]>();
    for (const stage of STAGES) {
      const asked = stage.filter((type) => types.includes(type));
      if (asked.length === 0) continue;
      const { counts, next } = await this.#count(asked, { isForList: true });
      await Promise.all(asked.map(async (type) => {
        const known = { count: counts[type]!, next: type === "delayed" ? next : [] };
        lists.set(type, await this.#range(type, range, known));
      }));
    }
    const latest = new Map([...lists.values()].flat().map((stored) => [stored.id, stored]));
    const ids = new Set(types.flatMap((type) => lists.get(type) ?? []).map(({ id }) => id));
    return Array.from(ids, (id) => jobOf(this as QueueBase, latest.get(id)!) as Found);
  }

  getActive(start?: number, end?: number): Promise<Found[]> {
    return this.getJobs("active", start, end, true);
  }

  getCompleted(start?: number, end?: number): Promise<Found[]> {
    return this.getJobs("completed", start, end);
  }

  getDelayed(start?: number, end?: number): Promise<Found[]> {
    return this.getJobs("delayed", start, end, true);
  }

  getFailed(start?: number, end?: number): Promise<Found[]> {
    return this.getJobs("failed", start, end);
  }

  getPrioritized(start?: number, end?: number): Promise<Found[]> {
    return this.getJobs("prioritized", start, end, true);
  }

  getWaiting(start?: number, end?: number): Promise<Found[]> {
    return this.getJobs("waiting", start, end, true);
  }

  getWaitingChildren(start?: number, end?: number): Promise<Found[]> {
    return this.getJobs("waiting-children", start, end, true);
  }

  async getJobLogs(
    jobId: string,
    start: number = 0,
    end: number = -1,
    asc: boolean = true,
  ): Promise<{ logs: string[]; count: number }> {
    warnOnce("logs");
    const stored = await this.link.find(jobId);
    const logs = stored === undefined ? [] : (await readLog(this.link, stored)).logs;
    return { logs: rangeOf(asc ? logs : logs.reverse(), start, end), count: logs.length };
  }

  async getDependencies(
    parentId: string,
    type: "processed" | "pending",
    start: number,
    end: number,
  ): Promise<{ items: { id: string; v?: Unchecked }[]; jobs: JobJson[]; total: number }> {
    const { link, opts } = this;
    const all = only(
      type === "processed" ? type : "unprocessed",
      await childrenOf(link, await link.find(parentId)),
    );
    const some = rangeOf(all, start, end);
    const jobs = await mapSome(some.map(placeOf), async ({ id, queue }) => {
      const { queueName, prefix } = partsOf(queue);
      return (await Job.fromId(new QueueBase(queueName, { ...opts, prefix }), id))?.asJSON() ??
        {} as JobJson;
    });
    const items = some.map(({ key: id, value: v }) => type === "processed" ? { id, v } : { id });
    return { items, jobs, total: all.length };
  }

  getWorkers(): Promise<Record<string, string>[]> {
    return workersOf(this as QueueBase);
  }

  async getWorkersCount(): Promise<number> {
    return (await this.getWorkers()).length;
  }

  getQueueEvents(): Promise<Record<string, string>[]> {
    return Promise.reject(new NotSupportedError("redis", "`getQueueEvents`"));
  }

  getRateLimitTtl(maxJobs?: number): Promise<number> {
    return rateLimitTtl(this.link, maxJobs);
  }

  async getMetrics(
    type: "completed" | "failed",
    start: number = 0,
    end: number = -1,
  ): Promise<Metrics> {
    const metrics = await metricsOf(this.link, type);
    return { ...metrics, data: rangeOf(metrics.data, start, end) };
  }

  async exportPrometheusMetrics(labels?: Record<string, string>): Promise<string> {
    return prometheusTextOf(await this.getJobCounts(), { queue: this.name, ...labels });
  }

  /** The stored jobs of a type, a page at a time, in the order of their creation within each of Orrery's states. */
  async *#pagesOf(type: JobType, more: Filter, limit?: number): AsyncGenerator<StoredJob[], void> {
    for (const filter of FILTERS[type] ?? []) {
      for await (const jobs of this.link.pages({ ...filter, ...more }, limit)) {
        if (jobs.some(({ state }) => state === "retrying")) warnOnce("counts");
        yield jobs.filter((job) =>
          isKept(job) && !(isPlain(type) && priorityIn(job.tags) > 0) &&
          !(type === "delayed" && job.upfront?.waiting)
        );
      }
    }
  }

  async #range(
    type: JobType,
    { start, end, asc }: Range,
    { count, next }: { readonly count: number; readonly next: readonly StoredJob[] },
  ): Promise<StoredJob[]> {
    if (count === 0) return [];
    const needed = start < 0 || end < 0 ? Infinity : Math.floor(end) + 1;
    const timeOf = ({ finishedAt, startedAt, runAt }: StoredJob) =>
      Date.parse(finishedAt ?? (type === "active" ? startedAt! : runAt));
    const rankOf = ({ tags }: StoredJob) => type === "prioritized" ? priorityIn(tags) : 0;
    const compare = (one: StoredJob, other: StoredJob) =>
      (asc ? 1 : -1) * (rankOf(one) - rankOf(other) || timeOf(one) - timeOf(other));
    const isLong = count - next.length > Math.max(needed, SORTED_JOBS_MAX);
    if (isLong) warnOnce("long-list");
    const limit = isLong ? Math.min(needed, PAGE_JOBS) : undefined;
    const jobs = [...next];
    for await (const page of this.#pagesOf(type, { order: asc ? "oldest" : "newest" }, limit)) {
      if (jobs.push(...page) < needed) continue;
      if (isLong) break;
      // Jobs may be large, so only those stay that can be in the range.
      jobs.sort(compare).length = needed;
    }
    return rangeOf(isLong ? jobs : jobs.sort(compare), start, end);
  }

  /** The store counts by priority. Jobs of Orrery's own clients have low ones too, but not the tag. */
  async #splitPending(pending: number): Promise<{ plain: number; prioritized: number }> {
    const { client, queue } = this.link;
    const split = (prioritized: number) => ({
      prioritized,
      plain: Math.max(0, pending - prioritized),
    });
    if (pending === 0) return split(0);
    const { jobs, cursor } = await client.jobs({ queue, ...FILTERS.prioritized[0], limit: 1 });
    if (cursor === null) return split(jobs.length);
    // Both are of one moment: a difference would be off by the jobs that came in between.
    const sums = { plain: 0, prioritized: 0 };
    for (
      const { priority, count } of await client.matching({ queue, state: "pending" }).priorities()
    ) {
      sums[priority < PRIORITY_FIRST ? "prioritized" : "plain"] += count;
    }
    return sums;
  }

  /** The store counts all jobs that wait. Only if some do so in `job.ctx` must they be read. */
  async #countParents(): Promise<number> {
    const { client, queue } = this.link;
    const { scheduled } = (await client.counts({ queue, waitingFor: "any" })).states;
    if (scheduled === 0) return 0;
    const others = await Promise.all(
      ["sleep", "signal", "child"].map((waitingFor) =>
        client.jobs({ queue, waitingFor, limit: 1 })
      ),
    );
    if (others.every(({ jobs, cursor }) => jobs.length === 0 && cursor === null)) return scheduled;
    return await client.matching({ queue, waitingFor: "flow" }).count();
  }

  #countTagged(tag: string): Promise<number> {
    return this.link.client.matching({ queue: this.link.queue, state: "pending", tag }).count();
  }
}

/** Its jobs are due, and have no priority. */
export function isPlain(type: JobType): boolean {
  return type === "wait" || type === "waiting" || type === "paused";
}

export function rangeOf<Item>(items: readonly Item[], start: number, end: number): Item[] {
  return items.slice(start, end === -1 ? undefined : end + 1);
}

/** No type means all, and `waiting` includes `paused`. */
function completed(types: readonly JobType[]): readonly JobType[] {
  if (types.length === 0) return ALL_TYPES;
  return [...new Set<JobType>(types.includes("waiting") ? [...types, "paused"] : types)];
}
