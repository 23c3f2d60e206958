/**
 * Refusal: the failed job that stands for a call of `orrery.submit` or `ctx.submit` which the API would have refused.
 * @module
 */
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { isItem } from "../../actors/job/collect/list.ts";
import type { JobEvents } from "../../actors/job/events.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { unchanged } from "../../actors/job/step.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

/** The name of the error of a job that was refused. */
const REFUSED_ERROR = "SubmissionRefused";

/** What a refusal needs of the node. */
export interface RefusalDeps {
  readonly system: Pick<ActorSystem, "create" | "read">;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  readonly events: Pick<JobEvents, "withMessages" | "publish">;
  readonly log: Log;
}

interface Refusal {
  readonly spec: JobSpec;
  readonly why: string;
  /** The job gets the first of them that is free. */
  readonly ids: readonly ActorId[];
  /** The row of the inbox that its insert takes. */
  readonly receipt?: number | undefined;
}

/** The failed job of an item has a list of one, because a handler that gets lists needn't declare `collect`. */
export function refusedSpec(spec: JobSpec): JobSpec {
  return isItem(spec) ? { ...spec, payload: `[${spec.payload}]`, collect: false } : spec;
}

/** Tells whether it has inserted the job. Rejects with a `Fault`. */
export async function insertRefused(
  { system, clock, events, log }: RefusalDeps,
  { spec, why, ids, receipt }: Refusal,
): Promise<boolean> {
  const atMs = clock.wallMs();
  const error = { name: REFUSED_ERROR, message: why };
  const before = newJob(refusedSpec(spec), atMs);
  const after: JobState = { ...before, state: "failed", finishedAtMs: atMs, error };
  for (const id of ids) {
    const event = { id, version: 1, atMs, before, after };
    const { state, carries } = events.withMessages(unchanged(after), event);
    if ((await system.create({ ...draftOfState(state, id), receipt })).kind === "exists") continue;
    events.publish([event]);
    if (spec.submittedBy === undefined) {
      log("warn", `a job from SQL was refused: ${why}`, { event: "sql.refused", job: id });
    }
    // An insert carries nothing else, so its alerts and webhook events follow in a second commit.
    await allOf((carries?.inserts ?? []).map((entry) => system.create(entry)));
    return true;
  }
  return false;
}

/** As `Promise.all`, but rejects only after all have ended. */
export async function allOf<Value>(promises: readonly Promise<Value>[]): Promise<Value[]> {
  await Promise.allSettled(promises);
  return await Promise.all(promises);
}
