/**
 * UniqueKey: an actor that remembers which job holds a unique key.
 *
 *     free ──admit──▶ held ──admit in the holder's place──▶ held ──its job is over, looked at──▶ forgotten
 *
 * Intuition: a submission reads the holder and its job, decides by the dedup rule, and asks this actor to replace that
 * holder by its job. If another submission was faster, the holder has changed, and the submission reads again. A job
 * that has to follow the present one (`KeyHolder.after`) is created at once and waits. This actor observes the end of
 * the present one, and then releases the other. Both messages are repeated until they are confirmed.
 *
 * Invariants: unique.Q4. A job is admitted only in place of the holder that its submission has read. unique.Q5. The job
 * and its holding are one commit (design/atomic-inserts.md): after any crash both exist or neither. unique.Q6. A job that follows
 * another is released when that one has ended and wound down, whichever nodes die.
 * unique.Q7. A finished job gets the key back before it is retried, for one of its versions, and that retry applies to no
 * other version. So the key is only given away once the job has a later one, even if the retry is slow or lost.
 * unique.Q8. A job with an id of its own lies in another shard, so unique.Q5 can't hold for it. The key is reserved, the job is
 * stored as waiting for it, and it is released only if the reservation is still there. So it never runs without the key.
 * Not here: the decision (dedup_rule.ts), and a job that is stored after its reservation has gone (late_job_driver.ts).
 * @module
 */
import type { Behaviour, Step } from "../../runtime/actor/behaviour.ts";
import { unreachable } from "../../runtime/fault.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Draft, Indexing, Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import { draftsOfJob } from "../deadline/job_drafts.ts";
import type { JobSpec } from "../job/spec.ts";
import type { FirstSignals } from "../job/waits/key_signal_state.ts";
import { type KeyHolder, RELEASED_UNTIL_MS, retriedUndoOf } from "./dedup_rule.ts";

/** `Snapshot.kind` of a unique key. */
export const UNIQUE_KEY_KIND = "unique";
/** The end of every unique key's id; jobs' own ids must not end so. */
export const UNIQUE_KEY_ID_SUFFIX = "@unique";
/** How often a key that could be free is checked, ms. */
export const HOLDER_CHECK_EVERY_MS = 600_000;
/** A key outlasts the start of its job by so long, for the repetition of a submission (submit.ET1), ms. */
export const KEPT_AFTER_START_MS = 300_000;
/** How often the end that a job waits for is requested again, ms: its notification may be lost with a node. */
export const PREDECESSOR_CHECK_EVERY_MS = 5_000;

/** A unique key's state. */
export interface UniqueKeyState {
  readonly holder: KeyHolder | null;
  /** When it checks whether its job has ended, ms; null: there is none to check. */
  readonly lookAtMs: number | null;
  /** When it can be deleted, ms; null: it is needed. */
  readonly forgottenAtMs: number | null;
  /** As in `CreatesJobs` (actors/order/turns.ts). */
  readonly lastJoin?: string;
}

/** The holder that the sender of a message has read. */
export interface ReadHolder {
  /** Its job; null: there was none. */
  readonly instead: string | null;
  /** Its `retriedVersion`; null: none. Absent: it isn't compared. */
  readonly insteadRetried?: number | null;
  /** Its {@link claimOf}. Absent: it isn't compared. */
  readonly insteadClaim?: string | null;
  /** Its {@link undoMarkOf}. Absent: it isn't compared. */
  readonly insteadUndo?: string | null;
  /** The key had no record, and its owner needn't look for one. */
  readonly isNew?: true;
}

/** A unique key's messages. */
export type UniqueKeyMessage =
  /** Makes the job the holder, if the one that was read is the present one. */
  | ReadHolder & {
    readonly kind: "admit";
    readonly holder: KeyHolder;
    readonly spec: JobSpec;
    /** No earlier try can have created the job. */
    readonly hasNewId?: boolean;
    /** Of the place that a relay has reserved for the job in its ordered key. */
    readonly ticket?: string;
    readonly signals?: FirstSignals;
    /** Of the items or signals that the job begins with (job/collect/). */
    readonly receipts?: readonly Omit<Draft, "shard">[];
  }
  /** The same without creating a job: it exists and is about to be retried, or the key is reserved for it. */
  | ReadHolder & { readonly kind: "readmit"; readonly holder: KeyHolder }
  /** The job for which the key was reserved exists now. */
  | { readonly kind: "stored"; readonly claim: string }
  /** With `later`: that job may go earlier than expected, so it is looked for after this time at the latest, and not now. */
  | { readonly kind: "wake"; readonly later?: { readonly jobId: string; readonly afterMs: number } }
  /** The answer to `look`; `startedAtMs`: the job's first start, and `expireAtMs`: its deletion, if they are known. */
  | {
    readonly kind: "looked";
    readonly jobId: string;
    readonly over: boolean;
    readonly isDeleted?: boolean;
    readonly startedAtMs?: number;
    readonly expireAtMs?: number;
  }
  /** A job with the key has ended. */
  | { readonly kind: "job-over"; readonly jobId: string }
  /** The answer to `free`. */
  | { readonly kind: "freed"; readonly jobId: string };

