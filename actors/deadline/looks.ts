/**
 * Looks: a far deadline looks for its job now and then, and ends when that is gone.
 *
 * Intuition: a store deletes expired jobs without telling anybody, and until then a job can be retried and needs its
 * deadline. So the deadline reads when its job will be deleted, and looks again after that. While the job is unfinished,
 * the pauses double, and the job's end asks for an earlier look (../job/leftovers.ts).
 *
 * Invariants:
 *   deadline.DL4. A look ends a deadline only if it misses a job that an earlier look has seen, or misses it twice. A job
 *       with another creation time is another job.
 *   deadline.DL5. The next look is also stored as a moment. Nodes of 0.10.0 tell it to the job, which does no harm, and
 *       would otherwise wake the deadline again and again.
 * Not here: the reading (looks_driver.ts).
 * @module
 */
import type { Behaviour, Step, Stored } from "../../runtime/actor/behaviour.ts";
import { type ActorId, fnv1a } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import {
  type Outbox,
  outboxBehaviour,
  type OutboxEffect,
  type OutboxEntry,
  type OutboxMessage,
} from "../outbox/outbox.ts";
import { WHEN_PASSED } from "../outbox/timing.ts";
import { jobOfDeadline } from "./ids.ts";

/** How deadlines are stored. */
export const DEADLINES: Outbox = { kind: "deadline", title: "a deadline", timing: WHEN_PASSED };

/** Most jobs have ended by the first look, and most deadlines too, ms. */
export const FIRST_LOOK_AFTER_MS = 600_000;
/** By then an expired job has been swept, and a new one has been inserted, ms. */
export const LOOK_AGAIN_MS = 60_000;

/** The tally of waiting deadlines. Those that versions up to 0.10.0 have written don't look, and have the outbox's. */
const LOOKING = "looking";

/** Whether the job had a large payload. */
export type DeadlineContent = "large" | null;

interface Look {
  readonly atMs: number;
  /** The creation time of the job that it has seen; "missed": there was none; null: this is its first look. */
  readonly seen: number | "missed" | null;
}

export interface Deadline extends OutboxEntry<DeadlineContent> {
  /** The next one; absent: none is planned. */
  readonly look?: Look;
}

/** What a look has found. */
export interface SeenJob {
  readonly createdAtMs: number;
  readonly expireAtMs: number | null;
}

/** The answer to `look`. */
interface Looked {
  readonly atMs: number;
  readonly job: SeenJob | null;
}

/** Nodes of 0.10.0 take the further ones for plain wake-ups. */
export type DeadlineMessage =
  | OutboxMessage
  /** It is to look after this time at the latest. */
  | { readonly kind: "wake"; readonly afterMs: number }
  | { readonly kind: "wake"; readonly looked: Looked };

export type DeadlineEffect =
  | OutboxEffect<DeadlineContent>
  | { readonly kind: "look"; readonly atMs: number };

export type DeadlineBehaviour = Behaviour<Deadline, DeadlineMessage, never, DeadlineEffect>;
type DeadlineStep = Step<Deadline, never, DeadlineEffect>;

const entries = outboxBehaviour<DeadlineContent>(DEADLINES);

export const deadlineBehaviour: DeadlineBehaviour = {
  kind: DEADLINES.kind,
  decode,
  encode: encodeDeadline,
  receive: (deadline, message, context) => {
    const { id, nowMs } = context;
    if ("looked" in message) return looked(deadline, message.looked, nowMs);
    if ("afterMs" in message) return lookSoon(deadline, message.afterMs, { id, nowMs });
    const step = entries.receive(deadline, message, context);
    const atMs = nextLookMs(deadline);
    const looks = message.kind === "wake" && step.effects.length === 0 && atMs < nowMs;
    return looks ? { state: deadline, effects: [{ kind: "look", atMs }] } : step;
  },
  isDoneIfMissing: () => true,
  wakes: { wake: () => ({ kind: "wake" }), overdue: null },
  reindexes: [{
    isOld: (tally) => tally === "waiting",
    message: { kind: "wake", afterMs: LOOK_AGAIN_MS },
  }],
};

/** By this label, the deadlines of a job are found that look for it. Those of other jobs can have the same. */
export function labelOfDeadlines(job: ActorId): string {
  return `of=${(fnv1a(job) >>> 0).toString(36)}`;
}

