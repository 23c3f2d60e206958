/**
 * Failures: the inbox, which is the failed and the held jobs grouped by error, and likewise those that wait for a retry.
 *
 * Intuition: the store counts the labels of the groups, and two jobs of each say the rest. Jobs that failed on an
 * earlier version have no such label: they show as a difference to the tallies, and are then indexed in the background.
 * Handled children that it has stored without their mark get it in the same way (unmarked_children.ts).
 *
 * Cost: O(groups), however many jobs there are.
 * @module
 */
import { decodeJob, failureIn, JOB_KIND, label, parseAnyTally } from "../../../actors/job/codec.ts";
import {
  failedAtMs,
  failureOf,
  handledGroupOf,
  isDismissed,
  isHeldGroup,
  isRetryingGroup,
  queueOfFailure,
} from "../../../actors/job/failure/group.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import type { JobState, JobStateName } from "../../../actors/job/state.ts";
import { HELD_LABELS, RETRYING_LABELS } from "../../../actors/job/stored/indexing.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { hasKey } from "../../../runtime/snapshot.ts";
import type { FoundPage } from "../../../runtime/store/port.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { JobListQuery, Within } from "../requests.ts";
import { findJobs } from "./find_jobs.ts";
import { countPastDeadline } from "./past_deadline.ts";
import { sampleTenants } from "./tenant_sample.ts";
import { UnmarkedChildren } from "./unmarked_children.ts";
import type { VersionGate } from "../../versions/version_gate.ts";

/** Groups of one queue that are counted. */
const QUEUE_GROUPS_MAX = 2_000;
/** Workers of one group that are counted, and that are named. */
const WORKERS_COUNTED_MAX = 2_000;
export const WORKERS_NAMED_MAX = 10;
/** Jobs of one group whose tenants are counted, and the tenants that are named. */
export const TENANT_SAMPLE_MAX = 200;
export const TENANTS_NAMED_MAX = 10;
/** Jobs that are indexed at once, and the pause before a queue is gone through again, ms. */
const REINDEX_STEP = 100;
const REINDEX_PAUSE_MS = 60_000;

/** Which groups. */
export interface FailureQuery extends Within {
  readonly queue?: string | undefined;
  /** Only this one. */
  readonly id?: string;
  /** Those of dismissed jobs, instead of the others. */
  readonly dismissed: boolean;
  /** Those of jobs that wait for a retry, instead of the others. */
  readonly retrying?: boolean | undefined;
  /** If there are more, the largest are returned. */
  readonly limit: number;
}

/** Jobs with the same error. */
export interface FailureGroup {
  readonly id: string;
  readonly count: number;
  /** When the first and the last of its jobs failed or were held, to the second. */
  readonly firstAtMs: number;
  readonly lastAtMs: number;
  /** Of the job that failed at `lastAtMs`. */
  readonly jobId: string;
  readonly name: string;
  readonly error: JobState["error"];
  /** The workers of its jobs' last attempts: those with the most jobs, and how many there are in all. */
  readonly workers: readonly { readonly id: string; readonly count: number }[];
  readonly workerCount: number;
  /** The same for the tenants of its newest `tenantSample` jobs. */
  readonly tenants: readonly { readonly concurrencyKey: string; readonly count: number }[];
  readonly tenantCount: number;
  readonly tenantSample: number;
}

type GroupCount = Pick<FailureGroup, "id" | "count">;

/** The groups, the latest failure first. */
export interface FailureGroups {
  readonly groups: readonly FailureGroup[];
  /** Jobs that belong here and are in none of them: beyond the limits, or not indexed yet. */
  readonly unlisted: number;
  /** Of the open inbox: jobs that their `sla.cancelAfter` has cancelled. Absent: none. */
  readonly pastDeadline?: number;
}

/** The inbox of one node. */
export class Failures {
  /** By queue: when it may be indexed again, ms. */
  readonly #reindexAtMs = new Map<string, number>();
  /** Groups that an earlier version made by other rules; their jobs are indexed again. */
  readonly #outdated = new Set<string>();
  readonly #unmarked: UnmarkedChildren;
  #reindexing = Promise.resolve();

  constructor(
    private readonly system: Pick<
      ActorSystem,
      "find" | "tallies" | "labelCounts" | "ref" | "read" | "journal"
    >,
    private readonly clock: Pick<Clock, "wallMs">,
    versions: VersionGate,
  ) {
    this.#unmarked = new UnmarkedChildren(system, versions);
  }

