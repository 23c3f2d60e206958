/**
 * Changes: users' changes of an existing job: an expiry, another spec, another run, its deletion.
 * @module
 */
import { EXPIRED_ERROR_NAME, expiresAtMsOf } from "../../actors/job/deadlines/expiry.ts";
import { ARM_AHEAD_MS } from "../../runtime/limits.ts";
import type { Commit } from "../record/events.ts";
import type { Checker } from "./checker.ts";

/** job.J13, job.J14. */
export const expiry: Checker = {
  name: "expiry",
  proves: "a job that has expired does not begin, and none is dropped before, or when it has begun",
  watch: ({ fail, wall }) => ({
    see: (event) => {
      if (event.kind !== "moved" || !event.before) return;
      const { id, before: { job: before }, after: { job } } = event;
      const byMs = expiresAtMsOf(before);
      const isNew = before.startedAtMs === null;
      if (!before.running && job.running && isNew && byMs !== null) {
        const { startedAtMs } = job.running;
        if (startedAtMs >= byMs) fail(id, `begun at ${startedAtMs}, and expired at ${byMs}`);
      }
      if (job.state !== "cancelled" || job.error?.name !== EXPIRED_ERROR_NAME) return;
      if (before.state === "cancelled") return;
      const earlyMs = (byMs ?? Infinity) - ARM_AHEAD_MS - wall.latestSince(0);
      if (earlyMs > 0) fail(id, `dropped ${earlyMs} ms before it expired`);
      // Whether a start may be taken back is the subject of attempts.ts.
      const isTakenBack = before.running !== null && job.startedAtMs === null;
      if (!isNew && !isTakenBack) fail(id, "dropped, though it had begun");
    },
  }),
};

/** job.J11, job.J17. */
export const reruns: Checker = {
  name: "reruns",
  proves:
    "a completed job runs again only for who asks for that, and without steps of the run before",
  watch: ({ fail, ledger }) => {
    const asked = new Set<string>();
    /** The run of each attempt, by token. */
    const runs = new Map<string, number>();
    return {
      see: (event) => {
        if (event.kind === "commanding" && event.command === "rerun") asked.add(event.id);
        if (event.kind === "moved" && event.before) {
          const { id, before: { job: before }, after: { job } } = event;
          if (job.running) runs.set(job.running.token, job.run ?? 1);
          if (before.state === "completed" && job.state === "pending" && !asked.has(id)) {
            fail(id, "it had completed, and nobody asked for another run");
          }
          if (before.purged) fail(id, "it was deleted, and changed after that");
        }
        if (event.kind !== "ordered") return;
        const { key: { jobId, token }, steps } = event.order;
        const run = ledger.committed(jobId)?.job.run ?? 1;
        for (const [step, by] of steps) {
          // A step's author is its attempt.
          const made = runs.get(JSON.parse(by));
          if (made !== undefined && made !== run) {
            fail(jobId, `${token} of run ${run} was given ${step} of run ${made}`);
          }
        }
      },
    };
  },
};

/** Tells whether a transition starts a job from scratch, as a user requested. */
export function isRerun({ job: before }: Commit, { job: after }: Commit): boolean {
  return before.finishedAtMs !== null && after.finishedAtMs === null &&
    after.spec.runAtMs !== before.spec.runAtMs;
}
