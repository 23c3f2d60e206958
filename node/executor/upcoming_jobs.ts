/**
 * UpcomingJobs: has sandboxes started before jobs and schedules that need them are due.
 *
 * The due index has no handler names, so the actors are read. Only a few are read each time: with more jobs than that,
 * most handlers have sandboxes already.
 * @module
 */
import type { SandboxNeed } from "../../actors/job/attempt/attempt.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { decodeSchedule, SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import type { Executor, Sandboxes } from "../../dispatch/executor.ts";
import { fallBackTo } from "../../runtime/caught_bug.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { type DueEntry, kindOfLane, type Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";

/** Long enough to start a process and load a large handler, ms. */
export const AHEAD_MS = 3_000;
export const LOOK_EVERY_MS = 500;
export const READS_MAX = 16;

export interface UpcomingJobsOptions {
  readonly clock: Pick<Clock, "after" | "wallMs">;
  readonly store: Pick<Store, "load">;
  readonly system: { dueSoon(untilMs: number): readonly DueEntry[] };
  readonly executor: Pick<Executor, "handlers"> & {
    readonly sandboxes?: Pick<Sandboxes, "expect"> | undefined;
  };
}

/** Watches until the returned timer is cancelled. */
export function watchUpcomingJobs({ clock, store, system, executor }: UpcomingJobsOptions): Timer {
  let seen = new Set<ActorId>();
  let timer = clock.after(LOOK_EVERY_MS, look);

  function look(): void {
    timer = clock.after(LOOK_EVERY_MS, look);
    const ids = system.dueSoon(clock.wallMs() + AHEAD_MS)
      .filter(({ lane }) => [JOB_KIND, SCHEDULE_KIND].includes(kindOfLane(lane)))
      .map(({ id }) => id);
    const fresh = ids.filter((id) => !seen.has(id));
    seen = new Set(ids);
    if (fresh.length === 0) return;
    if (!executor.handlers().some(({ isolation }) => isolation === "worker")) return;
    const stride = Math.ceil(fresh.length / READS_MAX);
    void announce(fresh.filter((_, at) => at % stride === 0), ids.length > 1);
  }

  async function announce(ids: readonly ActorId[], several: boolean): Promise<void> {
    // If the store fails, the jobs start their sandboxes themselves.
    for (const snapshot of await store.load(ids).catch(fallBackTo([]))) {
      const need = snapshot && needOf(snapshot);
      if (need) executor.sandboxes?.expect(need, { several });
    }
  }

  return { cancel: () => timer.cancel() };
}

function needOf(snapshot: Snapshot): SandboxNeed | undefined {
  try {
    const spec = snapshot.kind === JOB_KIND
      ? decodeJob(snapshot).spec
      : decodeSchedule(snapshot).spec.job;
    return { name: spec.name, exclusive: spec.delivery === "at-most-once" };
  } catch {
    return undefined; // An unreadable actor is reported when it wakes.
  }
}
