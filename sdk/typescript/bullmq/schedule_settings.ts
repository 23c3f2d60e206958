/**
 * ScheduleSettings: for a change of a schedule, which a node only replaces as a whole.
 * @module
 */
import type { Schedule, ScheduleRequest } from "../client.ts";

const SETTINGS = [
  ...["reading", "cron", "dialect", "every", "rrule", "timezone", "daily", "dst", "exclude"],
  ...["jitter", "overlap", "misfire", "succeedBy", "pauseAfterFailures", "alertAfterFailures"],
  "job",
];

/** What a schedule shows of its request, without `startAt`, `endAt` and `count`. */
export function settingsOf(schedule: Schedule): ScheduleRequest {
  return Object.fromEntries(SETTINGS.map((name) => [name, Reflect.get(schedule, name)]));
}
