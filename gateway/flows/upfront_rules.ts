/**
 * UpfrontRules: what only an upfront flow may have, and what it may not.
 * @module
 */
import { isJobId, whyReserved } from "../../services/jobs/submit/job_ids.ts";
import type { FieldError } from "../schemas/validate.ts";
import type { FlowRequest } from "./flow_request.ts";

const ONLY = "needs upfront: true";
const NEVER = "can't be used in an upfront flow";

export function upfrontErrorsOf({ upfront, jobs, callback, onFailure }: FlowRequest): FieldError[] {
  const errors: FieldError[] = [];
  const refuse = (path: string, message: string | null) =>
    message && errors.push({ path, message });
  if (upfront && callback) refuse("callback", NEVER);
  if (upfront && onFailure === "compensate") refuse("onFailure", `compensate ${NEVER}`);
  const ids = new Set<string | undefined>();
  jobs.forEach(({ jobId, existing, dependsOn = [] }, at) => {
    if (upfront) refuse(`jobs[${at}].jobId`, whyNoId({ jobId, existing }, ids));
    else if (jobId ?? existing) refuse(`jobs[${at}].${jobId ? "jobId" : "existing"}`, ONLY);
    ids.add(jobId);
    dependsOn.forEach((edge, place) => {
      if (typeof edge === "string") return;
      const path = `jobs[${at}].dependsOn[${place}]`;
      if (!upfront && edge.early) refuse(`${path}.early`, ONLY);
      if (upfront && edge.onFailure === "compensate") {
        refuse(`${path}.onFailure`, `compensate ${NEVER}`);
      }
    });
  });
  return errors;
}

/** Ids with a slash or an @ may belong to the jobs of flows, schedules and keys. */
function whyNoId(
  { jobId: id, existing }: Pick<FlowRequest["jobs"][number], "jobId" | "existing">,
  earlier: ReadonlySet<unknown>,
): string | null {
  if (id === undefined) return "is required in an upfront flow";
  if (earlier.has(id)) return `${id} is the id of an earlier job of this flow`;
  if (existing && isJobId(id)) return null;
  return whyReserved(id) ?? (/[/@]/.test(id) ? "must not contain / or @" : null);
}
