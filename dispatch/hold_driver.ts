/**
 * Hold: slots that are reserved for due jobs, of which the first may have to wait for a permit (dispatch.Q5).
 * @module
 */
import { isCommandLane } from "../actors/job/stored/indexing.ts";
import { baseLane } from "../runtime/snapshot.ts";
import type { NoRoom, WakeDecision } from "../runtime/wakeups/wake_admission.ts";
import type { Slots } from "./slots.ts";

/** Each of its slots ends in `Slots.began` or in `release` (dispatch.Q2). */
export interface Hold {
  readonly count: number;
  /** Present: the one job waits for a claim, and may be woken only if this says so. */
  readonly decision?: Promise<WakeDecision>;
  release(): void;
}

/** Reserves up to `wanted` slots for jobs of a lane. */
export function holdSlots(
  slots: Slots,
  { lane, wanted }: { readonly lane: string; readonly wanted: number },
): Hold | NoRoom {
  const count = slots.reserve(lane, wanted);
  if (typeof count === "number") return { count, release: () => slots.settled(lane) };
  if (count !== "claiming") return count;
  let isReserved = false;
  const decision = new Promise<WakeDecision>((decide) =>
    slots.claim(lane, (hasPermit) => {
      isReserved = hasPermit;
      decide(hasPermit ? "wake" : "again");
    })
  );
  return {
    count: 1,
    decision,
    release: () => isReserved ? slots.settled(lane) : slots.denied(lane),
  };
}

/** Tells whether the jobs of this due lane start although their namespace's slots are taken: Celery's commands do. */
export function passesGroups(slots: Slots, dueIn: string): boolean {
  return isCommandLane(dueIn) && slots.isLimitedOnlyByGroups(baseLane(dueIn));
}

/** Reserves `wanted` slots whatever the limits say. */
export function forceSlots(
  slots: Slots,
  { lane, wanted }: { readonly lane: string; readonly wanted: number },
): Hold {
  slots.force(lane, wanted);
  return { count: wanted, release: () => slots.settled(lane) };
}