  /** Rejects with `Fault`. Reads follow one another, so that commits get their turn in between. */
  async list(query: FailureQuery): Promise<FailureGroups> {
    const { id, retrying = isRetryingGroup(id ?? "") } = query;
    if (retrying) return await this.#largest(await this.#unfinished(RETRYING_LABELS, query), query);
    const isHeld = id === undefined ? undefined : isHeldGroup(id);
    const counted = query.dismissed || isHeld === false
      ? []
      : await this.#unfinished(HELD_LABELS, query);
    const missing = new Map<string, number>();
    for (const [queue, failed] of isHeld ? [] : await this.#byQueue(["failed"], query)) {
      const prefix = label.failure(query.id ?? `${queue}~`);
      const counts = await this.system.labelCounts({
        kind: JOB_KIND,
        prefix,
        limit: QUEUE_GROUPS_MAX,
      });
      let grouped = 0;
      for (const [name, count] of counts) {
        const id = name.slice(label.failure("").length);
        const isShown = id !== handledGroupOf(queue) && isDismissed(id) === query.dismissed;
        if (isShown) counted.push({ id, count });
        grouped += count;
      }
      if (grouped < failed && query.id === undefined && !query.dismissed) {
        missing.set(queue, grouped);
      }
    }
    const ungrouped = await this.#ungrouped(missing);
    const { groups, unlisted } = await this.#largest(counted, query);
    const isInbox = id === undefined && !query.dismissed;
    const pastDeadline = isInbox ? await countPastDeadline(this.system, query) : 0;
    return { groups, unlisted: unlisted + ungrouped, ...(pastDeadline > 0 && { pastDeadline }) };
  }

  async #largest(counted: GroupCount[], { limit }: FailureQuery): Promise<FailureGroups> {
    counted.sort((one, other) => other.count - one.count);
    const unlisted = counted.splice(limit).reduce((sum, { count }) => sum + count, 0);
    const groups: FailureGroup[] = [];
    for (const one of counted) groups.push(...await this.#described(one));
    return { groups: groups.sort((one, other) => other.lastAtMs - one.lastAtMs), unlisted };
  }

  /** The groups of held or of retrying jobs, by the prefix of their labels. */
  async #unfinished(labels: `#${string}`, query: FailureQuery): Promise<GroupCount[]> {
    const count = async (start: string) => {
      const prefix = `${labels}${start}` as const;
      const counts = await this.system.labelCounts({
        kind: JOB_KIND,
        prefix,
        limit: QUEUE_GROUPS_MAX,
      });
      return Array.from(counts, ([name, count]) => ({ id: name.slice(labels.length), count }));
    };
    // Usually there are few, and this spares a read for each busy queue.
    const all = await count(query.id ?? (query.queue === undefined ? "" : `${query.queue}~`));
    if (all.length < QUEUE_GROUPS_MAX) {
      return all.filter(({ id }) => covers(query.within ?? null, queueOfFailure(id)));
    }
    const groups: GroupCount[] = [];
    for (const queue of (await this.#byQueue(["retrying", "pending", "scheduled"], query)).keys()) {
      groups.push(...await count(`${queue}~`));
    }
    return groups;
  }

