/**
 * CalendarCache: the calendars that this node's schedules go by, in memory.
 *
 * Intuition: a schedule asks of every occurrence whether its date is excluded, and cannot wait for the
 * store. The cache answers at once; it is filled from the store and from the node's files, and told of
 * every change as soon as that is committed.
 *
 * Invariants: calendars.K2. A calendar from a file comes before a stored one of the same name.
 * calendars.K3. A calendar that is missing or can't be read never counts as one that excludes nothing.
 * Bound: `CALENDARS_MAX` stored calendars, about, deleted ones included, and those of the configuration.
 * @module
 */
import { type SettingKind, SettingsCache } from "../../runtime/actor/settings_cache_driver.ts";
import {
  CALENDAR_KIND,
  calendarActorId,
  calendarNameOf,
  decodeCalendar,
  LABEL_CALENDAR,
} from "./behaviour.ts";
import { InvalidRuleError } from "../schedule/recurrence/occurrence.ts";
import type { Revision, Snapshot } from "../../runtime/snapshot.ts";

/** A calendar as users see it. */
export interface CalendarView {
  readonly name: string;
  /** `file`: the node's configuration names a file that holds it. */
  readonly source: "api" | "file";
  /** Local dates, `2027-12-25`, in order. */
  readonly dates: readonly string[];
}

/** A stored calendar as of one commit; it travels between nodes. */
export interface CalendarUpdate extends Revision {
  readonly name: string;
  readonly dates: readonly string[];
  readonly deleted: boolean;
}

/** What a commit of a calendar tells. Throws a `corrupt` fault. */
export function calendarUpdateOf(snapshot: Snapshot): CalendarUpdate {
  const { name, dates, deletedAtMs } = decodeCalendar(snapshot);
  const { createdAtMs, version } = snapshot;
  return { name, dates, deleted: deletedAtMs !== null, createdAtMs, version };
}

const CALENDARS: SettingKind<CalendarUpdate> = {
  stored: { kind: CALENDAR_KIND, label: LABEL_CALENDAR },
  read: calendarUpdateOf,
  revisionOf: (update) => ({ ...update, id: calendarActorId(update.name) }),
  channel: "calendar/news",
  // Alone, too: that is when it finds out that a calendar has run out.
  rereadMs: { cluster: 15_000, alone: 15_000 },
  mayVanish: ({ deleted }) => deleted,
};

/** What the cache tells its node. */
export interface CalendarListener {
  /** Called once for each name that a schedule goes by and nobody knows. */
  readonly missing: (name: string) => void;
  /** The stored calendars were read again. */
  readonly reread: () => void;
}

export class CalendarCache {
  readonly stored: SettingsCache<CalendarUpdate>;
  /** The dates of the stored calendars that exist, by name; null: its record can't be read. */
  readonly #dates = new Map<string, ReadonlySet<string> | null>();
  readonly #missing = new Set<string>();
  /** The calendars that schedules have consulted, with the last date for which each was reported as run out. */
  readonly #used = new Map<string, string | null>();
  #files: ReadonlyMap<string, ReadonlySet<string>> = new Map();

  constructor(private readonly listener: CalendarListener) {
    this.stored = new SettingsCache(CALENDARS, {
      changed: (changes) => changes.forEach(([, after]) => after && this.#take(after)),
      unreadable: ({ id, createdAtMs, version, index }) => {
        // Only deleted calendars expire.
        const deleted = index.expireAtMs !== null;
        return { name: calendarNameOf(id), dates: [], deleted, createdAtMs, version };
      },
      reread: listener.reread,
    });
  }

  /** Whether the calendar excludes a local date (`2027-12-25`); throws if that is unknown (calendars.K3). */
  readonly isExcluded = (name: string, date: string): boolean => {
    const dates = this.#datesOf(name);
    if (dates !== undefined) {
      if (!this.#used.has(name)) this.#used.set(name, null);
      return dates.has(date);
    }
    const isMissing = !this.#dates.has(name);
    if (isMissing && !this.#missing.has(name)) {
      this.#missing.add(name);
      this.listener.missing(name);
    }
    throw new InvalidRuleError(
      "exclude.calendars",
      `the calendar ${name} ${isMissing ? "does not exist" : "can't be read"}, so the schedule ` +
        `does not fire: give it dates with PUT /calendar/${name}, or remove it from the schedule`,
    );
  };

  /** Stored calendars, and those that were deleted and are not swept. */
  get storedCount(): number {
    return this.stored.all().length;
  }

  /** Whether it exists, even if it can't be read. */
  has(name: string): boolean {
    return this.#files.has(name) || this.#dates.has(name);
  }

  /** Its last date; null: it has none; undefined: there is no such calendar. */
  lastDateOf(name: string): string | null | undefined {
    const dates = this.#datesOf(name);
    return dates && ([...dates].at(-1) ?? null);
  }

  /** Calendars in use here whose dates are all before `today`. Each is returned once for its last date. */
  newlyRunOut(today: string): readonly { readonly name: string; readonly lastDate: string }[] {
    return [...this.#used].flatMap(([name, reported]) => {
      const lastDate = this.lastDateOf(name);
      if (lastDate == null || lastDate >= today || lastDate === reported) return [];
      this.#used.set(name, lastDate);
      return { name, lastDate };
    });
  }

  get(name: string): CalendarView | undefined {
    const dates = this.#datesOf(name);
    const source = this.#files.has(name) ? "file" : "api";
    return dates && { name, source, dates: [...dates] };
  }

  /** All of them, by name. */
  list(): readonly CalendarView[] {
    const names = new Set([...this.#dates.keys(), ...this.#files.keys()]);
    return [...names].sort().flatMap((name) => this.get(name) ?? []);
  }

  /** Goes by these calendars from files instead of those it had (calendars.K2). */
  setFiles(files: ReadonlyMap<string, readonly string[]>): void {
    this.#files = new Map([...files].map(([name, dates]) => [name, new Set(dates)]));
    for (const name of files.keys()) this.#missing.delete(name);
  }

  #take({ name, dates, deleted }: CalendarUpdate): void {
    if (deleted) return void this.#dates.delete(name);
    this.#dates.set(name, this.stored.isUnreadable(calendarActorId(name)) ? null : new Set(dates));
    this.#missing.delete(name);
  }

  #datesOf(name: string): ReadonlySet<string> | undefined {
    return this.#files.get(name) ?? this.#dates.get(name) ?? undefined;
  }
}
