/**
 * The guarantees that concern what the application asked for: submissions, unique keys, flows and the schedule.
 * @module
 */
import { SCHEDULE } from "./application.ts";
import { describe, type Evidence, type Report } from "./evidence.ts";

export function checkRequests(evidence: Evidence, report: Report): void {
  for (const message of evidence.application.surprises) report("unexpected error", message);
  for (const check of [submissions, uniqueKeys, flows, schedule]) check(evidence, report);
}

/** An accepted job exists once, a refused one doesn't exist, and no repetition makes a second. */
function submissions({ application, jobs, jobsLabelled }: Evidence, report: Report): void {
  const ids = new Set(jobs.map(({ id }) => id));
  for (const { payload: { label, uniqueKey }, answer } of application.submissions) {
    const found = jobsLabelled(label).map(({ id }) => id);
    if (answer.kind === "accepted" && !ids.has(answer.id)) report("lost job", answer.id);
    if (answer.kind === "refused" && found.length > 0) report("refused job exists", `${found}`);
    // A unique key is free again when its job ends, which may be before the client repeats the request.
    if (found.length > 1 && uniqueKey === undefined) report("job accepted twice", `${found}`);
  }
}

/** Jobs with one unique key exist one after another. */
function uniqueKeys({ jobs }: Evidence, report: Report): void {
  const unique = jobs.filter(({ payload }) => payload.uniqueKey !== undefined)
    .toSorted((one, other) => one.createdAt.localeCompare(other.createdAt));
  for (const ofKey of Map.groupBy(unique, ({ payload }) => payload.uniqueKey).values()) {
    const started = ofKey.filter(({ attempts }) => attempts.length > 0);
    for (const [at, job] of started.entries()) {
      const before = started[at - 1];
      const startedAt = job.attempts[0]?.startedAt ?? "";
      if (before !== undefined && (before.finishedAt ?? "9") > startedAt) {
        report("unique key shared", `${describe(job)} beside ${describe(before)}`);
      }
    }
  }
}

/** A job of a flow exists once if all its parents completed, otherwise not at all, and begins after them. */
function flows({ application, jobsLabelled, attemptsOf }: Evidence, report: Report): void {
  for (const { jobs: planned, answer } of application.flows) {
    const found = planned.map(({ payload }) => jobsLabelled(payload.label));
    const exists = answer.kind === "unknown" ? found[0]?.length !== 0 : answer.kind === "accepted";
    for (const [at, { parents, payload }] of planned.entries()) {
      const before = parents.map((parent) => found[parent]?.[0]);
      const wanted = exists && before.every((parent) => parent?.state === "completed") ? 1 : 0;
      const copies = found[at] ?? [];
      if (copies.length !== wanted) {
        report("wrong jobs of a flow", `${payload.label} exists ${copies.length} times`);
      }
      const beganMs = attemptsOf(copies[0]?.id ?? "")[0]?.begin.atMs ?? Infinity;
      if (before.some((parent) => beganMs < Date.parse(parent?.finishedAt ?? ""))) {
        report("flow out of order", `${payload.label} began before its parent ended`);
      }
    }
  }
}

/** The schedule decides about each of its times once, and each fire has exactly one job. */
function schedule({ occurrences, jobsLabelled }: Evidence, report: Report): void {
  const times = occurrences.map(({ nominalAt }) => Date.parse(nominalAt)).sort((a, b) => a - b);
  if (times.length === 0) report("schedule time not decided once", "it never fired");
  for (const [at, ms] of times.entries()) {
    const gapMs = ms - (times[at - 1] ?? ms - SCHEDULE.everyMs);
    if (gapMs === SCHEDULE.everyMs) continue;
    report("schedule time not decided once", `${gapMs} ms before ${new Date(ms).toISOString()}`);
  }
  const fired = new Set(occurrences.flatMap(({ jobId }) => jobId ?? []));
  const jobs = new Set(jobsLabelled(SCHEDULE.id).map(({ id }) => id));
  for (const id of fired.symmetricDifference(jobs)) {
    report("fire without its job", `${id} is only in the ${jobs.has(id) ? "jobs" : "ledger"}`);
  }
}
