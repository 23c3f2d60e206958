/**
 * Samples: jobs in every state, for tests: a plain spec, and the states that the reducer can reach from it.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { actorId, type InstanceId, type NodeName } from "../../../runtime/ids.ts";
import { newJob } from "../codec.ts";
import type { JobEvent } from "../events.ts";
import { type JobSpec, SPEC_DEFAULTS } from "../spec.ts";
import type { JobState, JobStateName, RunningAttempt } from "../state.ts";

/** The time around which the samples are built (ms). */
export const NOW_MS = 1_800_000_000_000;
/** The token of the samples' running attempt. */
export const TOKEN = "token-1";

/** A job with only a handler, due now. */
export function specOf(overrides: Partial<JobSpec> = {}): JobSpec {
  return { ...SPEC_DEFAULTS, name: "noop", runAtMs: NOW_MS, ...overrides };
}

/** The samples' running attempt: the first, on this node, since now. */
export function runningOf(overrides: Partial<RunningAttempt> = {}): RunningAttempt {
  return {
    number: 1,
    token: TOKEN,
    node: "a",
    boot: "boot-1" as InstanceId,
    startedAtMs: NOW_MS,
    cancelling: false,
    ...overrides,
  };
}

/** A job in `state`, as the reducer would leave it; `overrides` for everything else. */
export function jobIn(
  state: JobStateName,
  overrides: Partial<JobState> & { readonly spec?: JobSpec } = {},
): JobState {
  const job = { ...newJob(overrides.spec ?? specOf(), NOW_MS - 1_000), state };
  return { ...job, ...marksOf(state), ...overrides };
}

/** The context of a message: now, with a medium `chance`, on this node's first instance. */
export function contextOf(overrides: Partial<ReducerContext> = {}): ReducerContext {
  return {
    id: actorId("job-1"),
    nowMs: NOW_MS,
    chance: 0.5,
    unique: "unique-1",
    node: "a" as NodeName,
    boot: "boot-1" as InstanceId,
    isAlive: () => false,
    nextVersion: 2,
    ...overrides,
  };
}

/** That `job-1` has come to be pending, with its version 2; `overrides` for what else happened. */
export function jobEventOf(
  { id = "job-1", ...overrides }: Partial<Omit<JobEvent, "id">> & { readonly id?: string } = {},
): JobEvent {
  const [before, after] = [jobIn("scheduled"), jobIn("pending")];
  return { version: 2, atMs: NOW_MS, before, after, ...overrides, id: actorId(id) };
}

function marksOf(state: JobStateName): Partial<JobState> {
  switch (state) {
    case "running":
      return { running: runningOf(), startedAtMs: NOW_MS };
    case "retrying":
      return { counted: 1, runAtMs: NOW_MS + 1_000, error: { name: "Error", message: "first" } };
    case "scheduled":
      return { runAtMs: NOW_MS + 60_000 };
    case "completed":
      return { counted: 1, startedAtMs: NOW_MS - 10, finishedAtMs: NOW_MS - 1, result: "1" };
    case "failed":
      return { counted: 3, finishedAtMs: NOW_MS - 1, error: { name: "Error", message: "third" } };
    case "cancelled":
      return { finishedAtMs: NOW_MS - 1 };
    case "pending":
      return {};
  }
}
