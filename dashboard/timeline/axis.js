/**
 * Axis: where the moments of a timeline lie, from 0 to 1.
 *
 * A workflow has steps of milliseconds between sleeps of days. So the axis can be compressed: the distance between two
 * neighbouring moments then grows with the logarithm of the time between them.
 * @module
 */

/** A compressed axis shows times up to about this long to scale, ms. */
const UNIT_MS = 5;
/** Marks are at least so far apart, which leaves room for their labels. */
const MARKS_APART = 0.27;

/**
 * The place of each of `moments` (ms), in their order in time.
 * @param {readonly number[]} moments
 * @param {{compressed: boolean}} options
 * @returns {Map<number, number>}
 */
export function placesOf(moments, { compressed }) {
  const sorted = [...new Set(moments)].sort((one, other) => one - other);
  let length = 0;
  const distances = sorted.map((ms, at) => {
    const gapMs = ms - (sorted[at - 1] ?? ms);
    return length += compressed ? Math.log1p(gapMs / UNIT_MS) : gapMs;
  });
  return new Map(sorted.map((ms, at) => [ms, distances[at] / (length || 1)]));
}

/**
 * The moments to label: the first, the last, and those between that have room.
 * @param {ReadonlyMap<number, number>} places
 */
export function marksOf(places) {
  let last = -Infinity;
  return [...places].filter(([, place]) => {
    const hasRoom = place - last >= MARKS_APART && (place === 1 || place <= 1 - MARKS_APART);
    if (hasRoom) last = place;
    return hasRoom;
  });
}
