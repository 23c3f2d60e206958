/**
 * Step: builds the results of the job's reducers.
 *
 * Invariants: job.J1. Whatever changes a job records the service levels it has missed by then, and tells
 * listeners. job.J2. What changes nothing returns the very same state object, so that nothing is committed.
 * @module
 */
import type { ReducerContext, Step } from "../../runtime/actor/behaviour.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import type { JobEffect, JobMessage, JobReply } from "./messages.ts";
import { withBreaches } from "./deadlines/sla.ts";
import { type JobState, LOG_STREAM } from "./state.ts";

/** What a reducer of the job returns. */
export type JobStep = Step<JobState, JobReply, JobEffect>;

/** What a stage of the decision knows beside the step so far: the job `before` has got `message`. */
export interface JobChange {
  readonly before: JobState;
  readonly message: JobMessage;
  readonly context: ReducerContext;
}

/** What the reducers of commands need. A dry run has it too. */
export type CommandContext = Pick<ReducerContext, "id" | "nowMs">;

/** The reply to a request that was carried out. */
export const DONE: JobReply = { kind: "done" };

/** The part of a state that a transition replaces. */
export type JobPatch = Partial<Omit<JobState, "spec" | "createdAtMs">>;

/** The step to `state` with `patch` at `nowMs` (job.J1); `effects` precede the notification of the change. */
export function transitionTo(
  state: JobState,
  patch: JobPatch,
  options: {
    readonly nowMs: number;
    readonly runMs?: number | undefined;
    readonly reply?: JobReply;
    readonly effects?: readonly JobEffect[];
  },
): JobStep {
  const next = withBreaches({ ...state, ...patch }, options.nowMs);
  const { runMs } = options;
  const changed: JobEffect = runMs === undefined
    ? { kind: "changed", before: state, after: next }
    : { kind: "changed", before: state, after: next, runMs };
  return {
    state: next,
    reply: options.reply ?? DONE,
    effects: options.effects === undefined ? [changed] : options.effects.concat(changed),
  };
}

/** `step`, with another state as its result. */
export function withState(step: JobStep, state: JobState): JobStep {
  if (state === step.state) return step;
  const effects = step.effects.map((one) =>
    one.kind === "changed" ? { ...one, after: state } : one
  );
  return { ...step, state, effects };
}

/** `step`, with further actors to insert. */
export function withInserts(step: JobStep, inserts: readonly Omit<Draft, "shard">[]): JobStep {
  const { carries } = step;
  return {
    ...step,
    carries: { ...carries, inserts: [...carries?.inserts ?? [], ...inserts] },
  };
}

/** `step`, with a line for the job's log, unless it writes to another journal: a commit has lines for only one. */
export function withLogLine(step: JobStep, line: string | undefined): JobStep {
  const { stream = LOG_STREAM, texts = [] } = step.carries?.lines ?? {};
  if (!line || stream !== LOG_STREAM) return step;
  return { ...step, carries: { ...step.carries, lines: { stream, texts: [...texts, line] } } };
}

/** The step that does not change the job (job.J2). */
export function unchanged(state: JobState, reply: JobReply = DONE): JobStep {
  return { state, reply, effects: [] };
}

/** The step that refuses a request because of the job's state; `why` is for users. */
export function refused(state: JobState, why: string): JobStep {
  return unchanged(state, { kind: "refused", state: state.state, why });
}

/** Lets the change say which versions before it have no event, so that event streams don't miss them. */
export function noteSkippedVersions(step: JobStep, { before, context }: JobChange): JobStep {
  const { nextVersion, skippedVersions: unused = 0 } = context;
  const lastEvent = before.eventVersion ?? nextVersion - 1 - unused;
  if (!step.effects.some(isChange)) {
    return { ...step, state: { ...step.state, eventVersion: lastEvent } };
  }
  const skippedVersions = nextVersion - 1 - lastEvent;
  if (skippedVersions === 0 && before.eventVersion === undefined) return step;
  const { eventVersion: _, ...state } = step.state;
  const effects = step.effects.map((one) =>
    one.kind === "changed" ? { ...one, after: state, skippedVersions } : one
  );
  return { ...step, state, effects };
}

function isChange({ kind }: JobEffect): boolean {
  return kind === "changed";
}
