/**
 * OrderCycle: keeps a job from being moved behind a job that waits for it, which would block their ordered key for ever.
 * @module
 */
import { isBlockedBy } from "../../actors/job/blockers.ts";
import type { OnBehalfOf } from "../../actors/job/messages.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobChanges } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { childrenOf } from "../../actors/job/waits/outbox.ts";
import { orderedKeyId } from "../../actors/order/ids.ts";
import { keyIdOf } from "../../actors/order/turns.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Unmet } from "./requests.ts";
import type { SubmissionDeps } from "./submit/needs.ts";
import { storedKey } from "./submit/shared_key.ts";
import { uniqueHashOf } from "./submit/unique_ids.ts";

/** A job that waits for another. `isDetached`: it has called that one as a detached child, and may not await it. */
interface Waiter {
  readonly id: ActorId;
  readonly job: JobState;
  readonly isDetached?: boolean | undefined;
}

/** Undefined: the change closes no such cycle. Rejects with `Fault`. */
export async function refusalOfMove(
  { system, queues }: Pick<SubmissionDeps, "system" | "queues">,
  id: ActorId,
  { changes, onBehalfOf = {} }: { readonly changes: JobChanges; readonly onBehalfOf?: OnBehalfOf },
): Promise<Unmet | undefined> {
  if (changes.queue === undefined && changes.concurrencyKey == null) return undefined;
  const job = ownJob(await system.read(id), onBehalfOf);
  if (job?.finishedAtMs !== null) return undefined;
  const { queue = job.spec.queue, concurrencyKey = job.spec.concurrencyKey } = changes;
  const key = orderedKeyId(queue, concurrencyKey ?? "");
  // A child with the key of its caller takes no place.
  const isInherited = job.spec.keyOrigin === "caller" && concurrencyKey === job.spec.concurrencyKey;
  if (isInherited || key === keyIdOf(job.spec) || !queues.isOrdered(queue)) return undefined;
  let waiter = await waiterOf(system, { id, job, onBehalfOf });
  while (waiter !== undefined && (!waiter.job.turn || keyIdOf(waiter.job.spec) !== key)) {
    const next: Waiter | undefined = waiter.isDetached
      ? undefined
      : await waiterOf(system, { ...waiter, onBehalfOf });
    waiter = next?.isDetached ? undefined : next;
  }
  if (waiter === undefined) return undefined;
  const why = `the job ${waiter.id} waits for this one, and would be ahead of it in that ordered ` +
    "key, so neither would finish: move that job to another key first";
  return { kind: "refused", state: job.state, why };
}

/** The next job with its unique key, or the job that has called it. */
async function waiterOf(
  system: SubmissionDeps["system"],
  { id, job: { spec }, onBehalfOf }: { id: ActorId; job: JobState; onBehalfOf: OnBehalfOf },
): Promise<Waiter | undefined> {
  const hash = uniqueHashOf(id, spec);
  if (hash !== undefined) {
    const { holder, job: stored } = await storedKey(system, { hash, onBehalfOf });
    const job = holder?.after === id ? ownJob(stored ?? undefined, onBehalfOf) : undefined;
    return job && isBlockedBy(job, "unique-key") ? { id: stored!.id, job } : undefined;
  }
  if (spec.submittedBy === undefined) return undefined;
  const parentId = actorId(spec.submittedBy);
  const job = ownJob(await system.read(parentId), onBehalfOf);
  const child = childrenOf(job?.waits).find((one) => one.id === id);
  return job && child && { id: parentId, job, isDetached: child.detached };
}
