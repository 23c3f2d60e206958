/**
 * Fields: priorities, attempts and times of other schedulers, in the forms that Orrery takes.
 * @module
 */
import { type SourceOptions, Unsupported } from "./entry.ts";

const PRIORITY_MAX = 9;
const ATTEMPTS_MAX = 100;

/** The longest timeout, and the longest delay of a retry where the source has no limit. */
export const WEEK_MS = 7 * 86_400_000;

/** The priority of `level` among a queue's `levels`, the least urgent first. More than ten share priorities. */
export function priorityOf(level: number, levels: ReadonlyMap<number, number>): number {
  const rank = levels.get(level) ?? 0;
  return Math.floor(rank * Math.min(1, (PRIORITY_MAX + 1) / Math.max(levels.size, 1)));
}

/** Each of `levels` with its place among them, the lowest first. */
export function ranked(levels: Iterable<number>): ReadonlyMap<number, number> {
  const sorted = [...new Set(levels)].sort((one, other) => one - other);
  return new Map(sorted.map((level, rank) => [level, rank]));
}

/** The attempts that are `left`, as far as a job can have them. */
export function attemptsOf(left: number, notes: string[]): number {
  if (left > ATTEMPTS_MAX) notes.push(`is limited to ${ATTEMPTS_MAX} attempts, the maximum`);
  return Math.min(Math.max(left, 1), ATTEMPTS_MAX);
}

/** The zone of a rule. Throws {@link Unsupported} where nobody says it: this machine's may not be the server's. */
export function zoneOf(own: string | undefined, { timezone }: SourceOptions): string {
  const zone = own || timezone;
  if (zone) return zone;
  throw new Unsupported("uses its server's time zone: specify that zone, as in --timezone UTC");
}

/** A time as the API takes it. Throws a RangeError when it is none. */
export function instantOf(time: number | string): string {
  return new Date(time).toISOString();
}
