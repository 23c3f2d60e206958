/**
 * Promised: missed times are made up for as a schedule's misfire policy says.
 * @module
 */
import { decodeSchedule, SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import { decodeEntry, type LedgerEntry } from "../../actors/schedule/ledger.ts";
import { MISSED_AFTER_MS } from "../../actors/schedule/misfire.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
import type { Checker } from "./checker.ts";

/** A commit of a schedule: its decisions, and the times that began to wait with it. */
interface Decided {
  readonly before: ScheduleState;
  readonly lines: readonly LedgerEntry[];
  readonly waits: readonly number[];
}

/** Promise promise.P3: schedule.H6. */
export const promised: Checker = {
  name: "promised",
  proves:
    "no time falls out that a schedule's misfire policy makes up for, nor one that comes meanwhile",
  watch: ({ fail, ledger }) => {
    /** For each schedule that skips overlaps and catches up: jobs so late that only a catch-up makes them. */
    const late = new Map<string, Set<string>>();
    const isOpen = (id: string) => ledger.committed(id)?.job.finishedAtMs === null;
    return {
      see: (event) => {
        if (event.kind !== "actor-moved" || event.after.snapshot.kind !== SCHEDULE_KIND) return;
        const [before, after] = [event.before, event.after]
          .map(({ snapshot }) => decodeSchedule(snapshot)) as [ScheduleState, ScheduleState];
        if (after.state !== "active" || before.spec.count !== null) return;
        const lines = (event.transition.carries?.lines?.texts ?? []).map(decodeEntry)
          .filter(({ decision }) => decision !== "triggered" && decision !== "backfilled");
        const waits = after.waiting.map(({ nominalAtMs }) => nominalAtMs)
          .filter((atMs) => atMs > before.decidedToMs);
        const flaw = shortfall({ before, lines, waits });
        if (flaw !== null) fail(event.id, flaw);
        const { misfire, overlap } = before.spec;
        if (misfire.policy !== "catch-up" || overlap !== "skip") return;
        const jobs = late.getOrInsertComputed(event.id, () => new Set());
        const inTheWay = before.waiting.length > 0 || [...jobs].some(isOpen);
        for (const { decision, jobId, nominalAtMs, dueAtMs, atMs } of lines) {
          if (decision === "skipped-overlap" && inTheWay) {
            fail(event.id, `${nominalAtMs} is skipped, and only a catch-up was in its way`);
          }
          if (jobId !== null && atMs - dueAtMs > MISSED_AFTER_MS) jobs.add(jobId);
        }
      },
    };
  },
};

/** The times that the policy makes up for and this commit does not; null when there are none. */
function shortfall({ before, lines, waits }: Decided): string | null {
  const { policy, windowMs, max } = before.spec.misfire;
  const last = lines.findLast(({ decision }) => decision === "misfired");
  if (policy === "skip" || last === undefined) return null;
  if (last.atMs - last.dueAtMs > (windowMs ?? Infinity)) return null;
  const later = lines.filter(({ decision, nominalAtMs }) =>
    decision === "fired" && nominalAtMs > last.nominalAtMs
  );
  const count = later.length + waits.filter((atMs) => atMs > last.nominalAtMs).length;
  const wanted = policy === "catch-up" ? max : 1;
  if (count >= wanted) return null;
  return `${last.nominalAtMs} is not made up for, and only ${count} of ${wanted} later ones are`;
}