  /** How many jobs in these states each queue of the query has. */
  async #byQueue(
    states: readonly JobStateName[],
    { id, queue = id && queueOfFailure(id), within }: Partial<FailureQuery>,
  ) {
    const sums = new Map<string, number>();
    for (const [tally, count] of await this.system.tallies(JOB_KIND)) {
      const of = parseAnyTally(tally);
      if (of === undefined || !states.includes(of.state) || (queue ?? of.queue) !== of.queue) {
        continue;
      }
      if (covers(within ?? null, of.queue)) {
        sums.set(of.queue, (sums.get(of.queue) ?? 0) + count);
      }
    }
    return sums;
  }

  /** Nothing if its jobs have gone meanwhile. */
  async #described({ id, count }: GroupCount): Promise<FailureGroup[]> {
    const ends = await Promise.all(
      (["oldest", "newest"] as const).map((order) => this.#end(id, order)),
    );
    const [first, last = first] = ends.flatMap(({ snapshots }) => snapshots).map((snapshot) => {
      const job = decodeJob(snapshot);
      const { spec: { name, queue }, error } = job;
      if (job.state === "failed" && failureOf(job) !== id) {
        this.#outdated.add(id);
        this.#reindexSoon(queue);
      }
      if (this.#unmarked.suspects(id, snapshot.id, job)) this.#reindexSoon(queue);
      return { jobId: snapshot.id, name, error, lastAtMs: failedAtMs(job) };
    }).sort((one, other) => one.lastAtMs - other.lastAtMs);
    if (!first || !last) return [];
    const hasKeys = ends.some(({ snapshots }) => snapshots.some(({ index }) => hasKey(index.lane)));
    const [workers, tenants] = await Promise.all([
      this.#workersOf(id),
      hasKeys ? this.#tenantsOf(id) : { tenants: [], tenantCount: 0, tenantSample: 0 },
    ]);
    return [{ id, count, firstAtMs: first.lastAtMs, ...last, ...workers, ...tenants }];
  }

  async #tenantsOf(
    id: string,
  ): Promise<Pick<FailureGroup, "tenants" | "tenantCount" | "tenantSample">> {
    const { jobs, tenants } = await sampleTenants(this.system, {
      labels: [label.failure(id)],
      order: "newest",
      limit: TENANT_SAMPLE_MAX,
    });
    const named = tenants.slice(0, TENANTS_NAMED_MAX)
      .map(({ concurrencyKey, count }) => ({ concurrencyKey, count }));
    return { tenants: named, tenantCount: tenants.length, tenantSample: jobs };
  }

  async #workersOf(id: string): Promise<Pick<FailureGroup, "workers" | "workerCount">> {
    const prefix = label.failedOn(id);
    const counts = await this.system.labelCounts({
      kind: JOB_KIND,
      prefix,
      limit: WORKERS_COUNTED_MAX,
    });
    const workers = Array.from(
      counts,
      ([name, count]) => ({ id: name.slice(prefix.length), count }),
    )
      .sort((one, other) => other.count - one.count);
    return { workers: workers.slice(0, WORKERS_NAMED_MAX), workerCount: workers.length };
  }

  /** The job of a group that failed first or last. */
  async #end(id: string, order: JobListQuery["order"]): Promise<FoundPage> {
    const one = { kind: JOB_KIND, limit: 1 };
    const descending = order === "newest";
    const seconds = await this.system.labelCounts({
      ...one,
      prefix: label.failedAt(id),
      descending,
    });
    for (const second of seconds.keys()) {
      const page = await this.system.find({ ...one, labels: [second], order });
      if (page.snapshots.length > 0) return page;
    }
    // It has just been retried, say: the group is listed all the same.
    return await findJobs(this.system, { filter: { failure: id }, order, limit: 1 });
  }

  /** How many more jobs are failed than `grouped` says. The tallies are read again: jobs may just have been retried. */
  async #ungrouped(grouped: ReadonlyMap<string, number>): Promise<number> {
    if (grouped.size === 0) return 0;
    let sum = 0;
    for (const [queue, failed] of await this.#byQueue(["failed"], {})) {
      const more = failed - (grouped.get(queue) ?? failed);
      if (more <= 0) continue;
      sum += more;
      this.#reindexSoon(queue);
    }
    return sum;
  }

  #reindexSoon(queue: string): void {
    if (this.clock.wallMs() < (this.#reindexAtMs.get(queue) ?? 0)) return;
    this.#reindexAtMs.set(queue, Infinity);
    // After a fault the difference is still there, and starts it again.
    const pause = () => void this.#reindexAtMs.set(queue, this.clock.wallMs() + REINDEX_PAUSE_MS);
    this.#reindexing = this.#reindexing.then(() => this.#reindex(queue)).then(pause, pause);
  }

  async #reindex(queue: string): Promise<void> {
    await this.#unmarked.mark(queue);
    let query: JobListQuery = {
      filter: { state: "failed", queue },
      order: "newest",
      limit: REINDEX_STEP,
    };
    for (;;) {
      const { snapshots, cursor } = await findJobs(this.system, { ...query, indexOnly: true });
      const old = snapshots.filter(({ index }) => {
        const id = failureIn(index);
        return id === undefined || this.#outdated.has(id);
      });
      await Promise.all(
        old.map(({ id }) =>
          this.system.ref<JobMessage, JobReply>(JOB_KIND, id).ask({
            kind: "adopted",
            reindex: true,
          })
        ),
      );
      if (cursor === null) return;
      query = { ...query, cursor };
    }
  }
}
