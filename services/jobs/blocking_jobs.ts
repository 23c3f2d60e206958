/**
 * Blocking jobs: which job the jobs that wait for an ordered or unique key wait for. That is the key's previous job, or,
 * once that has ended, its undo or child, or the job for whose turn its undos wait. A job whose end is deferred waits
 * for a job below it.
 * @module
 */
import { blockersOf } from "../../actors/job/blockers.ts";
import { deferredEndOf, isHeld } from "../../actors/job/failure/hold.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { orderedKeyOf } from "../../actors/job/submitting/callers_turns.ts";
import { isUndoId } from "../../actors/job/submitting/child_ids.ts";
import { isHeldParent } from "../../actors/job/waits/held_parent.ts";
import { attachedChildrenOf } from "../../actors/job/waits/outbox.ts";
import {
  type JobAtWork,
  readFirstAtWork,
  readProgress,
} from "../../actors/job/waits/winding_down_driver.ts";
import { decodeOrderedKey, ORDERED_KEY_KIND } from "../../actors/order/behaviour.ts";
import { readFirstOfKey } from "../../actors/order/deadlock_driver.ts";
import { keyIdOf } from "../../actors/order/turns.ts";
import { decodeUniqueKey, uniqueKeyId } from "../../actors/unique/behaviour.ts";
import { isOver, label } from "../../actors/job/codec.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { mapConcurrently } from "./concurrently.ts";
import type { JobRecord } from "./requests.ts";
import { uniqueHashOf } from "./submit/unique_ids.ts";

type System = Pick<ActorSystem, "read" | "readAll">;

const ENDED = (["completed", "failed", "cancelled"] as const).map(label.state);

/** `records`, at most a page of them, with the job that each one waits for. Two reads if any waits, unless that job has ended. */
export async function withBlockingJobs(
  system: System,
  given: readonly JobRecord[],
): Promise<readonly JobRecord[]> {
  const records = given.some(({ job }) => deferredEndOf(job))
    ? await mapConcurrently(given, (record) => withHeldChild(system, record))
    : given;
  const keys = records.map(awaitedKeyOf);
  const wanted = [...new Set(keys)].filter((key) => key !== undefined);
  if (wanted.length === 0) return records;
  const holders = await readHolders(system, wanted);
  const atWork = await jobsAtWorkFor(
    system,
    [...new Set(holders.values())].flatMap((id) => id ?? []),
  );
  return records.map((record, at) => {
    const holder = keys[at] && holders.get(keys[at]);
    if (holder === undefined || holder === record.id) return record;
    const { reason } = record.waiting!;
    const key = reason === "key-order"
      ? `key "${orderedKeyOf(record.job.spec).concurrencyKey}"`
      : "its unique key";
    const { id: blockedBy = holder, whose = "" } = atWork.get(holder) ?? {};
    const detail = `${key} is blocked by job ${blockedBy}${whose}`;
    return { ...record, waiting: { reason, detail, blockedBy } };
  });
}

async function withHeldChild(system: System, record: JobRecord): Promise<JobRecord> {
  let below: JobAtWork | undefined;
  for (let { job } = record; deferredEndOf(job);) {
    const { first } = await readProgress(system, attachedChildrenOf(job.waits));
    if (first === undefined) break;
    ({ job } = below = first);
  }
  if (below === undefined) return record;
  const { reason, detail } = record.waiting!;
  const advice = isHeld(below.job) ? "is held: retry, complete or cancel it" : "is still at work";
  const blockedBy = below.id;
  return {
    ...record,
    waiting: { reason, detail: `${detail}. The job ${blockedBy} ${advice}`, blockedBy },
  };
}

/** The actor of the key that the record says its job waits for. */
function awaitedKeyOf({ id, job, waiting }: JobRecord): ActorId | undefined {
  const [blocker] = blockersOf(job);
  if (blocker === "turn" && waiting?.reason === "key-order") return keyIdOf(job.spec);
  if (blocker !== "unique-key" || waiting?.reason !== "concurrency-limit") return undefined;
  const hash = uniqueHashOf(id, job.spec);
  return hash === undefined ? undefined : uniqueKeyId(hash);
}

/** By key. While a relay is still to make the job of an ordered key's first place, it is that relay. */
async function readHolders(
  system: System,
  keys: readonly ActorId[],
): Promise<Map<ActorId, ActorId>> {
  const holders = (await system.readAll(keys)).flatMap((key) => {
    const holder = key && ifReadable(() => holderOf(key));
    return holder ? { key: key.id, ...holder } : [];
  });
  const relays = holders.flatMap(({ relay }) => relay ?? []);
  const found = relays.length === 0 ? [] : await system.readAll(relays);
  const atWork = new Set(relays.filter((_, at) => !isOver(found[at])));
  return new Map(
    holders.map(({ key, id, relay }) => [key, relay && atWork.has(relay) ? relay : id]),
  );
}

function holderOf(key: Snapshot): { id: ActorId; relay?: ActorId | undefined } | undefined {
  if (key.kind === ORDERED_KEY_KIND) {
    const [first] = decodeOrderedKey(key).front;
    return first && { id: first[0], relay: first[2] };
  }
  const after = decodeUniqueKey(key).holder?.after;
  return after === undefined ? undefined : { id: actorId(after) };
}

/** A job, and the rest of a sentence about it. */
interface BlockingJob {
  readonly id: ActorId;
  readonly whose: string;
}

/** For each of the jobs that is winding down, an unfinished undo or descendant, or the job that its undos wait for. */
async function jobsAtWorkFor(
  system: System,
  ids: readonly ActorId[],
): Promise<Map<ActorId, BlockingJob>> {
  const found = ids.length === 0 ? [] : await system.readAll(ids, { indexOnly: true });
  const ended = found.flatMap((one) =>
    one?.index.labels.some((text) => ENDED.includes(text)) ? one.id : []
  );
  const atWork = new Map<ActorId, BlockingJob>();
  await mapConcurrently(ended, async (id) => {
    let job = ownJob(await system.read(id), {});
    let jobId = id;
    while (job !== undefined && job.finishedAtMs !== null) {
      const [ahead] = isHeldParent(job) ? await readFirstOfKey(system, jobId, job) : [];
      if (ahead !== undefined) {
        atWork.set(id, {
          id: ahead,
          whose: `, which the undos of the ended job ${jobId} wait for`,
        });
        return;
      }
      const first = await readFirstAtWork(system, job);
      if (first === undefined) return;
      const whose = `, ${isUndoId(first.id) ? "an undo" : "a child"} of the ended job ${id}`;
      atWork.set(id, { id: first.id, whose });
      ({ id: jobId, job } = first);
    }
  });
  return atWork;
}
