/**
 * Life: the states of a job, and the transitions between them.
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { JobState, JobStateName } from "../../actors/job/state.ts";
import { isRerun } from "./changes.ts";
import type { Checker } from "./checker.ts";

/** The allowed next states of each state. */
const LEGAL: Readonly<Record<JobStateName, readonly JobStateName[]>> = {
  scheduled: ["pending", "running", "cancelled"],
  pending: ["pending", "running", "cancelled"],
  retrying: ["pending", "running", "cancelled"],
  running: ["running", "completed", "failed", "retrying", "pending", "scheduled", "cancelled"],
  completed: [],
  failed: ["pending"],
  cancelled: ["pending"],
};
/** The same when the job gets another spec: as if new before its first start, else postponed; or it starts from scratch. */
const RESPECIFIED: Partial<typeof LEGAL> = {
  scheduled: ["scheduled", "pending"],
  pending: ["scheduled", "pending", "retrying"],
  retrying: ["retrying"],
  completed: ["pending"],
};
const FINAL: readonly JobStateName[] = ["completed", "failed", "cancelled"];

/** The diagram in the header of actors/job/behaviour.ts. */
export const transitions: Checker = {
  name: "transitions",
  proves: "only legal transitions are committed, and every committed state is sound",
  watch: ({ fail }) => ({
    see: (event) => {
      if (event.kind !== "moved" || !event.before) return;
      const { before, after, id, transition } = event;
      const { state } = before.job;
      const others = transition.carries?.body === undefined ? [] : RESPECIFIED[state] ?? [];
      const stays = after.job.state === state &&
        (after.job.breached.length > before.job.breached.length ||
          before.job.waiting === "key" && after.job.waiting === null ||
          before.job.turn?.isHeld === true && after.job.turn?.isHeld === false ||
          before.job.turn?.watchedToMs !== undefined && after.job.turn?.watchedToMs === undefined ||
          !isDeepStrictEqual(before.job.waits, after.job.waits) ||
          // It notes which of its children are at work, or that its unique key waits for that.
          !isDeepStrictEqual(before.job.leftChildren, after.job.leftChildren) ||
          FINAL.includes(state) && before.snapshot.index.expireAtMs === null ||
          // It has taken items.
          (before.job.tail?.lines ?? 0) < (after.job.tail?.lines ?? 0) ||
          // A new owner commits it as it is, if it has no group of failures.
          state === "retrying" && isSameJob(before.job, after.job) ||
          after.job.purged === true && FINAL.includes(state));
      // A job that is retried before it has started.
      const keepsTime = state === "cancelled" && after.job.state === "scheduled" &&
        before.job.startedAtMs === null && after.job.runAtMs === before.job.runAtMs;
      if (!stays && !keepsTime && ![...LEGAL[state], ...others].includes(after.job.state)) {
        fail(id, `${before.job.state} → ${after.job.state}`);
      }
      const flaw = flawOf(after.job);
      if (flaw) fail(id, flaw);
    },
  }),
};

/** Promise promise.P2. */
export const completion: Checker = {
  name: "completion",
  proves:
    "a job completes at most once a run, and by the attempt that holds its token (promise.P2)",
  watch: ({ fail, ledger }) => {
    const completed = new Map<string, number>();
    return {
      see: (event) => {
        if (event.kind === "inserted") completed.delete(event.id);
        if (event.kind !== "moved" || event.after.job.purged) return;
        const { id, before } = event;
        if (before && isRerun(before, event.after)) completed.delete(id);
        if (event.after.job.state !== "completed") return;
        // It is winding down.
        if (before?.job.state === "completed" && before.snapshot.index.expireAtMs === null) return;
        const times = (completed.get(id) ?? 0) + 1;
        completed.set(id, times);
        if (times > 1) fail(id, `completed ${times} times`);
        const token = before?.job.running?.token ?? "";
        const { outcomes } = ledger.jobHistory(id).attempts.get(token) ?? { outcomes: [] };
        if (!outcomes.some(({ kind }) => kind === "ok")) {
          fail(id, `completed, but its attempt ${token} never ended well`);
        }
      },
    };
  },
};

/** A commit that changes nothing else notes the version of the job's last event. */
function isSameJob(one: JobState, other: JobState): boolean {
  return isDeepStrictEqual({ ...one, eventVersion: 0 }, { ...other, eventVersion: 0 });
}

function flawOf(job: JobState): string | null {
  if ((job.state === "running") !== (job.running !== null)) {
    return `${job.state} with a wrong attempt`;
  }
  if (FINAL.includes(job.state) !== (job.finishedAtMs !== null)) {
    return `${job.state} with a wrong end`;
  }
  if (job.counted > job.maxAttempts) return `${job.counted} of ${job.maxAttempts} attempts`;
  const kept = job.attempts.filter(({ outcome }) =>
    outcome !== "lost" && outcome !== "interrupted"
  );
  if (kept.length > job.counted) return "more attempts in its history than counted";
  return null;
}
