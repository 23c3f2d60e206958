/**
 * Eventually: waits for a condition that a real process will reach by itself, as long as it takes.
 *
 * Real processes give no signal for most changes, so this polls every few ms. It is only for tests with real I/O: unit
 * tests have a virtual clock.
 * @module
 */

/** Default interval of polling, ms. */
const EVERY_MS = 40;
/**
 * The longer a wait, the less often it polls, to leave processor time for the process it waits for. A pause is this
 * part…
 */
const PAUSE_PART = 1 / 10;
/** …of the wait so far, but no longer than this, ms. */
const PAUSE_MS_MAX = 250;
/** Keeps all waits of a process together at about 200 polls a second. */
const PAUSE_MS_PER_WAIT = 5;
/**
 * The time-out of every wait, ms, for tests that hang. A test says what must become true, not how soon, because
 * machines may be busy; durations are measured in `bench/`.
 */
export const HANGS_AFTER_MS = 300_000;

/** Calls `probe` until it returns something else than undefined; rejects after {@link HANGS_AFTER_MS}. */
export async function eventually<Found>(
  probe: () => Promise<Found | undefined> | Found | undefined,
  { what, everyMs = EVERY_MS }: {
    readonly what: string | (() => string);
    readonly everyMs?: number;
  },
): Promise<Found> {
  const beganMs = performance.now();
  while (true) {
    const found = await probe();
    if (found !== undefined) return found;
    const waitedMs = performance.now() - beganMs;
    if (waitedMs > HANGS_AFTER_MS) {
      const text = typeof what === "string" ? what : what();
      throw new Error(`not within ${HANGS_AFTER_MS / 1_000} s: ${text}`);
    }
    await pauseInTurn(Math.max(everyMs, Math.min(PAUSE_PART * waitedMs, PAUSE_MS_MAX)));
  }
}

let pausing = 0;

/** Pauses between two polls. Hundreds of waits at once would starve the node, so they poll less often. */
export async function pauseInTurn(ms: number): Promise<void> {
  await pause(Math.max(ms, ++pausing * PAUSE_MS_PER_WAIT));
  pausing--;
}

/** Waits for `ms`, for tests of the passing of time itself. */
export function pause(ms: number): Promise<void> {
  return new Promise((resume) => setTimeout(resume, ms));
}
