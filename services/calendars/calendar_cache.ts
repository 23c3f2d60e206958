/**
 * CalendarCache: the calendars that this node's schedules go by, in memory.
 *
 * Intuition: a schedule asks of every occurrence whether its date is excluded, and cannot wait for the
 * store. The cache answers at once; it is filled from the store and from the node's files, and told of
 * every change as soon as that is committed.
 *
 * Invariants: calendars.K1. An update that is older than what is known changes nothing, whatever way it took.
 * calendars.K2. A calendar from a file comes before a stored one of the same name.
 * calendars.K3. A calendar that can't be read never counts as one that excludes nothing.
 * Bound: `CALENDARS_MAX` stored calendars, about, deleted ones included, and those of the configuration.
 * @module
 */
import {
  CALENDAR_KIND,
  calendarNameOf,
  decodeCalendar,
  LABEL_CALENDAR,
} from "../../actors/calendar/behaviour.ts";
import { InvalidRuleError } from "../../actors/schedule/recurrence/occurrence.ts";
import { findPages } from "../../runtime/actor/find_driver.ts";
import { isNewer, type Revision, type Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { CalendarView } from "./service.ts";

/** A stored calendar as of one commit; it travels between nodes. */
export interface CalendarUpdate extends Revision {
  readonly name: string;
  readonly dates: readonly string[];
  readonly deleted: boolean;
}

interface Stored extends Omit<CalendarUpdate, "dates"> {
  readonly dates: ReadonlySet<string>;
  /** Its record can't be read, so its dates are not known. */
  readonly unreadable?: true;
}

/** What a commit of a calendar tells. Throws a `corrupt` fault. */
export function calendarUpdateOf(snapshot: Snapshot): CalendarUpdate {
  const { name, dates, deletedAtMs } = decodeCalendar(snapshot);
  const { createdAtMs, version } = snapshot;
  return { name, dates, deleted: deletedAtMs !== null, createdAtMs, version };
}

/** The cache. `missing` is told once of each name that a schedule goes by and nobody knows. */
export class CalendarCache {
  readonly #stored = new Map<string, Stored>();
  readonly #missing = new Set<string>();
  /** The calendars that schedules have consulted, with the last date for which each was reported as run out. */
  readonly #used = new Map<string, string | null>();
  #files: ReadonlyMap<string, ReadonlySet<string>> = new Map();

  constructor(private readonly onMissing: (name: string) => void = () => {}) {}

  /** Whether the calendar excludes a local date (`2027-12-25`); one that nobody knows excludes none. */
  readonly isExcluded = (name: string, date: string): boolean => {
    const dates = this.#datesOf(name);
    if (dates !== undefined) {
      if (!this.#used.has(name)) this.#used.set(name, null);
      return dates.has(date);
    }
    if (this.#stored.get(name)?.unreadable) { // (calendars.K3)
      const message = `the calendar ${name} can't be read, so the schedule does not fire ` +
        "until the calendar is replaced or deleted";
      throw new InvalidRuleError("exclude.calendars", message);
    }
    if (!this.#missing.has(name)) this.onMissing(name);
    this.#missing.add(name);
    return false;
  };

  /** Stored calendars, and those that were deleted and are not swept. */
  get storedCount(): number {
    return this.#stored.size;
  }

  /** Whether it exists, even if it can't be read. */
  has(name: string): boolean {
    return this.#files.has(name) || this.#stored.get(name)?.deleted === false;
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
    const names = new Set([...this.#stored.keys(), ...this.#files.keys()]);
    return [...names].sort().flatMap((name) => this.get(name) ?? []);
  }

  /** Goes by these calendars from files instead of those it had (calendars.K2). */
  setFiles(files: ReadonlyMap<string, readonly string[]>): void {
    this.#files = new Map([...files].map(([name, dates]) => [name, new Set(dates)]));
    for (const name of files.keys()) this.#missing.delete(name);
  }

  /** Takes in what was committed (calendars.K1). */
  apply(update: CalendarUpdate): void {
    const known = this.#stored.get(update.name);
    if (known?.unreadable ? isNewer(known, update) : !isNewer(update, known)) return;
    this.#stored.set(update.name, { ...update, dates: new Set(update.dates) });
    if (!update.deleted) this.#missing.delete(update.name);
  }

  /** Reads every calendar from the store, and forgets those that were deleted and are swept. */
  async load(system: Pick<ActorSystem, "find">): Promise<void> {
    const gone = new Set(this.#deleted());
    const search = { kind: CALENDAR_KIND, labels: [LABEL_CALENDAR] };
    for await (const page of findPages(system, search, (one) => this.#markUnreadable(one))) {
      for (const update of page.map(calendarUpdateOf)) {
        this.apply(update);
        gone.delete(update.name);
      }
    }
    for (const name of this.#deleted()) if (gone.has(name)) this.#stored.delete(name);
  }

  #markUnreadable({ id, createdAtMs, version, index }: Snapshot): void {
    const name = calendarNameOf(id);
    const known = this.#stored.get(name);
    if (known !== undefined && isNewer(known, { createdAtMs, version })) return;
    // Only deleted calendars expire.
    const deleted = index.expireAtMs !== null;
    const stored = { name, dates: new Set<string>(), deleted, createdAtMs, version };
    this.#stored.set(name, deleted ? stored : { ...stored, unreadable: true });
  }

  #deleted(): readonly string[] {
    return [...this.#stored.values()].filter(({ deleted }) => deleted).map(({ name }) => name);
  }

  #datesOf(name: string): ReadonlySet<string> | undefined {
    const file = this.#files.get(name);
    if (file !== undefined) return file;
    const stored = this.#stored.get(name);
    return stored?.deleted === false && !stored.unreadable ? stored.dates : undefined;
  }
}
