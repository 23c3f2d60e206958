/**
 * Postponements: counts how often a handler has postponed its job, for `maxPostponements` and for the warning about a
 * job that keeps renewing a cooldown. A postponement uses no attempt, so nothing else would end such a job, or show it.
 *
 * Intuition: under a tight rate limit good jobs are refused again and again too, so progress begins the counts anew. The
 * success of just any other job is no progress, or steady traffic would keep a job that is always refused alive for
 * ever. What tells a rate limit from such a job is that refused jobs get through. A checkpoint or two prove nothing,
 * because a job may count its refusals in them. More in one attempt are pages of its work.
 *
 * Invariants: job.PP1. Only the postponements that a handler asks for count, not those of its library or its node.
 * job.PP2. A job has progress when it stores a step's result or a new checkpoint, and when it asks for a cooldown after
 * another job of that cooldown has passed: has had a cooldown, and then progress of its own or a success.
 * job.PP3. A job passes its limit only with `progressResetsPostponements`, and with a warning unless its progress is
 * more than a checkpoint or two. Those never reset the count of cooldowns.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { AttemptOutcome } from "./attempt/attempt.ts";
import type { ErrorReport } from "./attempt/error.ts";
import { type PauseScope, RESTART_AT_MS } from "./attempt/postponement.ts";
import type { HandlerWarning } from "./messages.ts";
import type { JobSpec } from "./spec.ts";
import type { JobState } from "./state.ts";
import type { JobPatch, JobStep } from "./step.ts";
import type { NodeSettings } from "../node_settings.ts";

/** A job that meets a real rate limit is often refused two or three times, so fewer cooldowns get no warning. */
export const COOLDOWNS_WARNED_FROM = 4;

/** Returns the `maxPostponements` that the job's handler declares now. */
export type DeclaredMaxPostponements = (job: Pick<JobSpec, "name" | "queue">) => number | undefined;

type Counts = Pick<JobState, "postponements" | "forgivenPostponements" | "cooldowns">;

/** `checkpoint`: the attempt has stored a checkpoint or two, and no step's result. `work`: any other progress (job.PP2). */
export type Progress = "checkpoint" | "work";

/** Returns the job that has last passed in this cooldown's queue or key (job.PP2). */
export type LastPassed = (spec: JobSpec, scope: PauseScope) => Passage | undefined;

export interface Passage {
  readonly jobId: string;
  readonly atMs: number;
}

/** The progress of the attempt that has ended; undefined: none, or the job has no count that it could reset. */
export function progressOf(
  { id, job }: { readonly id: ActorId; readonly job: JobState },
  end: {
    readonly outcome: AttemptOutcome;
    readonly hasProgressed?: true;
    readonly hasOnlyCheckpoint?: true;
  },
  lastPassed: LastPassed,
): Progress | undefined {
  if ((job.cooldowns ?? job.postponements ?? job.forgivenPostponements) === undefined) {
    return undefined;
  }
  // Jobs that count their refusals in checkpoints seem to pass, so they would vouch for each other.
  if (end.hasOnlyCheckpoint) return "checkpoint";
  return end.hasProgressed || hasOtherPassed({ id, job }, end.outcome, lastPassed)
    ? "work"
    : undefined;
}

/** Tells whether the job asks for a cooldown, of which another job has passed since its previous attempt (job.PP2). */
function hasOtherPassed(
  { id, job }: { readonly id: ActorId; readonly job: JobState },
  outcome: AttemptOutcome,
  lastPassed: LastPassed,
): boolean {
  if (outcome.kind !== "interrupted" || outcome.pause === undefined) return false;
  const passage = lastPassed(job.spec, outcome.pause);
  const sinceMs = job.attempts.at(-1)?.finishedAtMs ?? Infinity;
  return passage !== undefined && passage.jobId !== id && passage.atMs >= sinceMs;
}

/** The job after progress (job.PP3). Cooldowns are counted only for a warning, so no setting keeps their count. */
export function afterProgress(job: JobState, progress: Progress, settings: NodeSettings): JobState {
  const { postponements, forgivenPostponements = 0, cooldowns, ...rest } = job;
  const kept = progress === "checkpoint" && cooldowns !== undefined ? { ...rest, cooldowns } : rest;
  if (!settings.jobs.progressResetsPostponements) {
    return postponements === undefined ? kept : { ...kept, postponements };
  }
  const forgiven = forgivenPostponements + (postponements ?? 0);
  return progress === "checkpoint" && forgiven > 0
    ? { ...kept, forgivenPostponements: forgiven }
    : kept;
}

