/**
 * OwnWorkers: says in the node's log when a queue's own workers cost it its weighted share of the workers that it shares.
 *
 * Intuition: a start uses up a turn of its queue at whichever worker it happens. That shows only while two queues have
 * backlogs, and one worker takes both while another takes only one. Each queue is named once.
 * @module
 */
import { OWN_PREFIX } from "../../actors/queue/namespaces.ts";
import type { Slots } from "../../dispatch/slots.ts";
import { type JobKind, takes, type WorkerInfo } from "../../dispatch/workers/protocol.ts";
import type { WorkerRegistry } from "../../dispatch/workers/registry_driver.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { QueueSettingsCache } from "./queue_settings_cache.ts";
import type { JobService } from "./service.ts";

/** Looks in a row at which a queue has had due jobs, before they are read. */
const LOOKS_MIN = 3;
/** The jobs of each queue that are read then, and the queues for which one look does so. */
const JOBS_READ = 16;
const QUEUES_READ_MAX = 8;

interface OwnWorkersOptions {
  readonly log: Log;
  readonly queues: Pick<QueueSettingsCache, "settings">;
  readonly slots: Pick<Slots, "isIdle">;
  readonly registry: Pick<WorkerRegistry, "all" | "isPaused">;
  readonly jobs: Pick<JobService, "counts" | "list">;
}

/** A queue whose jobs lack only a slot, and the workers that would take some of them. */
interface Backlog {
  readonly queue: string;
  readonly weight: number;
  readonly workers: ReadonlySet<WorkerInfo>;
}

export class OwnWorkers {
  readonly #warned = new Set<string>();
  /** The queues that have had due jobs at each look of this round. */
  #waiting: readonly string[] = [];
  #looks = 0;

  constructor(private readonly options: OwnWorkersOptions) {}

  /** Rejects with `Fault`. */
  async look(): Promise<void> {
    const { registry, slots, jobs } = this.options;
    const workers = (slots.isIdle ? [] : registry.all())
      .filter(({ state, worker }) => state === "working" && !registry.isPaused(worker.id))
      .map(({ worker }) => worker);
    const due = [...workers.length < 2 ? [] : await jobs.counts()]
      .filter(([name, counts]) => !name.startsWith(OWN_PREFIX) && counts.get("pending"))
      .map(([name]) => name);
    const before = new Set(this.#looks === 0 ? due : this.#waiting);
    this.#waiting = due.filter((name) => before.has(name));
    this.#looks = (this.#looks + 1) % LOOKS_MIN;
    if (this.#looks !== 0 || this.#waiting.length < 2) return;
    const names = this.#waiting.toSorted((one, other) =>
      this.#weightOf(other) - this.#weightOf(one)
    )
      .slice(0, QUEUES_READ_MAX);
    if (this.#weightOf(names[0]!) === 1) return;
    this.#warn(await Promise.all(names.map((name) => this.#backlogOf(name, workers))));
  }

  #weightOf(queue: string): number {
    return this.options.queues.settings(queue).weight ?? 1;
  }

  async #backlogOf(queue: string, all: readonly WorkerInfo[]): Promise<Backlog> {
    const filter = { queue, state: "pending" } as const;
    const { records } = await this.options.jobs.list({ filter, order: "oldest", limit: JOBS_READ });
    const due = records.filter(({ waiting }) => waiting?.reason === "no-free-slot")
      .map(({ job }): JobKind => job.spec);
    const workers = new Set(all.filter((worker) => due.some((job) => takes(worker, job))));
    return { queue, weight: this.#weightOf(queue), workers };
  }

  #warn(backlogs: readonly Backlog[]): void {
    for (const own of backlogs.filter(({ queue }) => !this.#warned.has(queue))) {
      const other = backlogs.find(({ weight, workers }) =>
        Math.max(weight, own.weight) > 1 && [...own.workers].some((one) => workers.has(one)) &&
        [...own.workers].some((one) => !workers.has(one))
      );
      if (other === undefined) continue;
      this.#warned.add(own.queue);
      const warning =
        `the queue "${own.queue}" (weight ${own.weight}) shares some of its workers ` +
        `with "${other.queue}" (weight ${other.weight}), and also has others. Its starts on those ` +
        "use up its turns too, so on the shared workers it gets fewer starts than its weight says. " +
        "To keep the shares there, let the same workers take both queues";
      this.options.log("warn", warning, { event: "queue.weight-limited", queue: own.queue });
    }
  }
}
