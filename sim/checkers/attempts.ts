/**
 * Attempts: the allowed effects of an attempt's end on its job, derived from the executor's report alone.
 *
 * Intuition: this is the table of actors/job/ending.ts, written independently: for each way in which an attempt may
 * have ended, the states that may follow and the counters that grow.
 * @module
 */
import { isMismatch } from "../../actors/job/failure/hold.ts";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { expiresAtMsOf } from "../../actors/job/deadlines/expiry.ts";
import {
  type JobState,
  type JobStateName,
  LOST_ATTEMPTS_MAX,
  type RunningAttempt,
} from "../../actors/job/state.ts";
import type { SimEvent } from "../record/events.ts";
import type { AttemptHistory } from "../record/ledger.ts";
import type { Checker } from "./checker.ts";

/** How an attempt may have ended, from its job's point of view. */
type End = AttemptOutcome | { readonly kind: "never-was" };

/** What must follow: one of `states`, with the counters grown by this much. */
interface Consequence {
  readonly states: readonly JobStateName[];
  readonly counted: 0 | 1;
  /** `reset`: the job has made progress, so its losses are forgotten. */
  readonly lost: 0 | 1 | "reset";
}

/** The table of endings; lost bound; attempt numbers. */
export const attempts: Checker = {
  name: "attempts",
  proves:
    "every attempt is counted as it ended: failures against the retries, losses against their own bound",
  watch: ({ fail, ledger }) => {
    const tokens = new Set<string>();
    return {
      see: (event) => {
        if (event.kind !== "moved" || !event.before) return;
        const { before: { job: before }, after: { job: after }, id } = event;
        if (after.purged) return;
        if (!before.running && after.running) {
          const { number, token } = after.running;
          if (tokens.has(token)) fail(id, `the token ${token} was given twice`);
          tokens.add(token);
          if (number !== before.counted + 1 || number > after.maxAttempts) {
            fail(id, `attempt ${number} after ${before.counted} of ${after.maxAttempts}`);
          }
        }
        if (before.running && !after.running) {
          const attempt = ledger.jobHistory(id).attempts.get(before.running.token);
          const flaw = endFlaw({ event, running: before.running, attempt });
          if (flaw) fail(id, flaw);
        } else if (after.counted !== before.counted) fail(id, "counted without an end");
        else budgetFlaw(before, after, (flaw) => fail(id, flaw));
      },
    };
  },
};

/** Delivery at most once. */
export const atMostOnce: Checker = {
  name: "at-most-once",
  proves:
    "the handler of an at-most-once job is called at most once, unless a user or itself asks for it again",
  watch: ({ fail, ledger }) => {
    const begun = new Map<string, number>();
    return {
      see: (event) => {
        if (
          event.kind === "moved" && event.after.job.running === null && !event.before?.job.running
        ) {
          const state = event.before?.job.state;
          if (state === "failed" || state === "cancelled" || state === "completed") {
            begun.delete(event.id);
          }
        }
        // Its own handler postponed it.
        if (event.kind === "moved" && event.after.job.state === "scheduled") begun.delete(event.id);
        // After a job's expiry, an id stands for another job.
        if (event.kind === "inserted") begun.delete(event.id);
        if (event.kind !== "begun") return;
        const { jobId } = event.key;
        const times = (begun.get(jobId) ?? 0) + 1;
        begun.set(jobId, times);
        const { delivery } = ledger.committed(jobId)?.job.spec ?? {};
        if (delivery === "at-most-once" && times > 1) fail(jobId, `begun ${times} times`);
      },
    };
  },
};

