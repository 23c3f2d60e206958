/**
 * Calendars of a node: those that its schedules use, from its files and from the store.
 *
 * Intuition: other nodes broadcast every change; one that did not reach this node is found when the store is read
 * again.
 * @module
 */
import { readCalendarFiles } from "../config/calendar_files.ts";
import type { Config } from "../config/schema.ts";
import { CalendarCache } from "../services/calendars/calendar_cache.ts";
import { CALENDARS_REREAD_MS } from "../services/limits.ts";
import type { Clock } from "../runtime/clock.ts";
import { Fault } from "../runtime/fault.ts";
import type { ActorSystem } from "../runtime/system/actor_system.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import { readTextFileIfAny } from "../runtime/files/text_file_driver.ts";

export interface NodeCalendarsOptions {
  readonly paths: Config["calendars"];
  readonly log: Log;
}

/** One per node. */
export class NodeCalendars {
  readonly cache: CalendarCache;

  /** Reads the files. Throws a `mismatch` fault when one of them can't be read. */
  constructor(private readonly options: NodeCalendarsOptions) {
    this.cache = new CalendarCache((name) =>
      options.log(
        "warn",
        "schedules refer to a calendar that does not exist, so it excludes nothing",
        {
          event: "calendar.missing",
          calendar: name,
        },
      )
    );
    const { calendars, problems: [problem] } = this.#read();
    if (problem !== undefined) {
      const message = `${problem.path}: ${problem.message}`;
      throw new Fault("calendars.read", "mismatch", { message });
    }
    this.cache.setFiles(calendars);
  }

  /** Reads the files again; if one of them can't be read, all calendars stay as they were. */
  reload(): void {
    const { calendars, problems } = this.#read();
    for (const { path, message } of problems) {
      const fields = { event: "calendar.unreadable", calendar: path, error: message };
      this.options.log(
        "error",
        "a calendar file can't be read; keeping the previous dates of all calendar files",
        fields,
      );
    }
    if (problems.length === 0) this.cache.setFiles(calendars);
  }

  /** Reads the store now, and again every {@link CALENDARS_REREAD_MS}. Rejects with a `Fault` if the first read fails. */
  async keepRead(
    { system, clock }: { readonly system: Pick<ActorSystem, "find">; readonly clock: Clock },
  ): Promise<void> {
    await this.cache.load(system);
    const again = () => clock.after(CALENDARS_REREAD_MS, reread);
    const reread = () => {
      this.#logRunOut(clock.wallMs());
      void this.cache.load(system).catch(() => {}).then(again);
    };
    again();
  }

  #logRunOut(nowMs: number): void {
    const today = new Date(nowMs).toISOString().slice(0, "yyyy-mm-dd".length);
    for (const { name, lastDate } of this.cache.newlyRunOut(today)) {
      this.options.log("warn", "all dates of a calendar that schedules exclude have passed", {
        event: "calendar.expired",
        calendar: name,
        lastDate,
      });
    }
  }

  #read() {
    return readCalendarFiles(this.options.paths, readTextFileIfAny);
  }
}
