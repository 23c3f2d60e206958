/**
 * ScheduleEvents: the alert events of a schedule. Its own actor reports them, and so do the jobs and flows that it
 * starts.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { JobSpec } from "../job/spec.ts";
import { type AlertEvent, type AlertKind, oneLine } from "./event.ts";

/** The kinds of incidents that a schedule's next successful run resolves. */
export const RESOLVED_BY_SUCCESS = ["schedule.missed", "schedule.failing"] as const;

type ScheduleKind = Extract<AlertKind, `schedule.${string}`>;

/** A schedule, and the job whose queue, name and tags rules can match. For a flow that is its first job. */
export interface AlertedSchedule {
  readonly scheduleId: string;
  readonly job: Pick<JobSpec, "queue" | "name" | "tags">;
}

/** The subject, labels and tags of every event of a schedule. */
export function scheduleSubject({ scheduleId, job }: AlertedSchedule) {
  return {
    subject: scheduleId,
    labels: { schedule: scheduleId, queue: job.queue, name: job.name },
    ...(job.tags.length > 0 && { tags: job.tags }),
  };
}

/** Creates the events of one transition. */
export class ScheduleEvents {
  constructor(
    private readonly schedule: AlertedSchedule,
    private readonly context: Pick<ReducerContext, "id" | "nextVersion" | "nowMs">,
  ) {}

  /** `missed` fires were missed, the latest at `latestMs`; `madeUp` of them run nevertheless. */
  missed(missed: number, madeUp: number, latestMs: number): AlertEvent {
    const fires = missed === 1 ? "1 run was" : `${missed} runs were`;
    const latest = new Date(latestMs).toISOString();
    const message = `${fires} missed, the latest at ${latest}; ${madeUp} caught up`;
    return this.#event("schedule.missed", "firing", message);
  }

  /** The flow has missed `succeedBy`. */
  late(flowId: string, byMs: number, state: string): AlertEvent {
    const message = `flow ${flowId} did not succeed by ${
      new Date(byMs).toISOString()
    }; it is ${state}`;
    return { ...this.#event("schedule.missed", "firing", message), lasts: true };
  }

  failing(failures: number): AlertEvent {
    const runs = failures === 1 ? "the last run" : `the last ${failures} runs`;
    const message = `${runs} of ${this.schedule.scheduleId} failed`;
    return { ...this.#event("schedule.failing", "firing", message), lasts: true };
  }

  paused(failures: number): AlertEvent {
    const message = `${this.schedule.scheduleId} is paused after ${failures} failures`;
    return { ...this.#event("schedule.paused", "firing", message), lasts: true };
  }

  unpaused(): AlertEvent {
    const message = `${this.schedule.scheduleId} was resumed or deleted`;
    return this.#event("schedule.paused", "resolved", message);
  }

  problem(kind: ScheduleKind, message: string): AlertEvent {
    return { ...this.#event(kind, "firing", message), lasts: true };
  }

  /** `why` follows the schedule's id. */
  problemEnded(kind: ScheduleKind, { why, ...how }: { why: string; closes?: true }): AlertEvent {
    return { ...this.#event(kind, "resolved", `${this.schedule.scheduleId} ${why}`), ...how };
  }

  /** The job or flow `runId` has completed. */
  succeeded(runId: string): readonly AlertEvent[] {
    return RESOLVED_BY_SUCCESS.map((kind) =>
      this.#event(kind, "resolved", `${runId} has succeeded`)
    );
  }

  /** No run is going to resolve these incidents; `why` follows the schedule's id. */
  closed(why: string, kinds: readonly ScheduleKind[] = RESOLVED_BY_SUCCESS): readonly AlertEvent[] {
    const message = `${this.schedule.scheduleId} ${why}`;
    return kinds.map((kind) => ({ ...this.#event(kind, "resolved", message), closes: true }));
  }

  #event(kind: ScheduleKind, status: AlertEvent["status"], message: string): AlertEvent {
    const { id, nextVersion, nowMs } = this.context;
    return {
      id: `${id}/${nextVersion}/${kind}/${status}`,
      kind,
      status,
      ...scheduleSubject(this.schedule),
      message: oneLine(message),
      atMs: nowMs,
    };
  }
}
