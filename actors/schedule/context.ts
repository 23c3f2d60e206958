/**
 * Context: the surroundings of one message to a schedule.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { ReportEvents } from "../alert/event.ts";
import type { QuotaCheck } from "../job/quota/quota_counter.ts";
import type { BeginTrace } from "../job/job_trace.ts";
import type { SettledSpan } from "./recurrence/settled_days.ts";
import type { ScheduleSpec } from "./spec.ts";
import type { Timetable } from "./timetable.ts";

/** Creates the timetable of a spec. */
export type TimetableOf = (
  spec: ScheduleSpec,
  schedule: {
    readonly id: string;
    readonly anchorMs: number;
    readonly settled?: readonly SettledSpan[] | undefined;
  },
) => Timetable;

/** What a transition may use besides the schedule's state. */
export interface ScheduleContext {
  readonly context: ReducerContext;
  readonly timetableOf: TimetableOf;
  readonly report: ReportEvents;
  /** Absent: fires are not traced. */
  readonly beginTrace?: BeginTrace | undefined;
  readonly quotas: QuotaCheck;
}
