/**
 * LeftCooldown: says that a change of its queue or key takes a job out of a cooldown, which holds in one queue only.
 * @module
 */
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobChanges } from "../../actors/job/spec.ts";
import { cooldownOf } from "../../actors/timed_pause/state.ts";
import { actorId } from "../../runtime/ids.ts";
import type { RequestedBy } from "./requests.ts";
import type { SubmissionDeps } from "./submit/needs.ts";
import type { QueueSettingsCache } from "./queue_settings_cache.ts";

/** It shows no data, so a key that may not read gets it too. */
export const LEFT_COOLDOWN =
  "the job has left the cooldown of its key or queue, so it can start before that ends. A cooldown " +
  "holds only in the queue and for the key where it began. To keep the job waiting, give it a delay";

/** To be asked before the change. Undefined: the job leaves no cooldown. Rejects with `Fault`. */
export async function leftCooldownWarning(
  { system, queues }: Pick<SubmissionDeps, "system"> & {
    readonly queues: Pick<QueueSettingsCache, "pauses">;
  },
  id: string,
  { changes, onBehalfOf = {} }: { readonly changes: JobChanges } & RequestedBy,
): Promise<string | undefined> {
  if (changes.queue === undefined && changes.concurrencyKey === undefined) return undefined;
  const spec = ownJob(await system.read(actorId(id)), onBehalfOf)?.spec;
  if (spec === undefined) return undefined;
  const cooldownOver = (queue: string, key: string | null) =>
    queues.pauses.timed.get(cooldownOf(queue, key ?? undefined)) ??
      queues.pauses.timed.get(cooldownOf(queue));
  const { queue = spec.queue, concurrencyKey = spec.concurrencyKey } = changes;
  const left = cooldownOver(spec.queue, spec.concurrencyKey);
  if (left === undefined || cooldownOver(queue, concurrencyKey) !== undefined) return undefined;
  return (changes.runAtMs ?? spec.runAtMs) < left.untilMs ? LEFT_COOLDOWN : undefined;
}
