/**
 * TimeZone: the wall clock of one IANA zone, as spans of constant offset from UTC.
 *
 * Intuition: the platform only gives a zone's offset at an instant. Sampling it every few days, with a binary search
 * where it changes, gives the spans, and everything else follows by addition. A local time is what a wall clock shows,
 * as ms since the epoch, taken as UTC.
 *
 * Invariants:
 *   recurrence.Z1. Every instant lies in one span; neighbours may have the same offset, because a zone is cached in
 *     pieces of about a year.
 *   recurrence.Z2. A local time has one instant, none when the clock is put forward over it, two when it is put
 *       back over it.
 *   recurrence.Z3. Two changes of one zone that cancel each other are more than three days apart, or they are
 *       not seen. Since 1970 the closest ones were seven days apart (America/Recife, 2000).
 *
 * Not here: the treatment of gaps and overlaps (zoned.ts).
 * @module
 */
import { invariant } from "../../../runtime/fault.ts";
import { InvalidRuleError } from "./occurrence.ts";

/** A day of a wall clock, ms. */
export const DAY_MS = 86_400_000;
/** From sample to sample (recurrence.Z3). */
const STEP_MS = 3 * DAY_MS;
/** Computed and cached in one piece: about 0.4 ms of work. */
const PIECE_MS = 128 * STEP_MS;
/** Cached pieces per zone: some 67 years; a schedule needs one or two. The oldest is dropped first. */
const PIECES_MAX = 64;
/** Cached zones, at some 100 µs and tens of KB each. The oldest is dropped first. */
const ZONES_MAX = 128;
/** No clock is farther from UTC, ms: the largest offset ever was 15:56 h. */
export const OFFSET_MS_MAX = DAY_MS;
/** What an offset looks like at the end of a formatted date; `GMT` alone is none. */
const OFFSET = /GMT(?:([+-])(\d{2}):(\d{2})(?::(\d{2}))?)?$/;

/** A span of time within which a zone's clock was not changed: `fromMs` to `toMs`, exclusive. */
export interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
  /** Local time minus UTC, ms. */
  readonly offsetMs: number;
}

const zones = new Map<string, TimeZone>();

/** The zone of that name; the same object while it is cached. Throws InvalidRuleError for unknown names. */
export function timeZone(name: string): TimeZone {
  let zone = zones.get(name);
  if (zone !== undefined) return zone;
  zone = new TimeZone(name);
  dropOldest(zones, ZONES_MAX);
  zones.set(name, zone);
  return zone;
}

/** Short names that platforms accept besides those of IANA: most users who write them mean other places. */
const SHORT_NAMES = new Set(
  ("ACT AET AGT ART AST BET BST CAT CNT CST CTT EAT ECT IET IST JST MIT NET NST PLT PNT PRT PST SST VST")
    .split(" "),
);

/** The zone that a user names. Throws InvalidRuleError also for short names that are not IANA's, such as BST. */
export function namedZone(name: string): TimeZone {
  if (!SHORT_NAMES.has(name.toUpperCase())) return timeZone(name);
  throw new InvalidRuleError(
    "timezone",
    `"${name}" is an abbreviation for several time zones: give an IANA name such as ` +
      "Europe/London",
  );
}

/** A warning about the zone, for its user; null: none. */
export function zoneCaution(name: string): string | null {
  const summery = { EST: "America/New_York", MST: "America/Denver" }[name.toUpperCase()];
  if (summery !== undefined) return `${name} has no daylight saving time; ${summery} does`;
  if (SHORT_NAMES.has(name.toUpperCase())) {
    const { timeZone } = new Intl.DateTimeFormat("en-US", { timeZone: name }).resolvedOptions();
    return `${name} is an abbreviation for several time zones, and is read as ${timeZone}: give the ` +
      "IANA name that you mean";
  }
  const [, sign, hours] = /^Etc\/GMT([+-])([1-9]\d?)$/i.exec(name) ?? [];
  if (hours === undefined) return null;
  return `${name} is ${hours} h ${sign === "+" ? "behind" : "ahead of"} UTC, following the POSIX ` +
    "sign convention";
}