/** A unique key's replies. */
export type UniqueKeyReply =
  /** The job is accepted, at this time (ms). */
  | { readonly kind: "admitted"; readonly atMs: number }
  /** Another submission was faster: nothing happened. */
  | { readonly kind: "outrun" }
  | { readonly kind: "done" };

/** A unique key's effects. */
export type UniqueKeyEffect =
  /** Read whether the job and the retried undo have ended, and reply with `looked`. */
  | { readonly kind: "look"; readonly jobId: string; readonly undo?: string }
  /** Make the job report its end with `job-over`. */
  | { readonly kind: "watch"; readonly jobId: string }
  /** Notify the job that its key is free, and then reply with `freed`. */
  | { readonly kind: "free"; readonly jobId: string };

type UniqueKeyStep = Step<UniqueKeyState, UniqueKeyReply, UniqueKeyEffect>;

const FREE: UniqueKeyState = { holder: null, lookAtMs: null, forgottenAtMs: null };
const DONE = { kind: "done" } as const;

/** The behaviour of unique keys. */
export const uniqueKeyBehaviour: Behaviour<
  UniqueKeyState,
  UniqueKeyMessage,
  UniqueKeyReply,
  UniqueKeyEffect
> = {
  kind: UNIQUE_KEY_KIND,
  decode: decodeUniqueKey,
  encode: (state) => ({ head: JSON.stringify(state), index: indexingOf(state) }),
  receive: (state, message, { nowMs }) => receive(state, message, nowMs),
  wakes: { wake: () => ({ kind: "wake" }), overdue: null },
  insertsNewId: (message) => message.kind === "admit" && message.hasNewId === true,
  blank: {
    draft: draftOfUniqueKey,
    createdBy: (message) => {
      if (!("instead" in message) || message.instead !== null) return "never";
      return message.isNew ? "unread" : "if-missing";
    },
  },
};

/** The unique key of a hash, and of all jobs `<hash>@…`; throws `InvariantError` when the hash is invalid. */
export function uniqueKeyId(hash: string): ActorId {
  return actorId(`${hash}${UNIQUE_KEY_ID_SUFFIX}`);
}

/** What a message says of the holder that its sender has read. */
export function readHolderOf(holder: KeyHolder | null): ReadHolder {
  return {
    instead: holder?.jobId ?? null,
    insteadRetried: holder?.retriedVersion ?? null,
    insteadClaim: claimOf(holder),
    insteadUndo: undoMarkOf(holder),
  };
}

/** Changes with each retry of an undo (unique.Q13). */
function undoMarkOf(holder: KeyHolder | null): string | null {
  return holder?.undo ? `${holder.undo.jobId} ${holder.undo.version}` : null;
}

/** Changes when the job of a reservation is stored, or begins to take signals, so that nobody who has missed that takes its place. */
function claimOf(holder: KeyHolder | null): string | null {
  if (holder?.takesSignals) return "signals";
  if (holder?.claim === undefined) return null;
  return holder.stage === "reserved" ? `${holder.claim} reserved` : holder.claim;
}

/** The draft of a new key without a holder. It expires unless a job is admitted soon. */
export function draftOfUniqueKey(id: ActorId, nowMs: number): Omit<Draft, "shard"> {
  const state: UniqueKeyState = { ...FREE, forgottenAtMs: nowMs + HOLDER_CHECK_EVERY_MS };
  return {
    id,
    kind: UNIQUE_KEY_KIND,
    createdAtMs: nowMs,
    body: "null",
    head: JSON.stringify(state),
    index: indexingOf(state),
  };
}

