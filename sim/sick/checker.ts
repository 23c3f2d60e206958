/**
 * Checker: compares the jobs of a run with a sick node with those of the same run with that node killed.
 *
 * Invariants: sim.SN1. Of the jobs of each stream that are due once the cluster has had time to settle, at least
 * `SHARE_MIN` as many have started, and as many have completed, when the fault ends. sim.SN2. Most are not much later.
 * sim.SN3. No job from before is left unfinished. sim.SN4. No more fail. Those that a node's own handlers
 * began before it settled don't count: a kill fails them too, but not the same ones; sim.SN8 is about them.
 * sim.SN5. No at-most-once job starts twice.
 * @module
 */
import type { Failure } from "../run.ts";

const SHARE_MIN = 0.9;
/** This share of the jobs starts at most so much later than with the node killed. */
const LATE = { share: 0.75, ms: 1_000 } as const;

/** Times are virtual, ms. */
export interface JobFate {
  readonly id: string;
  readonly stream: string;
  /** The nodes' own handlers run it. */
  readonly isOnNodes: boolean;
  readonly isAtMostOnce: boolean;
  readonly dueMs: number;
  readonly startsMs: readonly number[];
  readonly completedMs?: number | undefined;
  readonly state: string;
}

export interface Window {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Every way in which the sick run did worse. */
export function compare(
  sick: readonly JobFate[],
  killed: readonly JobFate[],
  window: Window,
): Failure[] {
  return [...new Set(killed.map(({ stream }) => stream))].flatMap((stream) => {
    const of = (jobs: readonly JobFate[]) =>
      figuresOf(jobs.filter((job) => job.stream === stream), window);
    const [one, other] = [of(sick), of(killed)];
    const holds: Record<keyof Figures, boolean> = {
      starts: other.starts > 0 && one.starts >= SHARE_MIN * other.starts,
      ends: other.ends > 0 && one.ends >= SHARE_MIN * other.ends,
      lateness: one.lateness <= other.lateness + LATE.ms,
      unfinished: one.unfinished <= other.unfinished,
      failures: one.failures <= other.failures,
      repeats: one.repeats + other.repeats === 0,
    };
    return (Object.keys(holds) as (keyof Figures)[]).filter((name) => !holds[name]).map((name) => ({
      checker: name,
      job: null,
      message: `${name} of ${stream} jobs: ${one[name]}, and ${other[name]} after a kill`,
    }));
  });
}

type Figures = Record<
  "starts" | "ends" | "lateness" | "unfinished" | "failures" | "repeats",
  number
>;

function figuresOf(jobs: readonly JobFate[], { fromMs, untilMs }: Window): Figures {
  const due = jobs.filter(({ dueMs }) => dueMs >= fromMs);
  const lateMs = due.map(({ dueMs, startsMs: [startMs = untilMs] }) => startMs - dueMs).sort((
    a,
    b,
  ) => a - b);
  return {
    starts: due.filter(({ startsMs }) => startsMs.length > 0).length,
    ends: due.filter(({ state }) => state === "completed").length,
    lateness: lateMs[Math.floor(LATE.share * lateMs.length)] ?? 0,
    unfinished: jobs.filter((job) => job.dueMs < fromMs && !hasEnded(job)).length,
    failures:
      jobs.filter(({ state, isOnNodes, dueMs, startsMs: [startMs = dueMs] }) =>
        state === "failed" && (!isOnNodes || startMs >= fromMs)
      ).length,
    repeats:
      jobs.filter(({ isAtMostOnce, startsMs }) => isAtMostOnce && startsMs.length > 1).length,
  };
}

export function hasEnded({ state }: JobFate): boolean {
  return state === "completed" || state === "failed";
}
