/**
 * SharedKey: reads who holds a unique, debounce or throttle key, and asks for it, for submissions and retries.
 * @module
 */
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import { decodeJob, isOver, JOB_KIND } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply, OnBehalfOf } from "../../../actors/job/messages.ts";
import { isOwn } from "../../../actors/job/ownership.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { owesSignals } from "../../../actors/job/waits/key_signal_state.ts";
import type { Reserved } from "../../../actors/order/standing_driver.ts";
import { keyIdOf } from "../../../actors/order/turns.ts";
import {
  decodeUniqueKey,
  draftOfUniqueKey,
  type ReadHolder,
  readHolderOf,
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
  type UniqueKeyReply,
} from "../../../actors/unique/behaviour.ts";
import {
  holds,
  type KeyHolder,
  RELEASED_UNTIL_MS,
  retriedUndoOf,
} from "../../../actors/unique/dedup_rule.ts";
import type { AskOutcome } from "../../../runtime/actor/behaviour.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { isAtWork, isOfKey, sharedKeyHash } from "../../../actors/unique/names_driver.ts";
import { passOnSignals } from "../../../actors/unique/successor_driver.ts";
import { admitted } from "./room.ts";

/** How long a request waits, in pauses, for a retry, or for the owner of a shard that moves or whose node died, ms. */
export const BUSY_MS_MAX = 5_000;
export const BUSY_PAUSE_MS = 100;
/** A retry that has taken the key, and hasn't reached its job after this time, is called off, ms. */
export const RETRY_WAIT_MS = 2_000;
/** A key that was reserved for a job which doesn't exist after this time may be given to another, ms. */
export const RESERVATION_MS = 2_000;

/** Who holds the key, as read. */
export interface SharedKeyState {
  readonly exists: boolean;
  /** The key is known to have had no other holder. */
  readonly isFirstHolder?: boolean;
  /** The query's `mark` exists. Never so for a new key. */
  readonly isMarked?: boolean;
  /** In whose place a job is admitted. */
  readonly read: ReadHolder;
  /** The job that has the key: the latest, or the one that this was to follow, if only that one is still at work. */
  readonly holder: KeyHolder | null;
  readonly job: Snapshot | null;
  /** The retried undo that is at work under the key, or whose retry is under way. Only then has `holder` an `undo`. */
  readonly undo?: Snapshot;
  /** When the key was reserved for a job that doesn't exist yet, ms. */
  readonly reservedAtMs?: number;
}

/** A key without a record. */
export const NEW_KEY: SharedKeyState = {
  exists: false,
  read: { instead: null, insteadRetried: null, insteadClaim: null, insteadUndo: null },
  holder: null,
  job: null,
};

export interface SharedKeyDeps {
  readonly system: Pick<ActorSystem, "create" | "mayRefuseActors" | "read" | "ref">;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  /** These two as in `SubmissionDeps`. */
  readonly areAccepted?: true;
  readonly reserved?: Reserved | undefined;
}

export interface KeyQuery {
  readonly hash: string;
  readonly onBehalfOf: OnBehalfOf;
  /** A record that a `KeyReader` looks for together with the key's job. */
  readonly mark?: (() => ActorId) | undefined;
}

/** `busy`: a retry or a job with an id of its own has taken the key, and it isn't known yet whether its job will run. Rejects with `Fault`. */
export async function readSharedKey(
  { system, clock }: SharedKeyDeps,
  query: KeyQuery,
  stored: Promise<SharedKeyState> = storedKey(system, query),
): Promise<SharedKeyState | "busy"> {
  const key = await stored;
  const { holder, undo, job: latest, reservedAtMs = -Infinity } = key;
  if (Math.abs(clock.wallMs() - reservedAtMs) < RESERVATION_MS) return "busy";
  if (holder === null) return key;
  const job = undo ?? latest;
  const { version, atMs } = holder.undo ?? { version: holder.retriedVersion, atMs: holder.dueAtMs };
  if (job === null || job.version !== version || !isOver(job)) return key;
  if (Math.abs(clock.wallMs() - atMs) >= RETRY_WAIT_MS) {
    // The job gets a new version, to which that retry doesn't apply (unique.Q7).
    await system.ref<JobMessage, JobReply>(JOB_KIND, job.id).ask({
      kind: "adopted",
      reindex: true,
    });
  }
  return "busy";
}

/** The key as it is stored, even while a retry is under way. Changes nothing. */
export async function storedKey(
  system: Pick<ActorSystem, "read">,
  query: KeyQuery,
): Promise<SharedKeyState> {
  const key = await storedHolder(system, query);
  const jobId = key.holder && retriedUndoOf(key.holder);
  if (!jobId) return key;
  const { undo: noted, ...holder } = key.holder!;
  const undo = isOver(key.job ?? undefined) ? await system.read(actorId(jobId)) : undefined;
  if (undo === undefined || !isAtWork(undo) && undo.version !== noted?.version) {
    return { ...key, holder };
  }
  const { version = 0, atMs = holder.dueAtMs } = noted ?? {};
  return { ...key, holder: { ...holder, undo: { jobId, version, atMs } }, undo };
}