/** Reads a unique key's snapshot; throws a `corrupt` fault. */
export function decodeUniqueKey({ id, head }: Snapshot): UniqueKeyState {
  return decoded(id, "a unique key", () => {
    const state = JSON.parse(head) as UniqueKeyState;
    withFields(state, { lookAtMs: "number?", forgottenAtMs: "number?" });
    if (state.holder !== null) withFields(state.holder, { jobId: "string", dueAtMs: "number" });
    return state;
  });
}

function receive(
  state: UniqueKeyState,
  message: UniqueKeyMessage,
  nowMs: number,
): UniqueKeyStep {
  switch (message.kind) {
    case "admit":
    case "readmit":
      return admit(state, message, nowMs);
    case "stored":
      return stored(state, message.claim, nowMs);
    case "wake":
      return message.later ? lookEarlier(state, message.later, nowMs) : wake(state, nowMs);
    case "looked":
      return looked(state, message, nowMs);
    case "job-over":
      return jobOver(state, message.jobId);
    case "freed":
      return freed(state, message.jobId, nowMs);
    default:
      return unreachable(message);
  }
}

/** (unique.Q4, unique.Q5) */
function admit(
  state: UniqueKeyState,
  message: Extract<UniqueKeyMessage, ReadHolder>,
  nowMs: number,
): UniqueKeyStep {
  const { jobId = null, retriedVersion = null } = state.holder ?? {};
  const claim = claimOf(state.holder);
  const { instead, insteadRetried = retriedVersion, insteadClaim = claim, holder } = message;
  const hasMissedUndo = message.insteadUndo !== undefined &&
    message.insteadUndo !== undoMarkOf(state.holder);
  if (
    jobId !== instead || retriedVersion !== insteadRetried || claim !== insteadClaim ||
    hasMissedUndo
  ) {
    return { state, reply: { kind: "outrun" }, effects: [] };
  }
  const { after } = holder;
  const step: UniqueKeyStep = {
    state: { holder, lookAtMs: nextLookMs(holder, nowMs), forgottenAtMs: null },
    reply: { kind: "admitted", atMs: nowMs },
    effects: releaseOf(holder),
  };
  if (message.kind === "readmit") return step;
  const waiting = after === undefined ? null : "key";
  const { spec, signals } = message;
  const inserts = draftsOfJob(spec, { id: actorId(holder.jobId), nowMs, waiting, signals });
  return { ...step, carries: { inserts: [...inserts, ...message.receipts ?? []] } };
}

/** (unique.Q8) */
function stored(state: UniqueKeyState, claim: string | undefined, nowMs: number): UniqueKeyStep {
  if (state.holder === null || state.holder.claim !== claim) {
    return { state, reply: { kind: "outrun" }, effects: [] };
  }
  const reply = { kind: "admitted", atMs: nowMs } as const;
  if (state.holder.stage !== "reserved") return { state, reply, effects: [] };
  const holder: KeyHolder = { ...state.holder, stage: "stored" };
  return { state: { ...state, holder }, reply, effects: releaseOf(holder) };
}

/** The next step towards the release of a job that waits for the key. */
function releaseOf({ jobId, after, stage }: KeyHolder): UniqueKeyEffect[] {
  if (stage === "reserved") return [];
  if (after !== undefined) return [{ kind: "watch", jobId: after }];
  return stage === "stored" ? [{ kind: "free", jobId }] : [];
}

function nextLookMs({ dueAtMs, keptToMs, after, stage }: KeyHolder, nowMs: number): number {
  if ((after ?? stage) !== undefined) return nowMs + PREDECESSOR_CHECK_EVERY_MS;
  return Math.max(nowMs, dueAtMs, keptToMs) + HOLDER_CHECK_EVERY_MS;
}

/** The next check is scheduled before this one is answered, so that a lost answer only costs one check. */
function wake(state: UniqueKeyState, nowMs: number): UniqueKeyStep {
  const { holder } = state;
  if (holder === null || state.lookAtMs === null) return { state, reply: DONE, effects: [] };
  const { after, stage, jobId } = holder;
  const undo = retriedUndoOf(holder);
  const [effect = { kind: "look", jobId, ...undo && { undo } } as const] = releaseOf(holder);
  const everyMs = (after ?? stage) === undefined
    ? HOLDER_CHECK_EVERY_MS
    : PREDECESSOR_CHECK_EVERY_MS;
  return {
    state: { ...state, lookAtMs: nowMs + everyMs },
    reply: DONE,
    effects: [effect],
  };
}

