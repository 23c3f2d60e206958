/**
 * PassedOver: holds a suspended job whose wait has a key, while a signal for it without one lies in its mailbox.
 *
 * Intuition: either the sender has left out the key, or the wait lacks `keylessSignals`, and the job may wait for ever.
 * A hold shows that, and its tries find the option after a deploy. The job stays suspended, so its waits end as always.
 * @module
 */
import { REPLAY_MISMATCH } from "../attempt/error.ts";
import { holdOf } from "../failure/hold.ts";
import type { JobState } from "../state.ts";
import { whyNotTaken } from "./signal_keys.ts";
import { awaitedOf, type JobWaits, nextTimeMs } from "./state.ts";

/** What changes in a job that is suspended with these waits; undefined: it isn't held (waits.SK3). */
export function holdForSignal(
  waits: JobWaits,
  moment: { readonly nowMs: number; readonly chance: number },
): Pick<JobState, "error" | "runAtMs" | "waits"> | undefined {
  const oldest = Map.groupBy(
    waits.mailbox.filter(({ key }) => key === undefined),
    ({ name }) => name,
  );
  for (const [name, [signal]] of oldest) {
    const change = `keyless:${name}`;
    const why = waits.accepted?.includes(change) ? undefined : whyNotTaken(signal!, waits);
    if (why === undefined) continue;
    const begunMs = awaitedOf(waits).find((wait) => wait.signal === name)!.sinceMs;
    const heldSinceMs = Math.max(signal!.atMs, begunMs);
    const hold = holdOf({ waits: { ...waits, heldSinceMs } }, moment);
    const message = `${why}. If it is meant for a later wait, accept the change. If it is meant ` +
      `for none, or was sent again, drop it with: orrery drop-signals ID ${name}`;
    return {
      error: { name: REPLAY_MISMATCH, message, details: { change } },
      runAtMs: Math.min(hold.runAtMs, nextTimeMs(waits)),
      waits: hold.waits!,
    };
  }
}
