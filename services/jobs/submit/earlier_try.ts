/**
 * EarlierTry: finds out what a try whose answer was lost has done with a submission that has a key.
 *
 * Intuition: a job that it has made is called after its token. A job whose spec it has replaced has the token as its
 * fingerprint. A batch goes through a key's submissions in order, so a later one's token tells of the earlier ones, too.
 *
 * Invariants: submit.ET1. A repetition is carried out only if no job has run, or will run, with the earlier try's payload.
 * submit.ET2. A repetition first marks its batch, or its single first try, as lost. If that arrives while the mark is kept, it
 * leaves existing keys alone: they may have newer payloads by then, or have run its job.
 * @module
 */
import { newJob } from "../../../actors/job/codec.ts";
import type { OnBehalfOf } from "../../../actors/job/messages.ts";
import { isOwn } from "../../../actors/job/ownership.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import type { JobState } from "../../../actors/job/state.ts";
import {
  draftOfUniqueKey,
  KEPT_AFTER_START_MS,
  uniqueKeyId,
} from "../../../actors/unique/behaviour.ts";
import { isNamedAfterKey } from "../../../actors/unique/names_driver.ts";
import type { DedupRule } from "../../../actors/unique/spec.ts";
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { recordOf, recordOfState } from "../record.ts";
import type { SubmitOutcome, TokenTry } from "../service.ts";
import { TAKEN_BY_OTHERS } from "./claimed_ids.ts";
import { type EarlierJob, findEarlierJob } from "./earlier_job.ts";
import type { OwnId } from "./named_admission.ts";
import type { SubmissionDeps } from "./needs.ts";
import type { SharedKeyState } from "./shared_key.ts";

/** How each gate calls it when a job gets another spec. */
export const MERGED = { unique: "replaced", debounce: "debounced", throttle: "throttled" } as const;

/** A submission to a gate. */
export interface DedupSubmission {
  readonly gate: DedupRule;
  readonly spec: JobSpec;
  /** Stands before the `@` of the gatekeeper's id and of its jobs'. */
  readonly hash: string;
  readonly onBehalfOf: OnBehalfOf;
  /** Absent: its job is called after the key. */
  readonly own: OwnId | undefined;
  readonly tried: TokenTry | undefined;
}

/** Tells whether such a submission can replace the spec of a job. */
export function mayMerge(gate: DedupRule): boolean {
  return gate.mode !== "unique" || gate.onConflict === "replace" ||
    gate.onConflict === "queue-one" ||
    (gate.ifDelayed ?? gate.ifRunning) !== undefined;
}

/** It has the form of a generated id. */
export function idOfToken(hash: string, { token }: TokenTry): ActorId {
  return actorId(`${hash}@${sha256(token, "hex").slice(0, 20)}`);
}

/** The mark of a lost batch is a key without a holder, which expires by itself (submit.ET2). */
export function lostMarkOf({ token }: TokenTry): ActorId {
  return uniqueKeyId(`b${sha256(batchOf(token) || token, "base64url")}`);
}

/**
 * The outcome of another try; undefined: this one is to be carried out. The key was `found` before, so if another try
 * makes the job from now on, this one is outrun. A first try can arrive after its repetition.
 */
export async function outcomeOfOtherTry(
  deps: SubmissionDeps,
  { gate, spec, hash, onBehalfOf, own }: DedupSubmission,
  { tried, found, state, admits }: {
    readonly tried: TokenTry;
    readonly found: SharedKeyState;
    readonly state: JobState | null;
    /** Carrying it out would create a job. */
    readonly admits: boolean;
  },
): Promise<SubmitOutcome | undefined> {
  const { system, clock, queues } = deps;
  const { firstTryMs, mayBeDeleted } = tried;
  const { holder, job, isMarked } = found;
  if (firstTryMs === undefined && !isMarked && (job === null || !mayMerge(gate))) return undefined;
  const view = { nowMs: clock.wallMs(), queues };
  const id = own?.id ?? idOfToken(hash, tried);
  const isLatest = found.read.instead === id;
  let earlier: EarlierJob = "none";
  if (own === undefined && (firstTryMs !== undefined || isLatest)) {
    const snapshot = job?.id === id ? job : await system.read(id);
    const made = snapshot && recordOf(snapshot, view);
    if (made && !isOwn(made.job, onBehalfOf)) return { kind: "taken", id, why: TAKEN_BY_OTHERS }; // (submit.U4)
    if (made) return { kind: "replayed", record: made };
    earlier = isLatest ? "gone" : await findEarlierJob(deps, id, firstTryMs!);
    if (earlier === "stored" || earlier === "gone") {
      // It is deleted already, and is shown as it was accepted.
      const place = { id, version: 1, shard: system.shardOf(id) };
      return { kind: "replayed", record: recordOfState(newJob(spec, view.nowMs), place, view) };
    }
  }
  const ahead = mayMerge(gate) ? placesAhead(state?.spec.fingerprint ?? "", tried.token) : NaN;
  if (job && state && ahead >= 0) {
    return { kind: "merged", record: recordOfState(state, job, view), how: MERGED[gate.mode] };
  }
  const unknown = { kind: "untraceable", id, hasKey: true } as const;
  if (firstTryMs === undefined) return isMarked ? unknown : undefined;
  await system.create(draftOfUniqueKey(lostMarkOf(tried), view.nowMs));
  const mayBeForgotten = view.nowMs - firstTryMs > KEPT_AFTER_START_MS;
  if (mayBeForgotten && (mayMerge(gate) || mayBeDeleted)) return unknown;
  if (earlier === "forgotten" && admits) return unknown;
  if (holder === null) return undefined;
  const hasNewHolder = !(ahead < 0) && mayBeNewHolder(found, firstTryMs);
  const hasOwnId = own !== undefined || !isNamedAfterKey(holder.jobId, hash);
  const isUnknown = mayMerge(gate)
    ? hasNewHolder || hasOwnId || job === null
    : hasNewHolder && mayBeDeleted && own === undefined && admits;
  return isUnknown ? unknown : undefined;
}

/** Tells whether an earlier try may have given its payload to a job that had the key before the present one. */
export function mayHaveMergedBefore(
  { gate, tried }: DedupSubmission,
  found: SharedKeyState,
): boolean {
  return tried?.firstTryMs !== undefined && mayMerge(gate) &&
    mayBeNewHolder(found, tried.firstTryMs);
}

/** Tells whether the key may have had another holder at `sinceMs` or later. */
function mayBeNewHolder(
  { holder, job, read, isFirstHolder }: SharedKeyState,
  sinceMs: number,
): boolean {
  if (holder === null || isFirstHolder) return false;
  // A retried job, and one that was to be followed, are older than the key's last change.
  const isOlder = holder.retriedVersion !== undefined || holder.jobId !== read.instead;
  return isOlder || (job?.createdAtMs ?? holder.keptToMs) >= sinceMs;
}

/** How much later in their batch the one token is than the other; NaN: they are not of one batch. */
function placesAhead(one: string, other: string): number {
  if (one === other) return 0;
  const batch = batchOf(other);
  if (batch === "" || !one.startsWith(batch)) return NaN;
  return Number(one.slice(batch.length)) - Number(other.slice(batch.length));
}

/** False: the token is that of a single submission. */
export function isOfBatch(token: string): boolean {
  return batchOf(token) !== "";
}

/** What the tokens of a batch have in common: all that stands before their places. */
function batchOf(token: string): string {
  return token.slice(0, token.lastIndexOf(".") + 1);
}
