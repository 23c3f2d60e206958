/**
 * Fields: names, priorities and rules of other schedulers, in the forms that Orrery takes.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { type SourceOptions, Unsupported } from "./entry.ts";

/** Of a name, and of an id behind its prefix. */
const CHARS_MAX = 100;
const HASH_CHARS = 12;
const PRIORITY_MAX = 9;
const ATTEMPTS_MAX = 100;

/** The longest timeout, and the longest delay of a retry where the source has no limit. */
export const WEEK_MS = 7 * 86_400_000;

/** Tells texts apart. */
export function hashOf(text: string): string {
  return sha256(text).slice(0, HASH_CHARS);
}

/** `text` where it can be an id; else what is left of it, with a hash, so that different texts stay different. */
export function idOf(text: string): string {
  const plain = text.replace(/[^\w.:-]+/g, "-").replace(/^[_.:-]+/, "");
  if (plain === text && text !== "" && text.length <= CHARS_MAX) return text;
  return `${plain.slice(0, CHARS_MAX - HASH_CHARS - 1)}-${hashOf(text)}`.replace(/^-/, "");
}

/** The name of a handler or a queue: `send mail` is `send-mail`, and `{mail}` is `mail`. */
export function nameOf(text: string): string {
  return idOf(text.normalize("NFKC").replace(/[{}]|^_+|_+$/g, "").replace(/[ /]+/g, "-"));
}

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

/** A rule of cron-parser or Fugit. Unlike cron, they take a step over all days as a choice of days. */
export function libraryCron(rule: string): string {
  const fields = rule.trim().split(/\s+/);
  const [day = "*", month, weekday = "*"] = fields.slice(-3);
  if (fields.length < 5 || [day, weekday].some((field) => /^[*?]$/.test(field))) {
    return fields.join(" ");
  }
  return [...fields.slice(0, -3), day.replace("*", "1-31"), month, weekday.replace("*", "0-6")]
    .join(" ");
}

/** A time as the API takes it. Throws a RangeError when it is none. */
export function instantOf(time: number | string): string {
  return new Date(time).toISOString();
}
