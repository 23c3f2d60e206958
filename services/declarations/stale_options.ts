/**
 * StaleOptions: the warning for a schedule of the API whose handler has changed its job options since it was saved.
 *
 * A schedule doesn't record which of its options were the handler's. So saving it again ends the warning either way.
 * @module
 */
import { DEFAULT_OPTIONS } from "../../actors/job/default_options.ts";
import { jobsOfPlan } from "../../actors/flow/spec.ts";
import type { JobTemplate } from "../../actors/job/spec.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
import type { Declarations } from "./declarations.ts";

/** What a job with only this name and queue would be now; undefined: it would be refused. */
export type PlainJobOf = (job: Pick<JobTemplate, "name" | "queue">) => JobTemplate | undefined;

interface Handlers {
  readonly declarations: Declarations;
  readonly plainJobOf: PlainJobOf;
}

export function staleOptionWarnings(
  { spec: { job, flow, declared }, createdAtMs, replacedAtMs = createdAtMs }: ScheduleState,
  handlers: Handlers,
): string[] {
  if (declared) return [];
  const jobs = flow ? jobsOfPlan(flow).map(({ job }) => job) : [job];
  return [...new Set(jobs.flatMap((one) => warningsOf(one, replacedAtMs, handlers)))];
}

function warningsOf(
  job: JobTemplate,
  replacedAtMs: number,
  { declarations, plainJobOf }: Handlers,
): string[] {
  const change = declarations.lastChangeOf(job.name, job.queue);
  const now = change && change.revision > replacedAtMs ? plainJobOf(job) : undefined;
  if (change === undefined || now === undefined) return [];
  const options = declarations.optionsOf(job.name, job.queue);
  const differing = DEFAULT_OPTIONS.filter((name) => {
    // The schedule can't have got anything from a handler that hadn't declared yet.
    if (options?.[name] === undefined && change.createdAtMs > replacedAtMs) return false;
    // A handler's at-most-once reaches the jobs when they start.
    if (name === "delivery" && now.delivery === "at-most-once") return false;
    // A handler's limit also holds for jobs that have none.
    if (name === "maxPostponements" && job.maxPostponements === undefined) return false;
    const field = name === "expires" ? "expiry" : name;
    return JSON.stringify(job[field]) !== JSON.stringify(now[field]);
  });
  return differing.length === 0 ? [] : [
    `the handler ${job.name} has changed since this schedule was saved, but the schedule's jobs ` +
    `keep their ${differing.join(", ")}. Save it again: without these fields for the handler's ` +
    "values, or with them to keep its own",
  ];
}
