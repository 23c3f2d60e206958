/**
 * Codec: converts a job between its request, its actor's state and its stored form.
 *
 * Not here: the layouts themselves (stored/head.ts, stored/body.ts, stored/indexing.ts).
 * @module
 */
import type { Stored } from "../../runtime/actor/behaviour.ts";
import { invariant } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { decoded } from "../../runtime/unreadable.ts";
import { largeInputChars } from "./value_limit.ts";
import { decodeBody, encodeBody } from "./stored/body.ts";
import { decodeHead, encodeHead } from "./stored/head.ts";
import { isDismissed } from "./failure/group.ts";
import { failureIn, indexingOf } from "./stored/indexing.ts";
import { type JobSpec, TAGS_MAX } from "./spec.ts";
import type { JobState } from "./state.ts";

export {
  failureIn,
  HANDLER_LANE_LABELS,
  handlerOfLane,
  isAtMostOnceLane,
  isKeptKeysLane,
  isListLane,
  isPurged,
  keyOfLane,
  label,
  LABEL_WAITS_FOR_HANDLER,
  laneOf,
  laneOfJob,
  levelOfLane,
  mayKeepId,
  parseAnyTally,
  parseTally,
  PURGED_EXPIRE_AT_MS,
  queueNameOfLane as queueOfLane,
  queueOfTally,
  SUPERVISOR_LABELS,
  tallyOf,
} from "./stored/indexing.ts";

/** `Snapshot.kind` of a job. */
export const JOB_KIND = "job";

/** Reads a job's snapshot; throws a `corrupt` fault that names the field. */
export function decodeJob(snapshot: Snapshot): JobState {
  const { createdAtMs } = snapshot;
  const job = decoded(
    snapshot.id,
    "a job",
    () => decodeHead(snapshot.head, { spec: decodeBody(snapshot.body, createdAtMs), createdAtMs }),
  );
  const dismissed = job.state === "failed" && isDismissed(failureIn(snapshot.index) ?? "");
  return dismissed ? { ...job, dismissed } : job;
}

/** Writes the part of a job that changes. */
export function encodeJob(job: JobState): Stored {
  return { head: encodeHead(job), index: indexingOf(job) };
}

/** Writes a job's spec: its body. */
export function encodeSpec({ spec, createdAtMs }: Pick<JobState, "spec" | "createdAtMs">): string {
  return encodeBody(spec, createdAtMs);
}

/** Tells whether a job has ended: a missing one has, and so has an unreadable one, which will never notify anyone. */
export function isOver(snapshot: Snapshot | undefined): boolean {
  if (snapshot === undefined) return true;
  try {
    return decodeJob(snapshot).finishedAtMs !== null;
  } catch {
    return true;
  }
}

/** The initial state of a job: pending when it is already due, else scheduled. Repeated tags are dropped. */
export function newJob(spec: JobSpec, nowMs: number): JobState {
  const tags = spec.tags.length < 2 ? spec.tags : [...new Set(spec.tags)];
  invariant(tags.length <= TAGS_MAX, `a job has at most ${TAGS_MAX} tags`);
  return {
    spec: tags.length === spec.tags.length ? spec : { ...spec, tags },
    createdAtMs: nowMs,
    state: spec.runAtMs <= nowMs ? "pending" : "scheduled",
    runAtMs: spec.runAtMs,
    counted: 0,
    lost: 0,
    maxAttempts: spec.retry.attempts,
    startedAtMs: null,
    finishedAtMs: null,
    running: null,
    waiting: largeInputChars(spec) > 0 ? "handler" : null,
    progress: null,
    checkpoint: "null",
    result: "null",
    error: null,
    attempts: [],
    breached: [],
  };
}

/** The draft of a job from {@link newJob}. */
export function draftOfState(job: JobState, id: ActorId): Omit<Draft, "shard"> {
  const { createdAtMs } = job;
  return {
    id,
    kind: JOB_KIND,
    createdAtMs,
    head: encodeHead(job),
    body: encodeSpec(job),
    index: indexingOf(job),
  };
}

/** The draft of a job accepted at `nowMs`. */
export function draftOfJob(
  spec: JobSpec,
  { id, nowMs }: { readonly id: ActorId; readonly nowMs: number },
): Omit<Draft, "shard"> {
  return draftOfState(newJob(spec, nowMs), id);
}
