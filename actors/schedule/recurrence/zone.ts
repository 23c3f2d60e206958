/**
 * TimeZone: the wall clock of one IANA zone, as spans of constant offset from UTC.
 *
 * Intuition: Temporal finds the clock changes around an instant, which gives its span, and everything else follows by
 * addition. A local time is what a wall clock shows, as ms since the epoch, taken as UTC.
 *
 * Invariants:
 *   recurrence.Z1. Every instant lies in one span; neighbours may have the same offset.
 *   recurrence.Z2. A local time has one instant, none when the clock is put forward over it, two when it is put
 *       back over it.
 *
 * Not here: the treatment of gaps and overlaps (zoned.ts).
 * @module
 */
import { firstChars } from "../../../runtime/cut.ts";
import { InvalidRuleError } from "./occurrence.ts";
import { systemVStretch } from "./system_v.ts";

/** A day of a wall clock, ms. */
export const DAY_MS = 86_400_000;
/** Cached spans per zone: some 60 years; a schedule needs two or three. The oldest is dropped first. */
const STRETCHES_MAX = 128;
/** Cached zones, at some 100 µs each. The oldest is dropped first. */
const ZONES_MAX = 128;
/** No clock is farther from UTC, ms: the largest offset ever was 15:56 h. */
export const OFFSET_MS_MAX = DAY_MS;

/** A span of time within which a zone's clock was not changed: `fromMs` to `toMs`, exclusive. Either may be infinite. */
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
  if (zones.size >= ZONES_MAX) zones.delete(zones.keys().next().value!);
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
  readonly #id: string;
  readonly #stretches: Stretch[] = [];

  constructor(name: string) {
    try {
      // Stored schedules may have names that only `Intl` knows, such as BST.
      const { timeZone } = new Intl.DateTimeFormat("en-US", { timeZone: name }).resolvedOptions();
      this.#id = timeZone === "Factory" ? "UTC" : timeZone;
    } catch {
      throw new InvalidRuleError(
        "timezone",
        `"${firstChars(name, 60)}" is not a known time zone: give an IANA name such as ` +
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
    const cached = this.#stretches.findLast(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs);
    if (cached !== undefined) return cached;
    const stretch = systemVStretch(this.#id, atMs) ?? this.#find(atMs);
    if (this.#stretches.push(stretch) > STRETCHES_MAX) this.#stretches.shift();
    return stretch;
  }

  #find(atMs: number): Stretch {
    const at = Temporal.Instant.fromEpochMilliseconds(Math.floor(atMs)).toZonedDateTimeISO(
      this.#id,
    );
    // A change at this very instant is no previous one.
    const from = at.add({ milliseconds: 1 }).getTimeZoneTransition("previous");
    return {
      fromMs: from?.epochMilliseconds ?? -Infinity,
      toMs: at.getTimeZoneTransition("next")?.epochMilliseconds ?? Infinity,
      offsetMs: at.offsetNanoseconds / 1e6,
    };
  }
}

/** The instant that a skipped local time would be if the clock had not been put forward: 02:30 is 03:30. */
export function instantBeforeChange(localMs: number, zone: TimeZone): number {
  return localMs - zone.stretchAt(firstInstantOf(localMs, zone) - 1).offsetMs;
}
