/**
 * Winding down: a key waits for the children and undos of its jobs.
 * @module
 */
import type { JobState } from "../../actors/job/state.ts";
import { isChildId } from "../../actors/job/submitting/child_ids.ts";
import { LEAVER } from "../plans/winding_down.ts";
import type { Ledger } from "../record/ledger.ts";
import type { Checker } from "./checker.ts";

/** waits.WD1, unique.Q11. */
export const keyWaits: Checker = {
  name: "key-waits",
  proves: "a key's next job starts when the children and undos of those before it have ended",
  watch: ({ fail, ledger }) => {
    const keys = new Map<string, string>();
    const children = new Map<string, string[]>();
    /** The job itself, or one of its descendants. */
    const atWork = (id: string): string | undefined =>
      isAtWork(ledger, id) ? id : children.get(id)?.map(atWork).find(Boolean);
    return {
      see: (event) => {
        if (event.kind !== "inserted" && event.kind !== "moved") return;
        const { id, after: { job: { spec, running } } } = event;
        if (isChildId(id)) {
          if (event.kind === "inserted") children.getOrInsert(spec.submittedBy!, []).push(id);
          return;
        }
        if (spec.name !== LEAVER || running === null) return;
        const key = keyOf(event.after.job);
        keys.set(id, key);
        for (const [other, its] of keys) {
          const busy = other !== id && its === key && atWork(other);
          if (busy) fail(id, `started while ${busy} of ${other} is at work`);
        }
      },
      atRest: () => {
        for (const id of [...keys.keys(), ...children.keys()]) {
          const { job, snapshot } = ledger.committed(id) ?? {};
          if (job?.spec.name === LEAVER && snapshot!.index.expireAtMs === null) {
            fail(id, `is ${job.state}, and would be kept for ever`);
          }
        }
      },
    };
  },
};

function keyOf({ spec }: JobState): string {
  return spec.uniqueKey === undefined
    ? `ordered ${spec.concurrencyKey}`
    : `unique ${spec.uniqueKey}`;
}

/** It is unfinished, or has an undo to begin. */
function isAtWork(ledger: Ledger, id: string): boolean {
  const job = ledger.committed(id)?.job;
  if (job === undefined) return false;
  const mustUndo = job.state !== "completed" &&
    job.waits?.undos?.some(({ state }) => state === "ready");
  return job.finishedAtMs === null || mustUndo === true;
}