/** The period of a throttle may have begun just now, and has to pass first. */
function lookEarlier(
  state: UniqueKeyState,
  { jobId, afterMs }: { readonly jobId: string; readonly afterMs: number },
  nowMs: number,
): UniqueKeyStep {
  const { holder, lookAtMs } = state;
  const isInPeriod = holder?.everyMs !== undefined && holder.untilMs !== RELEASED_UNTIL_MS;
  const atMs = (isInPeriod ? Math.max(holder.keptToMs, nowMs + holder.everyMs!) : nowMs) + afterMs;
  const isEarlier = holder?.jobId === jobId && lookAtMs !== null && atMs < lookAtMs;
  return { state: isEarlier ? { ...state, lookAtMs: atMs } : state, reply: DONE, effects: [] };
}

/** The end that the holder waits for has come; the holder is notified until it has confirmed (unique.Q6). */
function jobOver(state: UniqueKeyState, jobId: string): UniqueKeyStep {
  const { holder } = state;
  const isAwaited = holder?.after === jobId && holder.stage !== "reserved";
  return {
    state,
    reply: DONE,
    effects: isAwaited ? [{ kind: "free", jobId: holder.jobId }] : [],
  };
}

function freed(state: UniqueKeyState, jobId: string, nowMs: number): UniqueKeyStep {
  if (state.holder?.jobId !== jobId || releaseOf(state.holder).length === 0) {
    return { state, reply: DONE, effects: [] };
  }
  const { after: _, stage: _stage, ...holder } = state.holder;
  const free = { ...state, holder, lookAtMs: nextLookMs(holder, nowMs) };
  return { state: free, reply: DONE, effects: [] };
}

/** An unneeded key expires; until then another job may still be admitted. */
function looked(
  state: UniqueKeyState,
  { jobId, over, isDeleted, startedAtMs = -Infinity, expireAtMs = 0 }: Extract<
    UniqueKeyMessage,
    { readonly kind: "looked" }
  >,
  nowMs: number,
): UniqueKeyStep {
  const { holder } = state;
  if (holder?.stage === "reserved" && holder.jobId === jobId) {
    return over ? unreserved(holder, nowMs) : stored(state, holder.claim, nowMs);
  }
  // The job may have been read before its retry, or have taken the id of a purged one.
  const isEarly = holder !== null && !isDeleted && (nowMs < holder.keptToMs ||
    holder.retriedVersion !== undefined && nowMs < holder.dueAtMs + HOLDER_CHECK_EVERY_MS);
  const isUndoEarly = holder?.undo && nowMs < holder.undo.atMs + HOLDER_CHECK_EVERY_MS;
  const isFree = over && !isEarly && !isUndoEarly && holder?.jobId === jobId &&
    nowMs >= startedAtMs + Math.max(holder.everyMs ?? 0, KEPT_AFTER_START_MS);
  // A deleted job may have started a moment ago.
  const forgottenAtMs = nowMs + (isDeleted ? KEPT_AFTER_START_MS : 0);
  if (isFree) return { state: { holder, lookAtMs: null, forgottenAtMs }, reply: DONE, effects: [] };
  // An ended job may be kept for the whole of a long window.
  const lookAtMs = Math.min(holder?.keptToMs ?? 0, expireAtMs) + HOLDER_CHECK_EVERY_MS;
  const waits = over && holder?.jobId === jobId && releaseOf(holder).length === 0 &&
    lookAtMs > (state.lookAtMs ?? Infinity) + HOLDER_CHECK_EVERY_MS;
  return { state: waits ? { ...state, lookAtMs } : state, reply: DONE, effects: [] };
}

/** The job has not come. If it was to follow another, that one holds the key again. */
function unreserved(
  { jobId, after = jobId, dueAtMs }: KeyHolder,
  nowMs: number,
): UniqueKeyStep {
  const holder = { jobId: after, dueAtMs, untilMs: null, keptToMs: nowMs };
  const state = { holder, lookAtMs: nextLookMs(holder, nowMs), forgottenAtMs: null };
  return { state, reply: DONE, effects: [] };
}

function indexingOf({ lookAtMs, forgottenAtMs }: UniqueKeyState): Indexing {
  return {
    wakeAtMs: lookAtMs,
    lane: `${UNIQUE_KEY_KIND}/due`,
    rank: 0,
    expireAtMs: forgottenAtMs,
    labels: [],
    tally: UNIQUE_KEY_KIND,
  };
}