/** A new deadline, which looks for its job unless it ends soon anyway. */
export function newDeadline(
  job: ActorId,
  entry: Pick<Deadline, "content" | "createdAtMs" | "momentsMs">,
): Deadline {
  const look = { atMs: entry.createdAtMs + FIRST_LOOK_AFTER_MS, seen: null };
  const isFar = look.atMs < entry.momentsMs.at(-1)!;
  return { ...entry, overAtMs: null, ...(isFar && { look, labels: [labelOfDeadlines(job)] }) };
}

/** Infinity: the deadline is over before that. */
function nextLookMs({ look, momentsMs }: Deadline): number {
  return look !== undefined && look.atMs < (momentsMs.at(-1) ?? 0) ? look.atMs : Infinity;
}

/** A look that is due may have read the job before the change that asks for this one, so its answer no longer counts. */
function lookSoon(
  deadline: Deadline,
  afterMs: number,
  { id, nowMs }: { readonly id: ActorId; readonly nowMs: number },
): DeadlineStep {
  const { atMs: plannedMs = 0, seen = null } = deadline.look ?? {};
  const atMs = nowMs + afterMs;
  if (deadline.overAtMs !== null || nowMs < plannedMs && plannedMs <= atMs) {
    return { state: deadline, effects: [] };
  }
  const labels = [labelOfDeadlines(jobOfDeadline(id))];
  return { state: { ...deadline, look: { atMs, seen }, labels }, effects: [] };
}

/** (deadline.DL4) */
function looked(
  deadline: Deadline,
  { atMs, job }: Looked,
  nowMs: number,
): DeadlineStep {
  if (atMs !== nextLookMs(deadline)) return { state: deadline, effects: [] };
  const { seen } = deadline.look!;
  if (typeof seen === "number" ? seen !== job?.createdAtMs : seen === "missed" && job === null) {
    return { state: { ...deadline, momentsMs: [], overAtMs: nowMs }, effects: [] };
  }
  const look: Look = job === null
    ? { atMs: nowMs + LOOK_AGAIN_MS, seen: "missed" }
    : { atMs: nowMs + pauseMs(deadline, job, nowMs), seen: job.createdAtMs };
  return { state: { ...deadline, look }, effects: [] };
}

function pauseMs(deadline: Deadline, { createdAtMs, expireAtMs }: SeenJob, nowMs: number): number {
  const ageMs = nowMs - createdAtMs;
  const doubledMs = Math.max(ageMs, FIRST_LOOK_AFTER_MS);
  if (expireAtMs === null) return doubledMs;
  // If the sweeps are behind, these pauses double too.
  const sweptInMs = Math.abs(expireAtMs - nowMs) + LOOK_AGAIN_MS;
  // A young job doesn't tell of an earlier deletion, nor may one that has taken the id of the deadline's own.
  const isSilent = ageMs < FIRST_LOOK_AFTER_MS || createdAtMs > deadline.createdAtMs;
  return isSilent ? Math.min(sweptInMs, doubledMs) : sweptInMs;
}

/** (deadline.DL5) */
export function encodeDeadline(deadline: Deadline): Stored {
  const { look, overAtMs } = deadline;
  const momentsMs = [...deadline.momentsMs, nextLookMs(deadline)].filter(Number.isFinite)
    .sort((one, other) => one - other);
  const { head, index } = entries.encode({ ...deadline, momentsMs });
  if (overAtMs !== null) return { head, index };
  // Many looks at once, as after an upgrade, must not make moments late.
  const rank = deadline.momentsMs[0]! < nextLookMs(deadline) + FIRST_LOOK_AFTER_MS ? 1 : 0;
  return {
    head: look === undefined ? head : JSON.stringify([momentsMs, null, look.atMs, look.seen]),
    index: { ...index, rank, tally: LOOKING },
  };
}

function decode(snapshot: Snapshot): Deadline {
  const entry = entries.decode(snapshot);
  const [, , atMs, seen] = JSON.parse(snapshot.head);
  if (typeof atMs !== "number") return entry;
  const deadline = { ...entry, look: { atMs, seen } };
  const at = entry.momentsMs.indexOf(nextLookMs(deadline));
  return at < 0 ? deadline : { ...deadline, momentsMs: entry.momentsMs.toSpliced(at, 1) };
}
