/**
 * Ownership: teams only change their own jobs.
 * @module
 */
import { EXPIRED_ERROR_NAME } from "../../actors/job/deadlines/expiry.ts";
import type { JobState } from "../../actors/job/state.ts";
import { CONCURRENT_WRITER } from "../world/concurrent_writer.ts";
import type { Checker } from "./checker.ts";

/** Changes that only a command can cause, and the commands that do. */
const COMMANDED_CHANGES: readonly {
  readonly what: string;
  readonly by: readonly string[];
  readonly is: (before: JobState, after: JobState) => boolean;
}[] = [
  {
    what: "cancelled",
    by: ["cancel"],
    is: (before, after) => !after.purged && wasStopped(after) && !wasStopped(before),
  },
  {
    what: "run again",
    by: ["retry", "rerun"],
    is: (before, after) => before.finishedAtMs !== null && after.finishedAtMs === null,
  },
  { what: "deleted", by: ["purge"], is: (before, after) => !before.purged && !!after.purged },
  {
    what: "moved to another queue",
    by: ["update"],
    is: (before, after) => !after.purged && before.spec.queue !== after.spec.queue,
  },
];

/** ownership.J20. */
export const ownership: Checker = {
  name: "ownership",
  proves: "nothing changes a user's job but commands of those whose it is",
  watch: ({ fail, ledger }) => {
    /** By job: the commands given, and by which team; null: by a caller with all permissions. */
    const asked = new Map<string, { readonly command: string; readonly team: string | null }[]>();
    const note = (id: string, command: string, team: string | null) =>
      asked.set(id, [...asked.get(id) ?? [], { command, team }]);
    return {
      see: (event) => {
        if (event.kind === "commanding") note(event.id, event.command, null);
        if (event.kind === "team-commanding") note(event.id, event.command, event.team);
        if (event.kind !== "moved" || !event.before || event.after.boot === CONCURRENT_WRITER) {
          return;
        }
        const { id, before: { job: before }, after: { job: after } } = event;
        // Jobs of flows, schedules and handlers may be changed by these.
        const { flowId, scheduleId, submittedBy, queue } = before.spec;
        if ((flowId ?? scheduleId ?? submittedBy) !== undefined || !ledger.jobHistory(id).sent) {
          return;
        }
        for (const { what, by, is } of COMMANDED_CHANGES) {
          if (!is(before, after)) continue;
          const may = asked.get(id)?.some(({ command, team }) =>
            by.includes(command) && (team === null || team === queue)
          );
          if (!may) fail(id, `was ${what}, and nobody whose it is had asked for that`);
        }
      },
    };
  },
};

function wasStopped({ state, running, error }: JobState): boolean {
  return running?.cancelling === true ||
    (state === "cancelled" && error?.name !== EXPIRED_ERROR_NAME);
}
