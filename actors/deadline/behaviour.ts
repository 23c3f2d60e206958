/**
 * Deadline: the outbox entry of a job with a service level or an expiry: it tells the job that a moment has passed by
 * which that was to be somewhere. The job notes what it has missed (actors/job/deadlines/sla.ts), or ends. A delayed job
 * that keeps its place learns in the same way that it is due (actors/job/kept_place.ts), and so does one that
 * takes its place in an ordered key only then (order.T7).
 *
 * Intuition: the job itself wakes when it may run, and waits for a slot then: it cannot be woken to find
 * that none came. Its deadline can: it is woken without any. It decides nothing; that the job has ended
 * long ago, or has begun in time, is for the job to know.
 *
 * Invariants:
 *   deadline.DL1. Every moment is told to the job at least once after it passed, whichever nodes fail meanwhile
 *       (outbox.OB2).
 *   deadline.DL2. It is inserted before its job; one whose job never came, or is gone, ends by itself (outbox.OB4),
 *       and a far one long before its moment (looks.ts).
 *   deadline.DL3. Its id depends on its moments and its creation: a job's id may be used again while the deadline of the
 *       earlier job is still there.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { JOB_KIND } from "../job/codec.ts";
import { firstChanceMs } from "../job/deadlines/cancel_time.ts";
import { expiresAtMs } from "../job/deadlines/expiry.ts";
import { deadlinesOf, hasSla } from "../job/deadlines/sla.ts";
import type { JobMessage } from "../job/messages.ts";
import type { JobSpec } from "../job/spec.ts";
import { largeInputChars } from "../job/value_limit.ts";
import type { OutboxRoute } from "../outbox/outbox.ts";
import { deadlineId, jobOfDeadline } from "./ids.ts";
import { type DeadlineContent, DEADLINES, encodeDeadline, newDeadline } from "./looks.ts";

/** A deadline tells its job the latest moment that has passed. */
export const DEADLINE_ROUTE: OutboxRoute<DeadlineContent, number> = {
  outbox: DEADLINES,
  recipient: JOB_KIND,
  items: (size, { id, atMs }) => [{ to: jobOfDeadline(id), item: atMs, isLarge: size === "large" }],
  messageOf: (momentsMs): JobMessage => ({ kind: "deadline", atMs: Math.max(...momentsMs) }),
};

/**
 * What is inserted before a job with service levels, an expiry or a time to be told (deadline.DL2), or with the change that
 * gives it another spec; undefined for one without: it costs nothing more.
 */
export function draftOfDeadline(
  spec: Pick<
    JobSpec,
    "sla" | "runAtMs" | "keepsPlace" | "keyOrigin" | "collect" | "expiry" | "payload" | "parents"
  >,
  { id, nowMs }: { readonly id: ActorId; readonly nowMs: number },
): Omit<Draft, "shard"> | undefined {
  const isToldItsTime = spec.keepsPlace || spec.keyOrigin === "submitter" && !spec.collect;
  if (!hasSla(spec) && spec.expiry === undefined && !isToldItsTime) return undefined;
  const { startByMs, finishByMs, succeedByMs } = deadlinesOf(spec);
  const dueMs = isToldItsTime && spec.runAtMs > nowMs ? spec.runAtMs : null;
  const { cancelAfterMs } = spec.sla;
  const cancelMs = cancelAfterMs === undefined ? null : firstChanceMs(spec, nowMs) + cancelAfterMs;
  const moments = [startByMs, finishByMs, succeedByMs, expiresAtMs(spec), dueMs, cancelMs]
    .filter((ms) => ms !== null);
  if (moments.length === 0) return undefined;
  return draftOfMoments(spec, moments, { id, nowMs, origin: `${nowMs}` });
}

/** A further deadline, for one moment that the job's spec doesn't tell, or that has to be told again. */
export function draftOfMoment(
  spec: JobSpec,
  atMs: number,
  { id, nowMs, nextVersion }: Pick<ReducerContext, "id" | "nowMs" | "nextVersion">,
): Omit<Draft, "shard"> {
  return draftOfMoments(spec, [atMs], { id, nowMs, origin: `${nowMs} ${nextVersion}` });
}

function draftOfMoments(
  spec: Pick<JobSpec, "payload" | "parents">,
  moments: readonly number[],
  { id, nowMs, origin }: { readonly id: ActorId; readonly nowMs: number; readonly origin: string },
): Omit<Draft, "shard"> {
  const content = largeInputChars(spec) > 0 ? "large" : null;
  const momentsMs = [...new Set(moments)].sort((one, other) => one - other);
  return {
    id: deadlineId(id, `${origin} ${moments}`), // (deadline.DL3)
    kind: DEADLINES.kind,
    createdAtMs: nowMs,
    body: JSON.stringify(content),
    ...encodeDeadline(newDeadline(id, { content, createdAtMs: nowMs, momentsMs })),
  };
}
