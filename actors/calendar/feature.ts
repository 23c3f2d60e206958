/**
 * The feature of calendars.
 * @module
 */
import { type Feature, idsEndingIn } from "../feature.ts";
import {
  CALENDAR_ID_SUFFIX,
  CALENDAR_KIND,
  calendarBehaviour,
  decodeCalendar,
  deletedCalendar,
} from "./behaviour.ts";
import { CalendarCache } from "./cache.ts";
import { createCalendarService } from "./service.ts";

const MISSING = "schedules refer to a calendar that does not exist, so they don't fire";
const RUN_OUT = "all dates of a calendar that schedules exclude have passed";

export const calendarFeature = {
  kinds: { [CALENDAR_KIND]: { read: decodeCalendar, deleted: deletedCalendar } },
  reservedIds: [idsEndingIn(CALENDAR_ID_SUFFIX)],
  install({ host }) {
    const { system, clock, log } = host;
    const cache: CalendarCache = new CalendarCache({
      missing: (calendar) => log("warn", MISSING, { event: "calendar.missing", calendar }),
      reread: () => {
        const today = new Date(clock.wallMs()).toISOString().slice(0, "yyyy-mm-dd".length);
        for (const { name: calendar, lastDate } of cache.newlyRunOut(today)) {
          log("warn", RUN_OUT, { event: "calendar.expired", calendar, lastDate });
        }
      },
    });
    host.register({ behaviour: calendarBehaviour });
    host.keep(cache.stored);
    return { cache, service: createCalendarService({ system, clock, cache }) };
  },
} satisfies Feature;
