/**
 * MovedKey: a child or an undo works under the ordered or unique key of a caller. Once that caller no longer waits for
 * it, nothing would keep it apart from the key's next job, so it doesn't run again by itself.
 * An undo takes its callers' keys again, but it can have a place in only one ordered key. The others must be idle.
 * Not here: that place (actors/job/submitting/retried_undo.ts), and its unique key (unique_retry.ts).
 * @module
 */
import { ownJob } from "../../actors/job/ownership.ts";
import {
  callersOrderedKeys,
  orderedKeyOf,
  turnOf,
} from "../../actors/job/submitting/callers_turns.ts";
import { isUndoId } from "../../actors/job/submitting/child_ids.ts";
import { specOfRetriedUndo } from "../../actors/job/submitting/retried_undo.ts";
import { isHeldParent } from "../../actors/job/waits/held_parent.ts";
import { decodeOrderedKey } from "../../actors/order/behaviour.ts";
import { orderedKeyId } from "../../actors/order/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Subject } from "./going_on/fan_out.ts";
import type { RequestedBy, Unmet } from "./requests.ts";
import type { Standings } from "./standing.ts";

type System = Pick<ActorSystem, "read">;

const BESIDE = "it could run beside the next job of its caller's ordered or unique key";

/** For a job that is to run again before any of its ancestors does; undefined: it may. Rejects with `Fault`. */
export async function refusalOfMovedKey(
  { system, standings }: { readonly system: System; readonly standings: Standings },
  subject: Subject,
  asked: RequestedBy,
): Promise<Unmet | undefined> {
  const { id, job: { state, finishedAtMs, spec } } = subject;
  if (finishedAtMs === null || spec.callersTurns === undefined) return undefined;
  const refusal = (way: string) => ({ kind: "refused", state, why: `${BESIDE}: ${way}` } as const);
  if (isUndoId(id)) return await refusalOfBusyKey(system, subject, asked);
  const waiter = await waiterOf(standings, subject);
  if (waiter === undefined) {
    return refusal("retry the parent, from the step that calls it if need be, or submit a new job");
  }
  if (!isHeldParent(waiter.job)) return undefined;
  return { ...refusal("its caller waits for its turn, and then retries it"), isTemporary: true };
}

/** Looks at the ordered keys of an undo's callers, except the one in which it is sure to take a place. */
async function refusalOfBusyKey(
  system: System,
  { id, job: { state, spec } }: Subject,
  { onBehalfOf = {} }: RequestedBy,
): Promise<Unmet | undefined> {
  const own = turnOf(orderedKeyOf(specOfRetriedUndo(spec, true)));
  for (const key of callersOrderedKeys(spec).filter((one) => turnOf(one) !== own)) {
    const stored = await system.read(orderedKeyId(key.queue, key.concurrencyKey!));
    const first = stored && decodeOrderedKey(stored).front[0]?.[0];
    if (first === undefined || first === id) continue;
    const who = ownJob(await system.read(first), onBehalfOf) ? `job ${first}` : "another job";
    const why = `its caller's ordered key "${key.concurrencyKey}" is held by ${who}: ` +
      "retry this undo when that job has ended";
    const general = "another job holds its caller's ordered key";
    return { kind: "refused", state, why, general, isTemporary: true };
  }
}

/** The nearest unfinished ancestor, if that would take the job's outcome. */
async function waiterOf(standings: Standings, { id, job }: Subject): Promise<Subject | undefined> {
  const { standing, parent } = await standings.of(id, job);
  if (standing !== "awaited" && standing !== "cause") return undefined;
  return parent!.job.finishedAtMs === null ? parent : await waiterOf(standings, parent!);
}
