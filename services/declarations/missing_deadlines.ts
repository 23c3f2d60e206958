/**
 * MissingDeadlines: warns in the node's log when a handler declares `sla.cancelAfter` while jobs of it wait that were
 * accepted without one. They get it with their next start (job.CA4), which may never come.
 *
 * Intuition: such jobs are older than all that have the deadline, so the oldest few of each state tell.
 * @module
 */
import { decodeJob } from "../../actors/job/codec.ts";
import { declaresCancelAfter } from "../../actors/job/default_options.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { findJobs } from "../jobs/find/find_jobs.ts";
import type { Declarations } from "./declarations.ts";

/** Jobs of a handler that are read in each state. */
const SAMPLE = 20;

interface Deps {
  readonly log: Log;
  readonly system: Pick<ActorSystem, "find" | "tallies" | "labelCounts">;
  readonly declarations: Pick<Declarations, "handlersWith" | "optionsOf">;
}

/** The result is called whenever the handlers have changed, and looks once at each that has begun to declare it. It rejects with `Fault`. */
export function watchForMissingDeadlines(deps: Deps): () => Promise<void> {
  let checked = new Set<string>();
  return async () => {
    const names = deps.declarations.handlersWith(declaresCancelAfter);
    checked = new Set(names.filter((name) => checked.has(name)));
    for (const name of names.filter((one) => !checked.has(one))) {
      const job = await jobWithoutDeadline(deps, name);
      checked.add(name);
      if (job === undefined) continue;
      deps.log(
        "warn",
        `the handler ${name} declares sla.cancelAfter, but has waiting jobs that were accepted ` +
          "without it. Their time begins only with their next start, so one that waits for a " +
          "signal may wait for ever. To end them now, cancel them with orrery cancel-all",
        { event: "declaration.deadline-missing", handler: name, job },
      );
    }
  };
}

async function jobWithoutDeadline(
  { system, declarations }: Deps,
  name: string,
): Promise<string | undefined> {
  for (const state of ["scheduled", "retrying", "pending"] as const) {
    const filter = { name, state };
    const { snapshots } = await findJobs(system, { filter, order: "oldest", limit: SAMPLE });
    const found = snapshots.find((snapshot) => {
      const { sla, queue } = decodeJob(snapshot).spec;
      return sla.cancelAfterMs === undefined &&
        declaresCancelAfter(declarations.optionsOf(name, queue));
    });
    if (found !== undefined) return found.id;
  }
}