/** When the wall clock first shows `localMs`; for a skipped time, the first instant after the gap. */
export function firstInstantOf(localMs: number, zone: TimeZone): number {
  const [firstMs] = zone.instantsOf(localMs);
  if (firstMs !== undefined) return firstMs;
  const { offsetMs } = zone.stretchAt(localMs - OFFSET_MS_MAX);
  return zone.stretchAt(localMs - offsetMs).fromMs;
}

/** One zone. Instants and local times may lie in the years 1 to 9999. */
export class TimeZone {
  readonly #format: Intl.DateTimeFormat;
  readonly #pieces = new Map<number, readonly Stretch[]>();

  constructor(name: string) {
    try {
      this.#format = new Intl.DateTimeFormat("en-US", {
        timeZone: name,
        timeZoneName: "longOffset",
      });
    } catch {
      throw new InvalidRuleError(
        "timezone",
        `"${name.slice(0, 60)}" is not a known time zone: give an IANA name such as ` +
          "Europe/Berlin",
      );
    }
  }

  /** What the wall clock shows at `atMs`. */
  localOf(atMs: number): number {
    return atMs + this.stretchAt(atMs).offsetMs;
  }

  /** The instants at which the wall clock shows `localMs`, in order (recurrence.Z2). */
  instantsOf(localMs: number): readonly number[] {
    const instants: number[] = [];
    let stretch = this.stretchAt(localMs - OFFSET_MS_MAX);
    for (;;) {
      const atMs = localMs - stretch.offsetMs;
      if (atMs >= stretch.fromMs && atMs < stretch.toMs) instants.push(atMs);
      if (stretch.toMs > localMs + OFFSET_MS_MAX) return instants;
      stretch = this.stretchAt(stretch.toMs);
    }
  }

  /** The span of constant offset that contains `atMs` (recurrence.Z1). */
  stretchAt(atMs: number): Stretch {
    const piece = Math.floor(atMs / PIECE_MS);
    const stretches = this.#pieces.get(piece) ?? this.#survey(piece);
    const stretch = stretches.find(({ toMs }) => atMs < toMs);
    invariant(stretch !== undefined, "a piece has a stretch for each of its instants");
    return stretch;
  }

  #survey(piece: number): readonly Stretch[] {
    const stretches: Stretch[] = [];
    const endMs = (piece + 1) * PIECE_MS;
    let fromMs = piece * PIECE_MS;
    let offsetMs = this.#offsetAt(fromMs);
    for (let knownMs = fromMs; knownMs < endMs - 1;) {
      const probeMs = Math.min(knownMs + STEP_MS, endMs - 1);
      if (this.#offsetAt(probeMs) === offsetMs) {
        knownMs = probeMs;
      } else {
        const changeMs = this.#changeBetween(knownMs, probeMs);
        stretches.push({ fromMs, toMs: changeMs, offsetMs });
        offsetMs = this.#offsetAt(changeMs);
        knownMs = fromMs = changeMs;
      }
    }
    stretches.push({ fromMs, toMs: endMs, offsetMs });
    dropOldest(this.#pieces, PIECES_MAX);
    this.#pieces.set(piece, stretches);
    return stretches;
  }

  /** The first instant after `beforeMs` with another offset; `afterMs` has one. */
  #changeBetween(beforeMs: number, afterMs: number): number {
    const offsetMs = this.#offsetAt(beforeMs);
    while (afterMs - beforeMs > 1) {
      const middleMs = Math.floor((beforeMs + afterMs) / 2);
      if (this.#offsetAt(middleMs) === offsetMs) beforeMs = middleMs;
      else afterMs = middleMs;
    }
    return afterMs;
  }

  #offsetAt(atMs: number): number {
    const parts = OFFSET.exec(this.#format.format(atMs));
    invariant(parts !== null, "a date is formatted with its offset");
    const [, sign, hours = 0, minutes = 0, seconds = 0] = parts;
    const ms = (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds)) * 1_000;
    return sign === "-" ? -ms : ms;
  }
}

function dropOldest<K>(kept: Map<K, unknown>, max: number): void {
  if (kept.size < max) return;
  for (const oldest of kept.keys()) {
    kept.delete(oldest);
    return;
  }
}

/** The instant that a skipped local time would be if the clock had not been put forward: 02:30 is 03:30. */
export function instantBeforeChange(localMs: number, zone: TimeZone): number {
  return localMs - zone.stretchAt(firstInstantOf(localMs, zone) - 1).offsetMs;
}