/** `step`, whose change says that its job has passed. */
export function withPassage(step: JobStep): JobStep {
  const effects = step.effects.map((one) =>
    one.kind === "changed" ? { ...one, hasPassed: true as const } : one
  );
  return { ...step, effects };
}

/** The counts that a postponement raises (job.PP1). A job without a limit counts only its cooldowns. */
export function raisedCounts(
  job: JobState,
  { postponedToMs, pause }: Extract<AttemptOutcome, { kind: "interrupted" }>,
  limit: number | undefined,
): Counts {
  const isRestart = postponedToMs === RESTART_AT_MS && pause === undefined;
  if (isRestart) return {};
  const pausesOthers = pause === "queue" || pause === "key" && job.spec.concurrencyKey !== null;
  return {
    ...(limit !== undefined && { postponements: (job.postponements ?? 0) + 1 }),
    ...(pausesOthers && { cooldowns: (job.cooldowns ?? 0) + 1 }),
  };
}

/** Resets the counts, for a job that gets a new budget of attempts. */
export function resetPostponements(
  { postponements, forgivenPostponements, cooldowns }: Counts,
): JobPatch {
  return {
    ...(forgivenPostponements !== undefined && { forgivenPostponements: undefined }),
    ...(postponements !== undefined && { postponements: undefined }),
    ...(cooldowns !== undefined && { cooldowns: undefined }),
  };
}

/** What to do about a job that has exceeded its limit, by the progress that it had. */
const REMEDIES: Readonly<Record<Progress | "none", string>> = {
  none: "Remove the cause, and retry the job",
  checkpoint: "A new checkpoint doesn't reset the count. If the job may go on, raise the limit, " +
    "and retry it",
  work: "Its work was making progress, which doesn't reset the count. If the job may go on, " +
    "raise the limit, and retry it. If your jobs store steps and checkpoints only when they get " +
    "further, and not when they are refused, jobs.progressResetsPostponements on the nodes can spare such jobs",
};

/** The error of a job that has exceeded its limit. `ignored`: its progress, which didn't reset its count. */
export function tooManyPostponements(limit: number, ignored: Progress | undefined): ErrorReport {
  return {
    name: "TooManyPostponements",
    message: `the handler postponed the job more often than maxPostponements (${limit}) allows. ` +
      REMEDIES[ignored ?? "none"],
  };
}

/** The warning about a job that has just passed its limit, and goes on because of a checkpoint or two (job.PP3). */
export function passedLimitWarning(
  { postponements = 0, forgivenPostponements = 0 }: Counts,
  limit: number | undefined,
): HandlerWarning | undefined {
  if (limit === undefined || postponements + forgivenPostponements !== limit + 1) return undefined;
  const text = `the job has been postponed ${limit + 1} times, which is ` +
    `more than maxPostponements (${limit}) allows. It goes on because jobs.progressResetsPostponements ` +
    "takes its checkpoints for progress. If the limit is to hold, turn that option off on the nodes. " +
    "If progress is to reset the count, do the work in steps, because a checkpoint may only count refusals";
  return { event: "job.limit-passed", text };
}

/** The warning about a job that has asked for this many cooldowns. */
export function cooldownWarning({ queue }: JobSpec, cooldowns: number): string {
  return `the job has asked for ${cooldowns} cooldowns in the queue ${queue}, and other jobs wait during each. ` +
    "If it is always refused, cancel it. The option maxPostponements ends such jobs. If it gets " +
    "further, do its work in steps: their results count as progress here, but a checkpoint doesn't";
}

/** The line for the job's log, which gets one whenever the number of cooldowns has doubled. */
export function cooldownLine(
  spec: JobSpec,
  { cooldowns = 0 }: Counts,
  nowMs: number,
): string | undefined {
  if (cooldowns < COOLDOWNS_WARNED_FROM || !Number.isInteger(Math.log2(cooldowns))) {
    return undefined;
  }
  return `${new Date(nowMs).toISOString()} ${cooldownWarning(spec, cooldowns)}`;
}
