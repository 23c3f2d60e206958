/**
 * RecentEnds: the jobs of flows that have just ended on this node, so that their flows needn't read them.
 *
 * Invariant: flow.E1. An end is as current as a read: it is kept until its job changes, and at most until the next timer.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { JobEvent, JobSubscriber } from "../job/events.ts";
import type { JobState } from "../job/state.ts";

/** One per node. */
export class RecentEnds implements JobSubscriber {
  #jobs: Map<ActorId, JobState> | undefined;

  constructor(private readonly clock: Pick<Clock, "after">) {}

  changed(events: readonly JobEvent[]): void {
    for (const { id, before, after } of events) {
      if (after.spec.flowId == null) continue;
      if (before.finishedAtMs !== null || after.finishedAtMs === null) this.#jobs?.delete(id);
      else (this.#jobs ??= this.#untilNextTimer()).set(id, after);
    }
  }

  get(id: ActorId): JobState | undefined {
    return this.#jobs?.get(id);
  }

  #untilNextTimer(): Map<ActorId, JobState> {
    this.clock.after(0, () => this.#jobs = undefined);
    return new Map();
  }
}
