/**
 * BacklogService: gathers, for each queue, the facts that tell whether it keeps up.
 * @module
 */
import { JOB_KIND, label } from "../../actors/job/codec.ts";
import { type DueReader, inGroups } from "../../actors/job/oldest_due_driver.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import type { JobStateName } from "../../actors/job/state.ts";
import { OWN_PREFIX } from "../../actors/queue/namespaces.ts";
import type { TimedPause } from "../../actors/timed_pause/state.ts";
import type { Clock } from "../../runtime/clock.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { Store } from "../../runtime/store/port.ts";
import { assertQueueAccess, covers } from "../access/permissions.ts";
import type { HistoryService } from "../history/history_service.ts";
import { sampleTenants } from "../jobs/find/tenant_sample.ts";
import type { QueueSettingsCache } from "../jobs/queue_settings_cache.ts";
import type { JobWaitReason } from "../jobs/requests.ts";
import type { JobService } from "../jobs/service.ts";
import { type Due, DueJobs, type States } from "./due_jobs.ts";
import { type BacklogFacts, BEHIND_MS } from "./outlook.ts";
import { readTraffic, type TrafficOf } from "./traffic.ts";

interface BacklogDeps {
  readonly clock: Clock;
  readonly store: DueReader & Pick<Store, "tallies">;
  readonly history: Pick<HistoryService, "visit">;
  readonly jobs: Pick<JobService, "list" | "get">;
  readonly queues: Pick<
    QueueSettingsCache,
    "isOrdered" | "isPaused" | "isPausedByOperator" | "pauses" | "settings"
  >;
  /** How many remote workers take such a job. */
  readonly workersFor: (job: JobSpec) => number;
}

/** The tenant with the most of a queue's oldest waiting jobs. */
interface LargestTenant {
  readonly concurrencyKey: string;
  readonly count: number;
  /** How many jobs were looked at. */
  readonly of: number;
  /** Why its first job doesn't start. */
  readonly waiting: JobWaitReason | null;
}

export interface Backlog extends BacklogFacts {
  readonly queue: string;
  readonly states: States;
  /** The queue's cooldown, unless an operator has paused it too. */
  readonly cooldown?: TimedPause | undefined;
  /** Absent if it has no more jobs than the first job's tenant. */
  readonly largestTenant?: LargestTenant | undefined;
}

export class BacklogService {
  readonly #due: DueJobs;

  constructor(private readonly deps: BacklogDeps) {
    const { clock, store, queues } = deps;
    this.#due = new DueJobs({ clock, store, isOrdered: (queue) => queues.isOrdered(queue) });
  }

  /** Of the queues that have jobs. Rejects with `Refused` for a queue of others, and with the faults of the store. */
  async list(
    query: { readonly queue: string | undefined; readonly namespaces: readonly string[] | null },
  ): Promise<Backlog[]> {
    assertQueueAccess(query, query.queue);
    const { clock, store, history } = this.deps;
    const isWanted = (queue: string) =>
      query.queue === undefined
        ? covers(query.namespaces, queue) && !queue.startsWith(OWN_PREFIX)
        : queue === query.queue;
    const tallies = await store.tallies(JOB_KIND);
    const nowMs = clock.wallMs();
    const [due, trafficOf] = await Promise.all([
      this.#due.read({ tallies, nowMs, isWanted }),
      readTraffic(history, nowMs),
    ]);
    const backlogs: Backlog[] = [];
    await inGroups([...due].filter(([queue]) => isWanted(queue)), async ([queue, one]) => {
      backlogs.push(await this.#backlogOf({ ...one, queue, nowMs }, trafficOf));
    });
    return backlogs;
  }

  async #backlogOf(
    { count, agesMs, ...known }: Due & Pick<Backlog, "queue" | "nowMs">,
    trafficOf: TrafficOf,
  ): Promise<Backlog> {
    const { queue, states, nowMs, oldestMs } = known;
    const { jobs, queues, workersFor } = this.deps;
    const traffic = trafficOf(queue, {
      oldestMs,
      ratePerMs: queues.settings(queue).rate?.perMs ?? 0,
    });
    const backlog = {
      ...known,
      due: count,
      isPaused: queues.isPaused(queue),
      cooldown: queues.isPausedByOperator(queue) ? undefined : queues.pauses.timed.overQueue(queue),
      traffic: traffic &&
        {
          ...traffic,
          arrived: traffic.arrived + agesMs.filter((ms) => ms <= nowMs - traffic.fromMs).length,
        },
    };
    if (nowMs - oldestMs < BEHIND_MS) return { ...backlog, waiting: null, workers: 0 };
    const state: JobStateName = states.pending ? "pending" : "scheduled";
    const { records: [first] } = await jobs.list({
      filter: { queue, state },
      order: "oldest",
      limit: 1,
    });
    if (first === undefined) return { ...backlog, waiting: null, workers: 0 };
    const { waiting, job: { spec } } = first;
    const largestTenant = state === "pending" ? await this.#largestBeside(spec) : undefined;
    return { ...backlog, waiting, workers: workersFor(spec), largestTenant };
  }

  /** The first job says little about a backlog that is mostly another tenant's. */
  async #largestBeside(first: JobSpec): Promise<LargestTenant | undefined> {
    const { jobs: of, tenants } = await sampleTenants(this.deps.store, {
      labels: [label.state("pending"), label.queue(first.queue)],
      order: "oldest",
      limit: FIND_LIMIT_MAX,
    });
    const alike = first.concurrencyKey === null
      ? tenants.reduce((left, { count }) => left - count, of)
      : tenants.find(({ concurrencyKey }) => concurrencyKey === first.concurrencyKey)?.count ?? 0;
    const [largest] = tenants;
    if (largest === undefined || largest.count <= alike) return undefined;
    const { concurrencyKey, count, jobId } = largest;
    const waiting = (await this.deps.jobs.get(jobId))?.waiting ?? null;
    return { concurrencyKey, count, of, waiting };
  }
}
