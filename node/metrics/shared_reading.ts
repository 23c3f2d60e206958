/**
 * A reading of the store or the cluster that all metrics of a scrape share, and all scrapes within a second.
 * @module
 */
import { deadline } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { READING_EVERY_MS, READING_WAIT_MS } from "./limits.ts";

/** Calls `read` at most every `READING_EVERY_MS`, and rejects if it takes longer than `READING_WAIT_MS`. */
export function sharedReading<Reading>(
  read: () => Promise<Reading>,
  clock: Clock,
): () => Promise<Reading> {
  let reading: Promise<Reading> | undefined;
  let readAtMs = -Infinity;
  return () => {
    const nowMs = clock.monotonicMs();
    if (reading === undefined || nowMs - readAtMs >= READING_EVERY_MS) {
      readAtMs = nowMs;
      reading = deadline(read(), READING_WAIT_MS, { clock });
      // Callers get the failure; without one it must not be an unhandled rejection.
      reading.catch(() => {});
    }
    return reading;
  };
}
