/**
 * UniqueRelease: a job gives up its unique key before its time, so that the next submission makes a job.
 * @module
 */
import { isBlockedBy } from "../../actors/job/blockers.ts";
import type { OnBehalfOf } from "../../actors/job/messages.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { holds, RELEASED_UNTIL_MS } from "../../actors/unique/dedup_rule.ts";
import { unanswered } from "../../runtime/actor/unanswered.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Unmet } from "./requests.ts";
import { askForKey, type SharedKeyDeps, storedKey } from "./submit/shared_key.ts";
import { uniqueHashOf } from "./submit/unique_ids.ts";

/** Undefined: the job doesn't hold a key now. Rejects with `Fault`. */
export async function releaseUniqueKey(
  deps: SharedKeyDeps,
  id: ActorId,
  onBehalfOf: OnBehalfOf = {},
): Promise<Unmet | undefined> {
  const spec = ownJob(await deps.system.read(id), onBehalfOf)?.spec;
  const hash = spec && uniqueHashOf(id, spec);
  if (hash === undefined) return undefined;
  const found = await storedKey(deps.system, { hash, onBehalfOf });
  if (found.holder?.jobId !== id) return undefined;
  const job = ownJob(found.job ?? undefined, onBehalfOf);
  // Only the key starts such a job, and it would forget it for the next one.
  if (job !== undefined && isBlockedBy(job, "unique-key")) {
    return { kind: "refused", state: job.state, why: "it still waits for its unique key" };
  }
  if (
    job !== undefined && found.holder.takesSignals && holds({ ...found, job }, deps.clock.wallMs())
  ) {
    const why = "it gets signals by its unique key, so it keeps that key until it has ended";
    return { kind: "refused", state: job.state, why }; // (unique.Q9)
  }
  const holder = { ...found.holder, untilMs: RELEASED_UNTIL_MS };
  const asked = await askForKey(deps, { hash, found }, { kind: "readmit", ...found.read, holder });
  if (asked.kind !== "replied") return unanswered(asked);
  return asked.reply.kind === "admitted" ? undefined : { kind: "busy" };
}
