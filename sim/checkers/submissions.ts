/**
 * Submissions: exactly the jobs that handlers of completed jobs have submitted exist.
 * @module
 */
import { isChildId } from "../../actors/job/submitting/child_ids.ts";
import type { Submission } from "../../actors/job/submitting/submission.ts";
import type { Ledger } from "../record/ledger.ts";
import type { Checker } from "./checker.ts";

/** continuation.SB1. */
export const submissions: Checker = {
  name: "submissions",
  proves: "each submitted job exists exactly if the one that submitted it has completed",
  watch: ({ fail, ledger }) => {
    /** Submissions of all runs of a job, by its id. */
    const wanted = new Map<string, readonly Submission[]>();
    return {
      see: (event) => {
        const token = event.kind === "moved" && event.before?.job.running?.token;
        if (token && event.after.job.state === "completed") {
          const earlier = wanted.get(event.id) ?? [];
          wanted.set(event.id, [...earlier, ...submittedBy(ledger, { id: event.id, token })]);
        }
        if (event.kind !== "inserted") return;
        const parent = event.after.job.spec.submittedBy;
        // A list names the sender of its first item; items.ts checks those.
        if (parent === undefined || isChildId(event.id) || event.after.job.spec.collect) return;
        const submitted = wanted.get(parent) ?? [];
        if (!submitted.some(({ id, relay }) => id === event.id || relay?.id === event.id)) {
          const state = ledger.committed(parent)?.job.state;
          fail(event.id, `was made, and ${parent}, which is ${state}, has not completed with it`);
        }
      },
      atRest: () => {
        for (const [parent, submitted] of wanted) {
          // A unique key may belong to another job.
          const missing = submitted.find(({ id, relay }) =>
            !relay?.gate && ledger.committed(id) === undefined
          );
          if (missing) {
            fail(parent, `completed, and ${missing.id}, which it submitted, is not there`);
          }
        }
      },
    };
  },
};

function submittedBy(
  ledger: Ledger,
  { id, token }: { readonly id: string; readonly token: string },
): readonly Submission[] {
  const outcomes = ledger.jobHistory(id).attempts.get(token)?.outcomes ?? [];
  return outcomes.flatMap((outcome) => outcome.kind === "ok" ? outcome.submissions ?? [] : []);
}
