/**
 * Lateness: in a calm run with enough capacity, every due time has a start of its own, in time.
 *
 * Intuition: a due time is a window of time in which a run must begin; one run may serve one window.
 * Whether that is possible is a bipartite matching, which stays right when a job has several due
 * times (retries, early runs) whose windows overlap.
 * @module
 */
import type { Commit } from "../record/events.ts";
import type { JobHistory } from "../record/ledger.ts";
import { WINDOW_RESCAN_MS } from "../../runtime/limits.ts";
import { RUN_BEGAN_MS } from "../world/wall_clock.ts";
import { newcomerLoadedAtMs } from "../plan.ts";
import type { Checker } from "./checker.ts";
import { match } from "./matching.ts";

/** A start may come this much later than its due time in a calm run, ms: a few store calls. */
const LATE_MS_MAX = 60;
/** The same where memory holds too little, so that due jobs are read in many small pieces. */
const CRAMPED_LATE_MS_MAX = WINDOW_RESCAN_MS + 500;

interface Window {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Promise promise.P4. */
export const lateness: Checker = {
  name: "lateness",
  alone: true,
  proves:
    `in a calm run every due job begins within ${LATE_MS_MAX} ms of its due time (promise.P4)`,
  watch: ({ fail, ledger, plan }) => ({
    atRest: () => {
      if (plan.character !== "calm") return;
      const lateMs = plan.window ? CRAMPED_LATE_MS_MAX : LATE_MS_MAX;
      const limited = new Set(plan.limits.map(({ queue }) => queue));
      for (const file of ledger.jobs.values()) {
        if (limited.has(file.commits[0]?.job.spec.queue ?? "")) continue;
        const windows = windowsOf(file, { lateMs, loadedAtMs: newcomerLoadedAtMs(plan) });
        const runs = [...file.attempts.values()].flatMap(({ begunAtMs }) => begunAtMs);
        const given = match(
          windows.length,
          (target) => runs.flatMap((atMs, run) => isIn(windows[target], atMs) ? [run] : []),
        );
        const missed = given.findIndex((run) => run === undefined);
        const window = windows[missed];
        if (window) {
          fail(file.id, `due at ${window.fromMs} ms, and no run began by ${window.untilMs} ms`);
        }
      }
    },
  }),
};

/** The windows in which the job was due, unless it was withdrawn before it could begin. */
function windowsOf(
  { commits, attempts }: JobHistory,
  { lateMs, loadedAtMs }: { readonly lateMs: number; readonly loadedAtMs: number },
): Window[] {
  return commits.flatMap((commit, at) => {
    const dueMs = dueOf(commit);
    if (dueMs === null) return [];
    const fromMs = commit.job.waiting === "handler" ? Math.max(dueMs, loadedAtMs) : dueMs;
    const untilMs = fromMs + lateMs;
    const next = commits[at + 1];
    // Still waiting at the end: its time has not come, or liveness reports it.
    if (!next) return [];
    const token = next.job.running?.token;
    const takenBack = token === undefined && next.atMs <= untilMs;
    // A start that a user cancelled, or that found no handler, before its handler was called.
    const neverCalled = token !== undefined && attempts.get(token)?.begunAtMs.length === 0;
    return takenBack || neverCalled ? [] : [{ fromMs, untilMs }];
  });
}

function dueOf({ snapshot, atMs }: Commit): number | null {
  const { wakeAtMs } = snapshot.index;
  return wakeAtMs === null ? null : Math.max(atMs, wakeAtMs - RUN_BEGAN_MS);
}

function isIn(window: Window | undefined, atMs: number): boolean {
  return window !== undefined && window.fromMs <= atMs && atMs <= window.untilMs;
}
