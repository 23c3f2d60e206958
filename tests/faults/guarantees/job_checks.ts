/**
 * The guarantees that concern one job: its outcome, its attempts, its steps and its children.
 * @module
 */
import { entriesOf } from "./attempts.ts";
import {
  countOf,
  describe,
  type Evidence,
  isFinished,
  type ProgramJob,
  type Report,
} from "./evidence.ts";
import { type Checkpoint, PLANNED_ERROR, type Returned } from "./interpreter.ts";
import { instructionsOf, plannedFailures } from "./programs.ts";

/** A job fails when its node has died under it this often. */
const LOSSES_THAT_FAIL = 4;

type JobCheck = (job: ProgramJob, evidence: Evidence, report: Report) => void;

export function checkJobs(evidence: Evidence, report: Report): void {
  const checks = [outcome, completion, starts, cancellation, steps, checkpoints, children];
  for (const job of evidence.jobs) {
    const reportJob: Report = (guarantee, detail) =>
      report(guarantee, `${detail}: ${describe(job)}`);
    if (!isFinished(job)) reportJob("stranded job", "it never finished");
    else for (const check of checks) check(job, evidence, reportJob);
  }
}

/** The job ends as its program says, and only the program's own failures use up attempts. */
const outcome: JobCheck = (job, { application }, report) => {
  if (job.payload.workflow !== undefined) return; // See workflow_checks.ts.
  const failures = plannedFailures(job.payload.program);
  for (const { outcome, error, number } of job.attempts) {
    const planned = outcome === "error"
      ? error?.name === PLANNED_ERROR && number <= failures
      : outcome !== "timeout" || job.timeout !== null;
    if (!planned) return report("attempt used up by a fault", `attempt ${number} failed`);
  }
  const failed = countOf(job, "error") + countOf(job, "timeout");
  const atMostOnce = job.delivery === "at-most-once";
  const explained = {
    completed: failed >= failures && job.attempt === failed + 1,
    cancelled: application.cancellations.has(job.id) ||
      (job.error?.name === "JobExpired" && job.expiresAt !== null),
    failed: failed === (atMostOnce ? 1 : job.maxAttempts) ||
      countOf(job, "lost") >= (atMostOnce ? 1 : LOSSES_THAT_FAIL) ||
      (atMostOnce && job.error?.name === "AttemptInterrupted"),
  }[job.state as "completed" | "cancelled" | "failed"];
  if (!explained) report("wrong outcome", `its program fails ${failures} times`);
};

/** Completion is recorded once, with the result of the latest attempt. */
const completion: JobCheck = (job, { attemptsOf }, report) => {
  const completed = job.state === "completed";
  if (countOf(job, "ok") !== (completed ? 1 : 0)) report("completion not once", "its history");
  if (!completed) return;
  const attempts = attemptsOf(job.id);
  const { fence } = job.result as Returned;
  if (!attempts.some(({ end }) => end?.fence === fence && end.how === "returned")) {
    report("completion without a run", `no attempt with fence ${fence} returned`);
  }
  if (attempts.some(({ begin }) => begin.fence > fence)) {
    report("outdated result", `it has the result of fence ${fence}, though a later attempt began`);
  }
};

/** Never early, never after its expiry, with a new fence each time, and at most once if it asked for that. */
const starts: JobCheck = (job, { attemptsOf, application, patienceMs, faults }, report) => {
  const attempts = attemptsOf(job.id);
  const begins = attempts.map(({ begin }) => begin);
  const asked = application.submissions.find(({ payload }) => payload.label === job.payload.label);
  const firstDueMs = asked === undefined ? 0 : asked.askedMs + Number(asked.options.delay ?? 0);
  if (begins.some(({ atMs, dueMs }) => atMs < Math.max(dueMs, firstDueMs))) {
    report("early start", "it began before it was due");
  }
  const postponements = entriesOf(attempts, "postpone");
  const stored = job.attempts.filter(({ error }) => error?.name === "Postponed").length;
  // A postponement that a crash or a cancellation overtook doesn't hold.
  for (const { fence, untilMs } of stored === postponements.length ? postponements : []) {
    if (begins.some((begin) => begin.fence > fence && begin.atMs < untilMs)) {
      report("early start", "it began before the time that it was postponed to");
    }
  }
  if (new Set(begins.map(({ fence }) => fence)).size < begins.length) {
    report("fence used twice", `its fences are ${begins.map(({ fence }) => fence)}`);
  }
  if (job.delivery === "at-most-once" && begins.length > 1 + stored) {
    report("at-most-once job repeated", `it began ${begins.length} times`);
  }
  const [first] = begins;
  if (job.expiresAt === null || first === undefined) return;
  const expiryMs = Date.parse(job.expiresAt);
  const disturbed = faults.some(({ fromMs, toMs }) => fromMs < first.atMs && toMs > expiryMs);
  if (job.error?.name === "JobExpired" || (first.atMs > expiryMs + patienceMs && !disturbed)) {
    report("expired job started", `it began ${first.atMs - expiryMs} ms after its expiry`);
  }
};

/** A job that was cancelled before it started never starts. */
const cancellation: JobCheck = (job, { attemptsOf, application }, report) => {
  const cancelledMs = application.cancellations.get(job.id);
  if (cancelledMs === undefined) return;
  if (job.state !== "cancelled") report("cancellation forgotten", "the answer said cancelled");
  // A node that was paused may still begin an attempt that is lost.
  if (countOf(job, "lost") > 0) return;
  if (attemptsOf(job.id).some(({ begin }) => begin.atMs > cancelledMs)) {
    report("cancelled job started", "it began after the answer");
  }
};

/** A step that has resolved keeps its value, and doesn't run again. */
const steps: JobCheck = (job, { attemptsOf }, report) => {
  const attempts = attemptsOf(job.id);
  const ran = entriesOf(attempts, "step-ran");
  for (const { path, ranBy, fence } of entriesOf(attempts, "step-resolved")) {
    if (!ran.some((one) => one.path === path && one.fence === ranBy)) {
      return report("wrong step value", `step ${path} got the value of another step`);
    }
    if (ran.some((one) => one.path === path && one.fence > fence)) {
      return report("step repeated", `step ${path} ran again after it had resolved`);
    }
  }
};

/** An attempt gets the latest checkpoint that resolved before it. */
const checkpoints: JobCheck = (job, { attemptsOf }, report) => {
  const attempts = attemptsOf(job.id);
  const isOlder = (one: Checkpoint | null, other: Checkpoint) =>
    one === null || (one[0] - other[0] || one[1] - other[1]) < 0;
  for (const { checkpoint, fence } of entriesOf(attempts, "checkpoint")) {
    if (
      attempts.some(({ begin }) => begin.fence > fence && isOlder(begin.checkpoint, checkpoint))
    ) {
      return report("checkpoint lost", `a later attempt didn't get ${checkpoint}`);
    }
  }
};

/** Each job that the program submits exists once if this one has completed, and otherwise not at all. */
const children: JobCheck = (job, { jobsLabelled }, report) => {
  for (const [path, { op }] of instructionsOf(job.payload.program)) {
    if (op !== "submit") continue;
    const found = jobsLabelled(`${job.id} ${path}`).map(({ id }) => id);
    if (job.state !== "completed") {
      if (found.length > 0) report("child without a completed parent", `${found} exists`);
      continue;
    }
    const promised = (job.result as Returned).children[path];
    if (found.length === 0) report("lost child", `${promised}, submitted at ${path}`);
    else if (found.join() !== promised) report("wrong child", `${found} instead of ${promised}`);
  }
};
