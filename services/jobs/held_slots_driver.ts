/**
 * HeldSlots: says in the node's log when a lighter queue's jobs hold the slots that a heavier one waits for.
 *
 * Intuition: a node sees only its own part of the running jobs, so it goes by the store's counts. It reads them only
 * while it has attempts, and a queue has a weight. Each queue is named once.
 * @module
 */
import type { JobState, JobStateName } from "../../actors/job/state.ts";
import { hasAnyRate } from "../../actors/limiter/limits.ts";
import { OWN_PREFIX } from "../../actors/queue/namespaces.ts";
import type { Slots } from "../../dispatch/slots.ts";
import { type JobKind, takes } from "../../dispatch/workers/protocol.ts";
import type { WorkerRegistry } from "../../dispatch/workers/registry_driver.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { QueueSettingsCache } from "./queue_settings_cache.ts";
import type { JobService, QueueSettings } from "./service.ts";

const LOOK_EVERY_MS = 2_000;
/** Looks in a row at which a lighter queue has crowded out a heavier one, before that is looked into. */
const LOOKS_MIN = 3;
/** It must run at least two jobs, and more than so many for each of the heavier queue's. */
const CROWDING_FACTOR = 3;
/** The jobs of each queue that are read then, and the pairs of queues for which one look does so. */
const JOBS_READ = 16;
const PAIRS_READ_MAX = 4;

interface HeldSlotsOptions {
  readonly clock: Pick<Clock, "after">;
  readonly log: Log;
  readonly queues: Pick<QueueSettingsCache, "all" | "settings" | "onChange">;
  readonly slots: Pick<Slots, "isIdle">;
  readonly registry: Pick<WorkerRegistry, "get" | "all" | "isPaused">;
  readonly isForWorkers: (job: JobKind) => boolean;
  readonly jobs: Pick<JobService, "counts" | "list">;
}

/** The queue `light` runs `held` jobs, while `heavy` runs only `running`, and has more that are due. */
interface Crowding {
  readonly light: QueueSettings;
  readonly heavy: QueueSettings;
  readonly held: number;
  readonly running: number;
}

/** Does so while the clock runs. Without weights it sets no timer. */
export function warnOfHeldSlots(options: HeldSlotsOptions): void {
  const { clock, queues } = options;
  const crowded = new CrowdedQueues(options);
  let isLooking = false;
  const look = async () => {
    const weighted = queues.all().filter(hasWeight);
    // The session reports an unreachable store, and the next look tries again.
    await crowded.look(weighted).catch(reportIfBug);
    isLooking = false;
    lookLater(queues.all());
  };
  const lookLater = (some: readonly QueueSettings[]) => {
    if (isLooking || !some.some(hasWeight)) return;
    isLooking = true;
    clock.after(LOOK_EVERY_MS, () => void look());
  };
  queues.onChange((settings) => lookLater([settings]));
  lookLater(queues.all());
}

/** Lighter queues whose jobs hold the slots that a heavier one waits for. */
class CrowdedQueues {
  readonly #warned = new Set<string>();
  /** For each pair of queues, the looks in a row that have found it since its jobs were last read. */
  #looks = new Map<string, number>();

  constructor(private readonly options: HeldSlotsOptions) {}

  async look(weighted: readonly QueueSettings[]): Promise<void> {
    const found = this.options.slots.isIdle ? [] : await this.#crowdings(weighted);
    const looksOf = (one: Crowding) => this.#looks.get(pairOf(one)) ?? 0;
    this.#looks = new Map(found.map((one) => [pairOf(one), looksOf(one) + 1]));
    const lasting = found.filter((one) => looksOf(one) >= LOOKS_MIN)
      .sort((one, other) => looksOf(other) - looksOf(one));
    for (const one of lasting.slice(0, PAIRS_READ_MAX)) {
      this.#looks.delete(pairOf(one));
      const queue = one.light.name;
      if (this.#warned.has(queue) || !await this.#wantSameSlots(one)) continue;
      this.#warned.add(queue);
      this.options.log("warn", crowdingWarning(one), { event: "queue.holds-slots", queue });
    }
  }

  async #crowdings(weighted: readonly QueueSettings[]): Promise<Crowding[]> {
    const { jobs, queues } = this.options;
    const counts = await jobs.counts();
    const countOf = (queue: string, state: JobStateName) => counts.get(queue)?.get(state) ?? 0;
    // While no slot is free, nothing asks whether a rate would allow a start.
    const waiting = weighted.filter((one) => !hasAnyRate(one) && countOf(one.name, "pending") > 0);
    return [...counts.keys()].flatMap((name) => {
      const held = countOf(name, "running");
      if (held < 2 || name.startsWith(OWN_PREFIX) || this.#warned.has(name)) return [];
      const light = queues.settings(name);
      // It has the share that it was given.
      if (held >= (light.concurrency ?? Infinity)) return [];
      return waiting.filter(({ weight }) => weight! > (light.weight ?? 1))
        .map((heavy) => ({ light, heavy, held, running: countOf(heavy.name, "running") }))
        .filter(({ running }) => held > CROWDING_FACTOR * running);
    });
  }

  /** Tells whether a job of the heavier queue lacks only a slot, and the lighter one holds several that would do. */
  async #wantSameSlots({ light, heavy }: Crowding): Promise<boolean> {
    const read = async ({ name: queue }: QueueSettings, state: JobStateName) => {
      const query = { filter: { queue, state }, order: "oldest", limit: JOBS_READ } as const;
      return (await this.options.jobs.list(query)).records;
    };
    const due = (await read(heavy, "pending")).filter(({ waiting }) =>
      waiting?.reason === "no-free-slot"
    );
    const running = due.length === 0 ? [] : await read(light, "running");
    return due.some(({ job: { spec } }) =>
      running.filter(({ job }) => this.#holdsSlotFor(job, spec)).length >= 2
    );
  }

  #holdsSlotFor({ running }: JobState, wanted: JobKind): boolean {
    const { registry, isForWorkers } = this.options;
    if (!running) return false;
    if (running.worker === undefined) return !isForWorkers(wanted);
    const worker = registry.get(running.worker.id)?.worker;
    return worker !== undefined && takes(worker, wanted);
  }
}

function hasWeight({ weight = 1 }: QueueSettings): boolean {
  return weight !== 1;
}

function pairOf({ light, heavy }: Crowding): string {
  return `${light.name} ${heavy.name}`;
}

function crowdingWarning({ light, heavy, held, running }: Crowding): string {
  return `the queue "${light.name}" (weight ${light.weight ?? 1}) holds ${held} slots, while ` +
    `"${heavy.name}" (weight ${heavy.weight}) holds ${running} and its jobs wait for one. ` +
    "Weights share starts, not slots, and interrupt no job. To keep slots free, give " +
    `"${light.name}" a concurrency below your number of slots: ` +
    `orrery queue ${light.name} --concurrency N`;
}
