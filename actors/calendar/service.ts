/**
 * CalendarService: the use cases of calendars.
 *
 * Intuition: as with queues, the store has the truth, the cache what this node goes by, and the other nodes are
 * told of what was committed.
 * @module
 */
import { CALENDAR_KIND, calendarActorId, draftOfCalendar } from "./behaviour.ts";
import { type CalendarMessage, type CalendarReply, CALENDARS_MAX } from "./state.ts";
import { type Unanswered, unanswered } from "../../runtime/actor/unanswered.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { type CalendarCache, calendarUpdateOf, type CalendarView } from "./cache.ts";
import { schedulesNaming } from "./users_driver.ts";

/** The schedules that a refusal names. */
const USERS_NAMED_MAX = 10;

/** What became of a change of a calendar. */
export type CalendarOutcome =
  | { readonly kind: "done"; readonly calendar: CalendarView }
  /** It may not be changed here, it is in use, or there are too many. */
  | { readonly kind: "refused"; readonly why: string }
  | Unanswered;

/** The calendars. Methods reject with `Fault` when the store is out of reach. */
export interface CalendarService {
  /** Every calendar, by name. */
  list(): Promise<readonly CalendarView[]>;
  get(name: string): Promise<CalendarView | undefined>;
  /** Gives the calendar these dates, and makes it if there is none. */
  put(name: string, dates: readonly string[]): Promise<CalendarOutcome>;
  /** Deletes it, unless a schedule names it. One that is created at the same moment doesn't fire (calendars.K3). */
  remove(name: string): Promise<CalendarOutcome>;
}

/** What the service needs of the node. */
export interface CalendarServiceDeps {
  readonly system: Pick<ActorSystem, "create" | "ref" | "read" | "find" | "repair">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly cache: CalendarCache;
}

/** The node's calendar service. It holds no resources: nothing to close. */
export function createCalendarService(deps: CalendarServiceDeps): CalendarService {
  return new Calendars(deps);
}

class Calendars implements CalendarService {
  constructor(private readonly deps: CalendarServiceDeps) {}

  async list(): Promise<readonly CalendarView[]> {
    const { cache, system } = this.deps;
    await cache.stored.load(system);
    return cache.list();
  }

  async get(name: string): Promise<CalendarView | undefined> {
    const { cache, system } = this.deps;
    const snapshot = await system.read(calendarActorId(name));
    if (snapshot !== undefined) cache.stored.apply(calendarUpdateOf(snapshot));
    return cache.get(name);
  }

  async put(name: string, dates: readonly string[]): Promise<CalendarOutcome> {
    const { cache, system, clock } = this.deps;
    if (isFile(cache.get(name))) return KEPT_IN_A_FILE;
    const set = { kind: "set", dates } as const;
    const outcome = await this.#ask(name, set);
    const draft = draftOfCalendar({ name, dates }, clock.wallMs());
    if (outcome.kind === "unreadable-record") {
      // In one commit, so that no schedule finds the calendar missing.
      const repaired = await system.repair(draft.id, draft);
      if (repaired === "missing") return await this.put(name, dates);
      return repaired === "readable" ? await this.#ask(name, set) : this.#done(repaired);
    }
    if (outcome.kind !== "missing") return outcome;
    if (cache.storedCount >= CALENDARS_MAX) {
      return {
        kind: "refused",
        why: `the limit of ${CALENDARS_MAX} calendars is reached: delete one first`,
      };
    }
    const made = await system.create(draft);
    // Someone else was first: theirs is there to be set now.
    if (made.kind === "exists") return await this.#ask(name, set);
    return this.#done(made.snapshot);
  }

  async remove(name: string): Promise<CalendarOutcome> {
    const { cache, system } = this.deps;
    if (isFile(cache.get(name))) return KEPT_IN_A_FILE;
    // Before `get`, whose error for an unreadable calendar has that deleted.
    const users = await schedulesNaming(system, { name, limit: USERS_NAMED_MAX });
    if (users.length > 0 && await system.read(calendarActorId(name)).then(exists)) {
      const which = users.length < USERS_NAMED_MAX ? "these schedules" : "schedules such as these";
      const why = `the calendar is in use by ${which}: ${users.join(", ")}. Remove it from ` +
        "their exclude.calendars, or delete them first";
      return { kind: "refused", why };
    }
    const calendar = await this.get(name);
    if (calendar === undefined) return { kind: "missing" };
    const outcome = await this.#ask(name, { kind: "delete" });
    return outcome.kind === "done" ? { kind: "done", calendar } : outcome;
  }

  async #ask(name: string, message: CalendarMessage): Promise<CalendarOutcome> {
    const id = calendarActorId(name);
    const ref = this.deps.system.ref<CalendarMessage, CalendarReply>(CALENDAR_KIND, id);
    const outcome = await ref.ask(message, { needsRoom: message.kind === "set" });
    if (outcome.kind !== "replied") return unanswered(outcome);
    return this.#done(outcome.snapshot);
  }

  #done(snapshot: Snapshot): CalendarOutcome {
    const update = calendarUpdateOf(snapshot);
    this.deps.cache.stored.publish(update);
    const { name, dates } = update;
    return { kind: "done", calendar: { name, source: "api", dates } };
  }
}

const KEPT_IN_A_FILE = {
  kind: "refused",
  why: "this calendar is defined in a file on the node: edit the file and send SIGHUP",
} as const;

/** Only deleted calendars expire. */
function exists(snapshot: Snapshot | undefined): boolean {
  return snapshot?.index.expireAtMs === null;
}

function isFile(calendar: CalendarView | undefined): boolean {
  return calendar?.source === "file";
}