async function storedHolder(
  system: Pick<ActorSystem, "read">,
  { hash, onBehalfOf }: KeyQuery,
): Promise<SharedKeyState> {
  const snapshot = await system.read(uniqueKeyId(hash));
  const exists = snapshot !== undefined;
  const holder = exists ? decodeUniqueKey(snapshot).holder : null;
  const read = readHolderOf(holder);
  if (holder === null) return { exists, read, holder, job: null };
  const readJob = async (id: string) => {
    const found = await system.read(actorId(id));
    if (found === undefined || !isOfKey(found, hash)) return undefined;
    return isOwn(decodeJob(found), onBehalfOf) ? found : undefined; // (submit.U4)
  };
  const job = await readJob(holder.jobId);
  const reserved = job === undefined && holder.stage === "reserved" &&
    { reservedAtMs: holder.reservedAtMs ?? 0 };
  // The signals that a job leaves are for the next one, even if it never started.
  if (holder.after !== undefined && isOver(job) && !(job && owesSignals(decodeJob(job)))) {
    const before = await readJob(holder.after);
    if (before !== undefined && isAtWork(before)) {
      const earlier = { ...holder, jobId: holder.after, untilMs: null };
      return { exists, read, holder: earlier, job: before, ...reserved };
    }
  }
  return {
    exists,
    isFirstHolder: snapshot!.version <= 2,
    read,
    holder,
    job: job ?? null,
    ...reserved,
  };
}

type FoundKey = Pick<SharedKeyState, "exists"> & Partial<Pick<SharedKeyState, "holder" | "job">>;

/** Tells whether the key's job has taken a later place than the reservation, as far as clocks tell (order.T8). */
function isRetriedBehind({ holder, job }: FoundKey, spec: JobSpec, { atMs }: Reserved): boolean {
  if (!job || isOver(job) || holder?.retriedVersion === undefined) return false;
  const retried = decodeJob(job);
  return holder.dueAtMs > atMs && isBlockedBy(retried, "turn") &&
    keyIdOf(retried.spec) === keyIdOf(spec);
}

/** Asks for the key that was `found`. A new one is created in the same commit (system.C7). Rejects with `Fault`. */
export async function askForKey(
  { system, clock, ...deps }: SharedKeyDeps,
  { hash, found }: { readonly hash: string; readonly found: FoundKey },
  message: Extract<UniqueKeyMessage, ReadHolder>,
): Promise<AskOutcome<UniqueKeyReply>> {
  const key = system.ref<UniqueKeyMessage, UniqueKeyReply>(UNIQUE_KEY_KIND, uniqueKeyId(hash));
  const { reserved } = deps;
  const ticket = message.kind === "admit" && reserved &&
    !(message.holder.after !== undefined && isRetriedBehind(found, message.spec, reserved)) &&
    { ticket: reserved.place[1] };
  const ask = () =>
    key.ask({ ...message, ...ticket }, {
      needsRoom: message.kind === "admit" && !deps.areAccepted,
    });
  if (found.exists) return await ask();
  const first = system.mayRefuseActors ? undefined : await ask();
  if (first !== undefined && first.kind !== "missing" && first.kind !== "busy") return first;
  // Something may refuse new records: then this rejects with the reason.
  await system.create(admitted(draftOfUniqueKey(key.id, clock.wallMs()), deps));
  return first?.kind === "busy" ? first : await ask();
}

/**
 * The latest job of a unique key, while it is unfinished or holds the key. For a job that is passing on its signals, that
 * is its successor. Rejects with `Fault`.
 */
export async function jobOfUniqueKey(
  { system, clock }: SharedKeyDeps,
  key: string,
): Promise<Snapshot | undefined> {
  const hash = sharedKeyHash({ mode: "unique", key });
  const read = () => storedKey(system, { hash, onBehalfOf: {} });
  let { holder, job } = await read();
  // A job of signals that has ended may have given the key to its successor between the two reads.
  let ended: string | undefined;
  while (holder?.takesSignals && isOver(job ?? undefined) && holder.jobId !== ended) {
    ended = holder.jobId;
    await passOnSignals(system, actorId(ended), clock.wallMs());
    ({ holder, job } = await read());
  }
  if (job === null || holder?.untilMs === RELEASED_UNTIL_MS) return undefined;
  return !isOver(job) || holds({ holder, job: decodeJob(job) }, clock.wallMs()) ? job : undefined;
}
