/**
 * Passages: the job that has last got through after a cooldown, in each queue and key of the cluster (job.PP2).
 *
 * Intuition: this is only in memory. A node that has missed a passage counts one postponement too many, until the next.
 * @module
 */
import type { PauseScope } from "../../actors/job/attempt/postponement.ts";
import type { JobEvent, JobSubscriber } from "../../actors/job/events.ts";
import type { Passage } from "../../actors/job/postponements.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";

/** The other nodes hear of one queue or key at most this often, ms: no postponement is shorter. */
const TELL_EVERY_MS = 1_000;
/** Queues and keys that are remembered, the latest ones. */
const PLACES_MAX = 20_000;

interface PassagesOptions {
  readonly clock: Clock;
  readonly nodes: Nodes;
}

interface Notice {
  readonly place: string;
  readonly jobId: string;
}

/** One per node. */
export class Passages implements JobSubscriber {
  readonly #options: PassagesOptions;
  /** By place, the oldest first. `toldAtMs`: when all nodes last heard of that place. */
  readonly #latest = new Map<string, Passage & { readonly toldAtMs: number }>();
  readonly #notices: Channel<Notice, void>;

  constructor(options: PassagesOptions) {
    this.#options = options;
    this.#notices = options.nodes.channel("pause/passed", (notice: Notice) => this.#note(notice));
  }

  lastPassed(spec: JobSpec, scope: PauseScope): Passage | undefined {
    return this.#latest.get(placeOf(spec, scope));
  }

  changed(events: readonly JobEvent[]): void {
    for (const { id: jobId, hasPassed, after: { spec } } of events) {
      if (!hasPassed) continue;
      this.#passed({ place: placeOf(spec, "queue"), jobId });
      if (spec.concurrencyKey !== null) this.#passed({ place: placeOf(spec, "key"), jobId });
    }
  }

  #passed(notice: Notice): void {
    const { clock, nodes } = this.#options;
    const toldAtMs = this.#latest.get(notice.place)?.toldAtMs ?? -Infinity;
    if (Math.abs(clock.wallMs() - toldAtMs) < TELL_EVERY_MS) return this.#note(notice, toldAtMs);
    for (const boot of nodes.all()) this.#notices.tell(boot, notice);
  }

  #note({ place, jobId }: Notice, toldAtMs?: number): void {
    const atMs = this.#options.clock.wallMs();
    this.#latest.delete(place);
    this.#latest.set(place, { jobId, atMs, toldAtMs: toldAtMs ?? atMs });
    if (this.#latest.size > PLACES_MAX) this.#latest.delete(this.#latest.keys().next().value!);
  }
}

function placeOf({ queue, concurrencyKey }: JobSpec, scope: PauseScope): string {
  return JSON.stringify(scope === "queue" ? [queue] : [queue, concurrencyKey]);
}
