/**
 * ScheduleDriver: performs the effects of schedules, and reports the ends of their jobs to them.
 *
 * Invariants: schedule.D1. A check is answered once the store answers, however long that takes. schedule.D2. The checks
 * of one turn of the event loop share one read. schedule.D6. A job that does not belong to the schedule counts as
 * ended, and is not cancelled (ownership.J20): its id may have been open in an earlier schedule of another team.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import { unreachable } from "../../runtime/fault.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { LOAD_IDS_MAX, STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { FlowMessage } from "../flow/messages.ts";
import type { ActorHost } from "../host_driver.ts";
import type { JobMessage } from "../job/messages.ts";
import { endFor, hasStartedFor, isOverFor } from "../job/ownership.ts";
import { scheduleAsMaker } from "./codec.ts";
import { scheduleIdOf } from "./ids.ts";
import type { ScheduleEffect, ScheduleMessage } from "./messages.ts";
import { isRunOver, type Look, type ReadAll } from "./run/ends_driver.ts";
import { isFlowRun } from "./run/run.ts";

export interface ScheduleDriverOptions {
  readonly clock: Clock;
  readonly log: ActorHost["log"];
  readonly read: ReadAll;
  /** Sends a schedule a message about its own work. */
  readonly send: (schedule: ActorId, message: ScheduleMessage) => void;
  /** Counts the use of quotas. */
  readonly refreshQuotas: () => Promise<void>;
  /** Sends a message to a job. */
  readonly sendToJob: (job: ActorId, message: JobMessage) => void;
  /** Lets a retried job start, and tells whether it no longer waits. May reject. */
  readonly release: (job: ActorId) => Promise<boolean>;
  /** Sends a message to a flow. */
  readonly sendToFlow: (flow: ActorId, message: FlowMessage) => void;
}

interface JobsQuery {
  readonly schedule: Snapshot;
  readonly quotas: boolean;
  readonly jobIds: readonly ActorId[];
}

export class ScheduleDriver {
  #queries: JobsQuery[] = [];

  constructor(private readonly options: ScheduleDriverOptions) {}

  /** Performs an effect of a schedule (actor.B2). */
  perform(effect: ScheduleEffect, snapshot: Snapshot): void {
    switch (effect.kind) {
      case "look":
        return this.#ask({
          schedule: snapshot,
          quotas: effect.quotas,
          jobIds: effect.jobIds.map(actorId),
        });
      case "cancel": {
        const message = { kind: "cancel", onBehalfOf: scheduleAsMaker(snapshot) } as const;
        for (const id of effect.jobIds) {
          if (isFlowRun(id)) this.options.sendToFlow(actorId(id), { kind: "cancel" });
          else this.options.sendToJob(actorId(id), message);
        }
        return;
      }
      case "release":
        return void this.#release(effect.jobIds, snapshot.id);
      case "log":
        return this.#log(effect, scheduleIdOf(snapshot.id));
      default:
        return unreachable(effect);
    }
  }

  /** The schedule repeats what isn't confirmed (schedule.H10). */
  async #release(jobIds: readonly string[], schedule: ActorId): Promise<void> {
    const { release, send } = this.options;
    const areFree = await Promise.all(jobIds.map((id) => release(actorId(id)).catch(reportIfBug)));
    const released = jobIds.filter((_, at) => areFree[at]);
    if (released.length > 0) send(schedule, { kind: "released", jobIds: released });
  }

  #log({ about, text: detail }: ScheduleEffect & { kind: "log" }, schedule: string): void {
    const { log } = this.options;
    if (about === "blocked") {
      log("warn", "a schedule is blocked", { event: "schedule.blocked", schedule, detail });
    } else if (about === "undeclared") {
      log("warn", "a schedule is no longer declared", {
        event: "schedule.undeclared",
        schedule,
        detail,
      });
    } else {
      log("info", "a schedule's problem is over", {
        event: "schedule.problem-ended",
        schedule,
        detail,
      });
    }
  }

  #ask(query: JobsQuery): void {
    if (this.#queries.push(query) === 1) queueMicrotask(() => this.#flush());
  }

  /** One read for as many checks as fit into it (schedule.D2). */
  #flush(): void {
    let [batch, count]: [JobsQuery[], number] = [[], 0];
    const looks = this.#queries;
    this.#queries = [];
    for (const query of looks) {
      if (count + query.jobIds.length > LOAD_IDS_MAX && batch.length > 0) {
        void this.#answer(batch);
        [batch, count] = [[], 0];
      }
      batch.push(query);
      count += query.jobIds.length;
    }
    void this.#answer(batch);
  }

  async #answer(looks: readonly JobsQuery[]): Promise<void> {
    const { read } = this.options;
    let answers: ScheduleMessage[];
    try {
      const jobIds = looks.flatMap((query) => query.jobIds);
      if (looks.some(({ quotas }) => quotas)) await this.options.refreshQuotas();
      const snapshots = jobIds.length === 0 ? [] : [...await read(jobIds)];
      const look = { readAll: read, nowMs: this.options.clock.wallMs() };
      answers = await Promise.all(
        looks.map((query) => answerTo(query, snapshots.splice(0, query.jobIds.length), look)),
      );
    } catch (error) {
      reportIfBug(error);
      this.options.clock.after(STORE_RETRY_MIN_MS, () => void this.#answer(looks)); // (schedule.D1)
      return;
    }
    looks.forEach(({ schedule }, at) => this.options.send(schedule.id, answers[at]!));
  }
}

async function answerTo(
  { schedule, jobIds }: JobsQuery,
  runs: readonly (Snapshot | undefined)[],
  look: Look,
): Promise<ScheduleMessage> {
  const whose = scheduleAsMaker(schedule);
  const idsOf = (is: (run: Snapshot | undefined, at: number) => boolean | undefined) =>
    jobIds.filter((_, at) => is(runs[at], at));
  const areOver = await Promise.all(runs.map((run) => isRunOver(run, whose, look)));
  const started = idsOf((run, at) => !areOver[at] && hasStartedFor(run, whose));
  const windingDown = idsOf((run, at) => !areOver[at] && isOverFor(run, whose));
  return {
    kind: "looked",
    asked: jobIds,
    over: idsOf((run, at) => areOver[at] || isOverFor(run, whose)), // (schedule.D6)
    failed: idsOf((run) => endFor(run, whose) === "failed"),
    completed: idsOf((run) => endFor(run, whose) === "completed"),
    ...(started.length > 0 && { started }),
    ...(windingDown.length > 0 && { windingDown }),
  };
}
