/**
 * The feature of timed pauses. `node/queues.ts` adds it to a node.
 * @module
 */
import type { Feature } from "../feature.ts";
import { decodeTimedPause, TIMED_PAUSE_KIND } from "./behaviour.ts";

export const timedPauseFeature = {
  kinds: { [TIMED_PAUSE_KIND]: { read: decodeTimedPause, disposable: true } },
} satisfies Feature;
