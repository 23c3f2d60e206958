/**
 * GoingOn: retries the jobs of a plan, and resumes the flow of the topmost one.
 *
 * Invariant: services.GO3. After a change of one child, a parent goes on only when none of the children is left that it
 * has failed for. Its retry would run them without the change that the user may be about to give them too.
 * Not here: which jobs those are (planner.ts), and how the rest survives a crash (actors/job/follow_up.ts).
 * @module
 */
import type { FailedJob, FollowUp } from "../../../actors/job/messages.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import { causesOf } from "../../../actors/job/waits/failed_calls.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { unknownAfter } from "../bulk/refusals.ts";
import { followUpOf, resumeAfterRepair } from "../in_flow/resume.ts";
import { readEach } from "../read_each.ts";
import type { CommandOutcome, RetryOptions, Unmet } from "../requests.ts";
import { hasFailed, readFanOutRepair, type Subject } from "./fan_out.ts";
import { failureOf, type Plan } from "./planner.ts";

export interface GoingOnDeps {
  readonly system: Pick<ActorSystem, "read" | "readAll" | "journal" | "ref">;
  readonly clock: Pick<Clock, "wallMs">;
  /** Retries this job and resumes its flow, whatever its ancestors make of it. */
  readonly retry: (subject: Subject, terms: RetryOptions) => Promise<CommandOutcome>;
}

/** They name nothing, so a key that may not read gets them too. */
export const GOING_ON_WARNINGS = {
  waits: "an ancestor that has failed for this job has other failed children, so it goes on when " +
    "those have been repaired too, or when you retry it",
  later: "an ancestor that has failed for this job, or its flow, didn't answer, and goes on later",
} as const;

/** What a plan leaves to do after the job's own change; undefined: nothing. */
export function followUpOfPlan(
  { stops, flowJob }: Pick<Plan, "stops" | "flowJob">,
  terms: RetryOptions,
): FollowUp | undefined {
  const jobs = stops.map(({ id, failure }) => ({ id, failure }));
  return jobs.length === 0 ? undefined : followUpOf({ jobs, flowJob }, terms);
}

export class GoingOn {
  constructor(private readonly deps: GoingOnDeps) {}

  /** A plain retry. Returns its warnings, or why nothing was changed. Rejects with `Fault` only in that case. */
  async retry(
    plan: Pick<Plan, "stops" | "flowJob">,
    terms: RetryOptions,
  ): Promise<string[] | Unmet> {
    const [first, ...stops] = plan.stops;
    const rest = followUpOfPlan({ ...plan, stops }, terms);
    const followUp = rest && { ...rest, isPlain: true } as const;
    const outcome = await this.#retryIfFailed(first!, { ...terms, ...followUp && { followUp } });
    if (outcome === undefined) {
      const why = "it or one of its ancestors was retried at the same time: look at it again";
      return { kind: "refused", state: "failed", why };
    }
    if (!Array.isArray(outcome)) return outcome;
    return [...outcome, ...followUp ? await this.follow(followUp) : []];
  }

  /** After the change that has stored `followUp`. Returns warnings. */
  async follow(followUp: FollowUp): Promise<string[]> {
    const { warnings, isDone } = await this.#follow(followUp);
    return isDone ? warnings : [...warnings, GOING_ON_WARNINGS.later];
  }

  /** For the stored one. Rejects if it has to be repeated. */
  async finish(followUp: FollowUp): Promise<void> {
    if (!(await this.#follow(followUp)).isDone) throw new Error("a job or its flow didn't answer");
  }

  async #follow(followUp: FollowUp): Promise<{ warnings: string[]; isDone: boolean }> {
    const { jobs, flowJob, terms, isPlain } = followUp;
    const warnings: string[] = [];
    const ended = (unmet: Unmet) => {
      if (unmet.kind === "refused") {
        if (unmet.isTooEarly) return { warnings, isDone: false };
        warnings.push(`its ancestors or its flow don't go on: ${unmet.why}`);
      }
      return { warnings, isDone: unmet.kind !== "busy" && unmet.kind !== "unknown" };
    };
    try {
      for (const job of jobs) {
        const outcome = await this.#retryIfFailed(job, terms, { isLast: !isPlain });
        if (outcome === "waits") return { warnings: [GOING_ON_WARNINGS.waits], isDone: true };
        if (Array.isArray(outcome)) warnings.push(...outcome);
        else if (outcome !== undefined) return ended(outcome);
      }
      const resumed = flowJob ? await resumeAfterRepair(this.deps.system, flowJob, terms) : [];
      return Array.isArray(resumed)
        ? { warnings: [...warnings, ...resumed], isDone: true }
        : ended(resumed);
    } catch (error) {
      return ended(unknownAfter(error));
    }
  }

  /** Undefined: it no longer has that failure (job.FU1). `isLast`: only if no failed child is left (services.GO3). */
  #retryIfFailed(failed: FailedJob, terms: RetryOptions): Promise<string[] | Unmet | undefined>;
  #retryIfFailed(
    failed: FailedJob,
    terms: RetryOptions,
    options: { readonly isLast: boolean },
  ): Promise<string[] | Unmet | "waits" | undefined>;
  async #retryIfFailed({ id, failure }: FailedJob, terms: RetryOptions, { isLast = false } = {}) {
    const { system, clock, retry } = this.deps;
    const job = ownJob(await system.read(id), terms.onBehalfOf ?? {});
    if (job === undefined || failureOf(job) !== failure) return undefined;
    const subject = { id, job };
    const repair = await readFanOutRepair(system, subject, clock.wallMs());
    if (isLast && !hasFailed(job)) return undefined;
    if (isLast && (repair?.hasFailedChildren || await this.#hasFailedCall(subject))) return "waits";
    const outcome = await retry(subject, { ...terms, ...repair && { fromStep: repair.wish } });
    return "record" in outcome ? [...outcome.warnings ?? []] : outcome;
  }

  async #hasFailedCall({ job }: Subject): Promise<boolean> {
    const children = causesOf(job).map(({ child }) => child!);
    for await (const stored of readEach(this.deps.system, children)) {
      const state = ownJob(stored, {})?.state;
      if (state === "failed" || state === "cancelled") return true;
    }
    return false;
  }
}
