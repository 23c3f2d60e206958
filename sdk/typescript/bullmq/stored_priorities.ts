/**
 * StoredPriorities: finds a queue's waiting jobs and schedulers that have a priority, and changes their levels.
 *
 * Intuition: those from an import, or from the library of 0.10.0, have their priority as their level, or the last. Their
 * tags have the priority itself, and a job keeps its time when its level changes.
 * @module
 */
import type { AnyHandlers, Client, Job, Schedule } from "../client.ts";
import { assertValues } from "./hidden_values.ts";
import { PRIORITIZED, PRIORITY_FIRST, priorityIn } from "./job_fields.ts";
import { mapSome } from "./map_some.ts";
import { settingsOf } from "./schedule_settings.ts";
import { unless } from "./unless.ts";

/** A queue, and the client to ask with. */
export interface Target {
  readonly queue: string;
  readonly patientClient: Client<AnyHandlers>;
  schedules(client: Client<AnyHandlers>): Promise<Schedule[]>;
  pages(
    filter: { queued: "true"; tag: string },
    limit: undefined,
    client: Client<AnyHandlers>,
  ): AsyncIterable<readonly Job[]>;
}

export interface Stored {
  /** BullMQ's. */
  readonly priority: number;
  readonly level: number;
  /** Does nothing to a job that has started, or is gone. */
  moveTo(level: number): Promise<unknown>;
}

/** A page at a time. Schedulers come first, so that the runs which they add meanwhile are found too. */
export async function* storedIn(link: Target): AsyncGenerator<readonly Stored[], void> {
  const client = link.patientClient;
  const schedules = (await link.schedules(client))
    .filter(({ state }) => state === "active" || state === "paused");
  yield schedules.flatMap((schedule) =>
    storedOf(schedule.job!, (priority) => {
      assertValues(schedule);
      const { id, startAt, endAt, count } = schedule;
      const settings = settingsOf(schedule);
      const job = { ...settings.job!, priority };
      return client.schedules.put(id, { ...settings, startAt, endAt, count, job });
    })
  );
  for await (const jobs of link.pages({ queued: "true", tag: PRIORITIZED }, undefined, client)) {
    yield jobs.flatMap((job) =>
      storedOf(job, (priority) => unless([404, 409], client.job(job.id).update({ priority })))
    );
  }
}

/** Gives each the level that `levels` has for its priority, if it has one. May be repeated. */
export async function moveAll(
  link: Target,
  levels: Readonly<Record<number, number>>,
): Promise<void> {
  for await (const page of storedIn(link)) {
    const misplaced = page.filter(({ priority, level }) => (levels[priority] ?? level) !== level);
    await mapSome(misplaced, (one) => one.moveTo(levels[one.priority]!));
  }
}

/** `set` stores the node's priority. Empty for a job that has none of BullMQ's. */
function storedOf(
  job: { readonly priority: number; readonly tags?: readonly string[] },
  set: (priority: number) => Promise<unknown>,
): Stored[] {
  const priority = priorityIn(job.tags ?? []);
  const moveTo = (level: number) => set(PRIORITY_FIRST - level);
  return priority === 0 ? [] : [{ priority, level: PRIORITY_FIRST - job.priority, moveTo }];
}
