/**
 * Pace: a large history or backlog is dear to read, so pages that are left open read it less often.
 * @module
 */

/**
 * When to read again at the earliest: after fifty times as long as it took, a minute at most.
 * @param {number} beganMs
 */
export function pausedUntil(beganMs) {
  return beganMs + Math.min(60_000, (Date.now() - beganMs) * 50);
}

/**
 * `read`, but it does nothing during that pause.
 * @param {() => Promise<unknown>} read
 */
export function paced(read) {
  let nextMs = 0;
  return async () => {
    const beganMs = Date.now();
    if (beganMs < nextMs) return;
    await read();
    nextMs = pausedUntil(beganMs);
  };
}
