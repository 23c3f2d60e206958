/**
 * The feature of schedules.
 * @module
 */
import { calendarFeature } from "../calendar/feature.ts";
import { type Feature, idsEndingIn } from "../feature.ts";
import { FLOW_KIND } from "../flow/codec.ts";
import { JOB_KIND } from "../job/codec.ts";
import { withRoutedJobs } from "../job/worker_lanes.ts";
import { withOrderedJobs } from "../order/turns.ts";
import { scheduleBehaviour } from "./behaviour.ts";
import { decodeSchedule, SCHEDULE_KIND } from "./codec.ts";
import { withHandlerOptions } from "./handler_options.ts";
import { SCHEDULE_ID_SUFFIX } from "./ids.ts";
import { LEDGER_STREAM } from "./ledger.ts";
import { Recurrences } from "./recurrence/recurrences.ts";
import { releaseRetry } from "./run/retries_driver.ts";
import { ScheduleDriver } from "./schedule_driver.ts";
import { Timetable } from "./timetable.ts";

/** Schedules that decide at once; the others wait for a moment. */
const AWAKE_MAX = 512;

/** The ends of the ids of jobs that fire, and of those that are triggered. */
const FIRE_ID = /@\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{3})?Z$/;
const TRIGGER_ID = /@trigger-[^@]*$/;

export const scheduleFeature = {
  kinds: { [SCHEDULE_KIND]: { read: decodeSchedule, journals: () => [LEDGER_STREAM] } },
  reservedIds: [
    idsEndingIn(SCHEDULE_ID_SUFFIX),
    { has: (id) => FIRE_ID.test(id), rule: "must not end in @ and a time", ofJobs: true },
    { has: (id) => TRIGGER_ID.test(id), rule: "must not end in @trigger-…", ofJobs: true },
  ],
  install({ host, report, beginTrace, quotas, isOrdered, isForWorkers, currentJobOf, partsOf }) {
    const { system, clock, log } = host;
    const recurrences = new Recurrences(partsOf(calendarFeature).cache.isExcluded);
    const driver = new ScheduleDriver({
      clock,
      log,
      refreshQuotas: () => quotas.count(),
      read: (ids) => system.readAll(ids),
      send: (id, message) => system.signal({ kind: SCHEDULE_KIND, id }, message),
      sendToJob: (id, message) => system.signal({ kind: JOB_KIND, id }, message),
      release: (id) => releaseRetry(system, id),
      sendToFlow: (id, message) => system.signal({ kind: FLOW_KIND, id }, message),
    });
    const behaviour = scheduleBehaviour(
      (spec, { id, anchorMs, settled }) =>
        new Timetable(recurrences.ifReadable(spec, anchorMs, settled), {
          id,
          jitterMs: spec.jitterMs,
          // As before for schedules stored without a `reading`.
          endAtMs: spec.reading === undefined ? null : spec.endAtMs,
        }),
      { report, beginTrace, quotas },
    );
    host.register({
      behaviour: withOrderedJobs(
        withRoutedJobs(withHandlerOptions(behaviour, currentJobOf), isForWorkers),
        isOrdered,
      ),
      perform: (effect, snapshot) => driver.perform(effect, snapshot),
      admission: AWAKE_MAX,
    });
    return { recurrences };
  },
} satisfies Feature;
