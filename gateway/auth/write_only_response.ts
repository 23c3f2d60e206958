/**
 * WriteOnlyResponse: what a caller without the scope `read` is told of what he wrote.
 *
 * Intuition: the answer to a write shows what was written: a cancelled job with its payload, a replayed one
 * with its result. Whoever may not read gets the ids, states and counts of it, no more.
 *
 * Invariant: auth.WR1. Only members of {@link VISIBLE_FIELDS} get through, at the top of the answer, and only ids,
 * places and fixed texts within.
 * @module
 */
import type { Principal } from "../../services/access/permissions.ts";
import { CANCELLED_WARNINGS } from "../../services/jobs/bulk/choice.ts";
import type { Preview } from "../../services/jobs/bulk/dry_run.ts";
import { GOING_ON_WARNINGS } from "../../services/jobs/going_on/going_on.ts";
import { PLAN_WARNINGS } from "../../services/jobs/going_on/planner.ts";
import { namelessFlowWarnings } from "../../services/jobs/in_flow/warnings.ts";
import { REMOVAL_WARNINGS } from "../../services/jobs/removal/side_effects.ts";
import { type AccessRequirement, isWork, isWrite } from "./access_requirements.ts";

/** What is told. */
const VISIBLE_FIELDS: ReadonlySet<string> = new Set([
  ...["id", "state", "jobId", "jobIds", "next", "cursor"],
  ...["accepted", "rejected", "jobs", "errors", "omitted", "incomplete", "outcomes", "early"],
  ...["matched", "done", "refused", "refusals", "spared", "preview", "asOf"],
  ...["alreadyRerun", "withoutStep", "outsidePeriod", "withoutFailedItems", "handled"],
  ...["flowJobs", "descendants", "warnings"],
]);

/**
 * True if the key may write by a route, but not read its response. Admin routes show no jobs, and a route's narrower
 * scope includes reading its response.
 */
export function isWriteOnly({ scopes }: Principal, access: AccessRequirement): boolean {
  if (typeof access !== "object" || !isWrite(access) || isWork(access)) return false;
  if (scopes.has("read") || access.scope === "admin") return false;
  return access.or === undefined || !scopes.has(access.or);
}

/** `response` to a write, cut down to what may be told (auth.WR1). Refusals and streams of ids stay as they are. */
export async function writeOnlyResponse(response: Response): Promise<Response> {
  const type = response.headers.get("content-type");
  if (!response.ok || type !== "application/json") return response;
  const answer = await response.json() as Record<string, unknown>;
  const told = Object.entries(answer).filter(([name]) => VISIBLE_FIELDS.has(name))
    .map(([name, value]) => [name, visibleOf(name, value)]);
  return new Response(JSON.stringify(Object.fromEntries(told)), {
    status: response.status,
    headers: response.headers,
  });
}

function visibleOf(name: string, value: unknown): unknown {
  if (name === "jobs") return visibleItemsOf(value);
  if (name === "preview") return namelessPreview(value as Preview);
  if (name === "descendants") return { ...value as object, unfinished: [] };
  if (name === "warnings") {
    const warnings = [
      ...namelessFlowWarnings(value as string[]),
      ...[REMOVAL_WARNINGS, CANCELLED_WARNINGS, PLAN_WARNINGS, GOING_ON_WARNINGS].flatMap(
        Object.values,
      )
        .filter((text) => (value as string[]).includes(text)),
    ];
    return warnings.length > 0 ? warnings : undefined;
  }
  if (name === "refusals") {
    return (value as object[]).map((one) => ({ ...one, example: undefined, ids: undefined }));
  }
  if (name !== "outcomes") return value;
  // Of a batch or a preview: what `POST /job` tells in its status, its headers and its refusals.
  return (value as Record<string, unknown>[]).map((
    { status, id, isItem, deduplicated, problem, retryAfterS },
  ) => ({ status, id, isItem, deduplicated, problem, retryAfterS }));
}

/** Of a dry run: enough to ask before undos run. */
function namelessPreview({ rerun: _, ...preview }: Preview): Preview {
  const count = preview.undos.reduce((sum, one) => sum + one.count, 0);
  return { ...preview, examples: [], undos: count > 0 ? [{ name: "-", step: "-", count }] : [] };
}

/** Of a bulk submission; a flow's jobs are told by their ids and states. */
function visibleItemsOf(value: unknown): unknown {
  if (!Array.isArray(value)) return undefined;
  return value.map(({ index, id, key, state, jobId }) => ({ index, id, key, state, jobId }));
}
