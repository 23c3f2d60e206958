/**
 * The actor that keeps one timed pause. It never wakes, and is deleted soon after its end.
 * @module
 */
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import { passiveIndexing, type Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import { changed, keptUntilMs, TIMED_KINDS, type TimedChange, type TimedPause } from "./state.ts";

export const TIMED_PAUSE_KIND = "pause";
export const LABEL_TIMED_PAUSE = "settings=pause";

export interface TimedPauseMessage {
  readonly kind: "change";
  readonly change: TimedChange;
}

export const timedPauseBehaviour: Behaviour<TimedPause, TimedPauseMessage, true, never> = {
  kind: TIMED_PAUSE_KIND,
  decode: decodeTimedPause,
  encode: (pause) => ({
    head: JSON.stringify(pause),
    index: passiveIndexing(TIMED_PAUSE_KIND, {
      labels: [LABEL_TIMED_PAUSE],
      expireAtMs: keptUntilMs(pause),
    }),
  }),
  receive: (pause, { change }, { nowMs }) => ({
    state: changed(pause, { change, nowMs }),
    reply: true,
    effects: [],
  }),
  // A provider refuses all running jobs of a queue at once.
  sharesCommits: true,
};

/** Throws a `corrupt` fault. */
export function decodeTimedPause({ id, head }: Snapshot): TimedPause {
  return decoded(id, "a timed pause", () => {
    const pause: TimedPause = withFields(JSON.parse(head), {
      name: "string",
      place: "string",
      isCooldown: "boolean",
      hold: "string?",
      sinceMs: "number",
      untilMs: "number",
      count: "number",
      jobId: "string?",
    });
    if (!TIMED_KINDS.includes(pause.kind)) throw new TypeError("its kind is not valid");
    return pause;
  });
}
