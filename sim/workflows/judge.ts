/**
 * Compares what the jobs of workflows did with what they do without faults.
 * @module
 */
import { type Expected, expectedOf } from "./expected.ts";
import { FLAKE, type Observation, type WorkflowPayload } from "./interpreter.ts";

/** A job at the end of a run. */
export interface WorkflowJob extends WorkflowPayload {
  readonly id: string;
  readonly state: string;
  readonly values: unknown;
  readonly error: { readonly name: string; readonly message: string } | null;
  /** The attempts that it has used up. */
  readonly counted: number;
  /** Its history, with the names of the errors. */
  readonly attempts: readonly { readonly outcome: string; readonly error: string | undefined }[];
  /** Suspensions that a cancellation has overtaken. The history doesn't keep them. */
  readonly overtaken: number;
  /** How often a worker may have sent its log lines again, to a node that had not seen them. */
  readonly resent?: number;
  /** What its handler saw, in all attempts. */
  readonly observations: readonly Observation[];
  readonly log: readonly string[];
  /** Signals in its mailbox. */
  readonly unread: number;
  /** A user has asked to cancel it. */
  readonly mayBeCancelled: boolean;
  /** No fault was under way in its life, so none of its log can be lost. */
  readonly isUndisturbed: boolean;
}

export type ReportWorkflow = (job: WorkflowJob, guarantee: string, detail: string) => void;

export function judgeWorkflows(jobs: readonly WorkflowJob[], report: ReportWorkflow): void {
  const byParent = Map.groupBy(jobs, ({ label }) => label.split(" ")[0]);
  const byId = new Map(jobs.map((job) => [job.id, job]));
  const childrenOf = ({ id }: WorkflowJob) =>
    (byParent.get(id) ?? []).filter((one) => one.id !== id);
  /** A job may fail because its node has died under it too often, and its ancestors then get that error. */
  const isLost = (job: WorkflowJob): boolean =>
    job.state === "failed" && job.error?.name === "AttemptLost" || childrenOf(job).some(isLost);
  for (const job of jobs) {
    const say: Say = (guarantee, detail) => report(job, guarantee, detail);
    replays(job, say);
    if (isLost(job)) continue;
    const expected = expectedOf(job.workflow);
    logs(job, expected, say);
    children(job, { expected, found: childrenOf(job) }, say);
    if (job.state !== "cancelled") outcome(job, expected, say);
    else if (!job.mayBeCancelled && !byId.has(job.label.split(" ").at(-2) ?? "")) {
      say("wrong outcome", "nobody has cancelled it");
    }
  }
}

type Say = (guarantee: string, detail: string) => void;

/** The result has each signal's body in its place, so this also shows that each was taken once and in order. */
function outcome(job: WorkflowJob, { values, error, flakes }: Expected, say: Say): void {
  const wanted = JSON.stringify(values ?? error);
  const got = JSON.stringify(job.state === "completed" ? job.values : job.error?.message);
  if (got !== wanted) return say("wrong result", `it is ${job.state} with ${got}, not ${wanted}`);
  if (job.unread > 0) say("signal stored twice", `${job.unread} are left in its mailbox`);
  const cancelled = job.attempts.filter(({ outcome }) => outcome === "cancelled").length;
  // A child that fails by itself is retried with its parent.
  const again = job.attempts.filter((one) => one.outcome === "error" && one.error !== FLAKE).length;
  const most = flakes + cancelled + (error === undefined ? 1 : again);
  if (job.counted > most) say("attempt used up by waiting", `it used ${job.counted}, not ${most}`);
}

function replays({ observations }: WorkflowJob, say: Say): void {
  for (const [path, seen] of Map.groupBy(observations, ({ path }) => path)) {
    const values = new Set(seen.map(({ json }) => json));
    if (values.size > 1) return say("replay went another way", `${path} was ${[...values]}`);
  }
}

/** Only an attempt that ended in another way than by waiting has its lines written again. */
function logs(job: WorkflowJob, expected: Expected, say: Say): void {
  const repeats = job.attempts.filter(({ outcome, error }) =>
    outcome !== "ok" && error !== "Waiting"
  );
  for (const line of expected.logs) {
    const count = job.log.filter((one) => one.endsWith(line)).length;
    if (count > 1 + repeats.length + job.overtaken + (job.resent ?? 0)) {
      say("log repeated", `"${line}" is there ${count} times`);
    }
    if (count === 0 && job.state === "completed" && job.isUndisturbed) say("log lost", line);
  }
}

function children(
  job: WorkflowJob,
  { expected, found }: { readonly expected: Expected; readonly found: readonly WorkflowJob[] },
  say: Say,
): void {
  const byPath = Map.groupBy(found, ({ label }) => label.split(" ")[1] ?? "");
  for (const [path, copies] of byPath) {
    if (!expected.children.has(path)) say("wrong child", `it has one at ${path}`);
    if (copies.length > 1) say("child created twice", `${copies.map(({ id }) => id)}`);
  }
  for (const [path, kind] of expected.children) {
    const [child] = byPath.get(path) ?? [];
    if (kind === "submitted" && job.state !== "completed") {
      if (child !== undefined) say("child without a completed parent", child.id);
    } else if (child === undefined) {
      // An abandoned call may not have begun when its parent ends.
      if (kind !== "abandoned" && job.state !== "cancelled") say("lost child", `at ${path}`);
    } else if (kind === "abandoned" && child.state !== "cancelled") {
      say("child outlived its parent", `${child.id} is ${child.state}`);
    }
  }
}