function endFlaw(
  { event, running, attempt }: {
    event: Extract<SimEvent, { kind: "moved" }>;
    running: RunningAttempt;
    attempt: AttemptHistory | undefined;
  },
): string | null {
  const before = event.before?.job as JobState;
  const after = event.after.job;
  const possible: End[] = [...attempt?.outcomes ?? []];
  // A start that was committed and lost before it had effects.
  if (!attempt) possible.push({ kind: "never-was" });
  if (event.after.boot !== running.boot) {
    possible.push({ kind: "lost", error: { name: "", message: "" } });
    if (before.spec.delivery === "at-least-once") possible.push({ kind: "never-was" });
  }
  // Only the failures that have happened in steps can stop counting.
  const regained = (after.recovered ?? 0) - (before.recovered ?? 0);
  const timesOf = (kind: string) =>
    (before.setbacks ?? []).reduce((sum, one) => sum + (one.kind === kind ? one.times : 0), 0);
  if (regained > timesOf("failure")) return `${regained} failures have stopped counting`;
  const recovered = { ...before, maxAttempts: before.maxAttempts + regained };
  const fits = possible.some((end) => {
    const { states, counted, lost } = consequenceOf(end, recovered);
    const isAllowed = states.includes(after.state) || hasExpiredUnbegun(end, { before, after });
    return isAllowed && after.counted === before.counted + counted &&
      (lost === "reset" ? after.lost === 0 : after.lost <= before.lost + lost &&
        after.lost >= before.lost + lost - timesOf("loss"));
  });
  if (fits) return null;
  return `an attempt that ended ${possible.map(({ kind }) => kind).join(" or ") || "not at all"} ` +
    `made it ${after.state}, counted ${before.counted} → ${after.counted}, lost ${before.lost} → ${after.lost}`;
}

/** A job whose first attempt never began expires at once, if its time has passed meanwhile. */
function hasExpiredUnbegun(end: End, { before, after }: Record<"before" | "after", JobState>) {
  const neverBegan = end.kind === "never-was" || end.kind === "unknown-handler" ||
    end.kind === "interrupted" && end.begun === false;
  return neverBegan && before.attempts.length === 0 && after.state === "cancelled" &&
    (after.finishedAtMs ?? -Infinity) >= (expiresAtMsOf(before) ?? Infinity);
}

/** The table. */
function consequenceOf(end: End, job: JobState): Consequence {
  const cancelling = job.running?.cancelling === true;
  const once = job.spec.delivery === "at-most-once";
  const as = (state: JobStateName, counted: 0 | 1, lost: 0 | 1 = 0): Consequence => ({
    states: [cancelling ? "cancelled" : state],
    counted,
    lost: cancelling ? 0 : lost,
  });
  switch (end.kind) {
    case "ok":
      return { states: ["completed"], counted: 1, lost: 0 };
    case "cancelled":
      return { states: ["cancelled"], counted: 1, lost: 0 };
    case "timeout":
      return as(
        mayRetry(job, { errorName: "TimeoutError", retryable: true }) ? "retrying" : "failed",
        1,
      );
    case "error": {
      if (isMismatch(end.error) && !cancelling) {
        return { states: ["retrying"], counted: 0, lost: "reset" };
      }
      const failure = { errorName: end.error.name, retryable: end.retryable };
      return as(mayRetry(job, failure) ? "retrying" : "failed", 1);
    }
    case "lost":
      return as(once || job.lost >= LOST_ATTEMPTS_MAX ? "failed" : "pending", 0, 1);
    case "interrupted":
      if (end.waits !== undefined && !cancelling) {
        return { states: ["scheduled", "pending"], counted: 0, lost: "reset" };
      }
      if (end.postponedToMs !== undefined) return as("scheduled", 0);
      return as(once && end.begun !== false ? "failed" : "pending", 0);
    case "unknown-handler":
    case "never-was":
      return as("pending", 0);
  }
}

function mayRetry(job: JobState, failure: { errorName: string; retryable: boolean }): boolean {
  const { retry, delivery } = job.spec;
  return delivery === "at-least-once" && failure.retryable &&
    !retry.notOn.includes(failure.errorName) && job.counted + 1 < job.maxAttempts;
}

/** Only a user can grant new attempts: by a retry, or by another policy. */
function budgetFlaw(before: JobState, after: JobState, fail: (flaw: string) => void): void {
  const retried = before.finishedAtMs !== null && after.finishedAtMs === null;
  const more = after.spec.retry.attempts - before.spec.retry.attempts;
  const granted = retried ? before.counted + before.spec.retry.attempts : before.maxAttempts + more;
  if (after.maxAttempts !== granted) fail(`${after.maxAttempts} attempts allowed, not ${granted}`);
  if (after.lost !== (retried ? 0 : before.lost)) fail(`losses ${before.lost} → ${after.lost}`);
}
