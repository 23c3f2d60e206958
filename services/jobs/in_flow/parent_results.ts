/**
 * ParentResults: finds the parents of a flow's job that were run again after the job had got their results.
 *
 * Intuition: a job has a copy of its parents' results. A retry renews that copy.
 * The result of a parent that is deleted, or hasn't completed again, stays as it was.
 * @module
 */
import { flowJobId } from "../../../actors/flow/ids.ts";
import { outcomesIn, parentsText, withinBound } from "../../../actors/flow/parents.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { parseAsWritten } from "../../../runtime/json/numbers.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { readEach } from "../read_each.ts";
import type { RetryOptions } from "../requests.ts";
import { isJobId } from "../submit/job_ids.ts";
import { flowOfId } from "./outlook.ts";
import { FLOW_WARNINGS } from "./warnings.ts";

export interface ParentResults {
  /** The job's `parents` from now on. Absent: they stay. */
  readonly parents?: string;
  readonly warnings: readonly string[];
}

/** What a retry with these terms does about them. Rejects with `Fault`. */
export async function readParentResults(
  system: Pick<ActorSystem, "readAll">,
  job: JobState,
  { fromStart, fromStep, onBehalfOf = {} }: RetryOptions,
): Promise<ParentResults> {
  const { flowId, parents: copy } = job.spec;
  if (flowId === undefined || copy === undefined) return { warnings: [] };
  let outcomes = outcomesIn(copy);
  const places = new Map(
    outcomes.flatMap(({ key, result }, at) =>
      result === null ? [] : [[flowJobId(flowId, key), at]]
    ),
  );
  let [isChanged, isUnderRepair] = [false, false];
  for await (const stored of readEach(system, [...places.keys()])) {
    const parent = ownJob(stored, onBehalfOf);
    // A younger job with this id belongs to a later flow.
    if (parent?.spec.flowId !== flowId || parent.createdAtMs > job.createdAtMs) continue;
    const at = places.get(stored.id)!;
    const old = outcomes[at]!;
    if (parent.state !== "completed") isUnderRepair = true;
    else if (parent.result !== old.result && !old.isOmitted) {
      // Parsing has sorted the copy's keys that are numbers.
      isChanged ||= JSON.stringify(parseAsWritten(parent.result)) !== old.result;
      outcomes = withinBound(outcomes.with(at, { ...old, result: parent.result }));
    }
  }
  const warnings = isUnderRepair ? [`the flow ${FLOW_WARNINGS.unfinishedParent}`] : [];
  if (!isChanged) return { warnings };
  // Otherwise the job is held, or was already retried by itself.
  const runsAgain = fromStart || fromStep || job.state === "failed" || job.state === "cancelled";
  if (!runsAgain) {
    return { warnings: [...warnings, `the flow ${FLOW_WARNINGS.oldResult}`] };
  }
  if (!fromStart) warnings.push(`the flow ${FLOW_WARNINGS.newResult}`);
  return { parents: parentsText(outcomes), warnings };
}

/** The same for a stored job, as a part of the message that retries it. Rejects with `Fault`. */
export async function readNewParents(
  system: Pick<ActorSystem, "readAll">,
  id: string,
  terms: RetryOptions,
): Promise<Pick<ParentResults, "parents">> {
  if (flowOfId(id) === undefined || !isJobId(id)) return {};
  const [stored] = await system.readAll([id]);
  const job = ownJob(stored, terms.onBehalfOf ?? {});
  const parents = job && (await readParentResults(system, job, terms)).parents;
  return parents === undefined ? {} : { parents };
}
