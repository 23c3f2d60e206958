/**
 * ProblemReports: what one transition of a schedule tells the log and the alerts about its problems.
 *
 * The log gets a problem's beginning and its end. Alerts also get an event at each of the schedule's times in between,
 * so that a rule that is added meanwhile hears of it.
 * @module
 */
import type { AlertEvent } from "../alert/event.ts";
import type { ScheduleEvents } from "../alert/schedule_alert_events.ts";
import type { ScheduleEffect } from "./messages.ts";
import { endingOf, isReported, PROBLEM_KINDS, problemsOf } from "./problems.ts";
import type { ScheduleState } from "./state.ts";

export function problemReports(
  { before, after }: { readonly before: ScheduleState; readonly after: ScheduleState },
  make: ScheduleEvents,
): { readonly events: readonly AlertEvent[]; readonly effects: readonly ScheduleEffect[] } {
  const events: AlertEvent[] = [];
  const effects: ScheduleEffect[] = [];
  const problems = problemsOf(after);
  for (const kind of PROBLEM_KINDS) {
    const problem = problems.find((one) => one.kind === kind);
    const isKnown = isReported(before, kind);
    if (problem !== undefined) {
      const text = `${problem.message}; ${problem.advice}`;
      if (!isKnown) effects.push({ kind: "log", about: kind, text });
      if (!isKnown || after.decidedToMs > before.decidedToMs) {
        events.push(make.problem(`schedule.${kind}`, text));
      }
    } else if (isKnown) {
      const ending = endingOf(after, kind);
      effects.push({ kind: "log", about: "end", text: `the schedule ${ending.why}` });
      events.push(make.problemEnded(`schedule.${kind}`, ending));
    }
  }
  return { events, effects };
}
