/**
 * Problems: when an active schedule needs a person, and the words for that in logs, alerts and the API.
 *
 * A schedule is `blocked` when its times keep passing without a run, and `undeclared` when the code that declared it is
 * gone. Earlier versions may have left these marks out of date, so read them with {@link blockageOf} and {@link problemsOf}.
 *
 * Not here: noticing that nobody declares a schedule (services/schedules/schedule_monitor.ts).
 * @module
 */
import { namedRun } from "./run/run.ts";
import type { Blockage, ScheduleState, Undeclared } from "./state.ts";

export const PROBLEM_KINDS = ["blocked", "undeclared"] as const;

export type ProblemKind = typeof PROBLEM_KINDS[number];

export interface ScheduleProblem {
  readonly kind: ProblemKind;
  readonly sinceMs: number;
  /** What is wrong, and why. */
  readonly message: string;
  /** What to do about it. */
  readonly advice: string;
  /** The job or flow that blocks the schedule. */
  readonly runId?: string;
}

/** The run that blocks a schedule; `status` follows its id in a sentence. */
export interface Blocker {
  readonly runId: string;
  readonly status: string;
  readonly advice: string;
}

/** How long runs may be skipped, or a handler be gone, before that is a problem, ms: longer than a deploy or restart. */
export const PROBLEM_AFTER_MS = 5 * 60_000;
/** A time that comes more than this after the previous one is too rare to wait for a second skip, ms. */
const RARE_AFTER_MS = 3_600_000;
/** A time that is still undecided so long after it was due isn't just a little late, ms. */
const OVERDUE_AFTER_MS = 10_000;

/** Its blockage, unless that is over. */
export function blockageOf({ blockage, state, fired, open, spec }: ScheduleState): Blockage | null {
  if (!blockage || state !== "active" || blockage.fired !== fired) return null;
  return blockage.cause !== "overlap" || spec.overlap !== "allow" && open.length > 0
    ? blockage
    : null;
}

/** Its mark as undeclared, unless it has stopped or was replaced since. */
export function undeclaredOf({ undeclared, state, spec }: ScheduleState): Undeclared | null {
  const holds = undeclared && state === "active" && undeclared.revision === spec.declared?.revision;
  return holds ? undeclared : null;
}

/** Its blockage after the time `atMs`, which is being decided, has got no run. */
export function blockageAfter(
  schedule: ScheduleState,
  { atMs, cause }: { readonly atMs: number; readonly cause: Blockage["cause"] },
): Blockage {
  const { fired, decidedToMs, last } = schedule;
  const before = blockageOf(schedule);
  const { sinceMs = atMs, times = 0, isProblem = false } = before?.cause !== "clock" && before ||
    {};
  const isRare = atMs - Math.max(decidedToMs, last?.nominalAtMs ?? 0) > RARE_AFTER_MS;
  const isLong = atMs - sinceMs >= PROBLEM_AFTER_MS;
  return { cause, fired, sinceMs, times: times + 1, isProblem: isProblem || isRare || isLong };
}

/** Tells whether the problem's beginning was reported, and its end not yet. */
export function isReported(
  { blockage, unreadable, undeclared }: ScheduleState,
  kind: ProblemKind,
): boolean {
  return Boolean(kind === "blocked" ? blockage?.isProblem || unreadable?.isProblem : undeclared);
}

/** Its problems as far as it knows; `blocker` is what the caller has found out about its open runs. */
export function problemsOf(schedule: ScheduleState, blocker?: Blocker): readonly ScheduleProblem[] {
  const [blockage, undeclared] = [blockageOf(schedule), undeclaredOf(schedule)];
  const { state, unreadable } = schedule;
  const blocked = state === "active" && unreadable?.isProblem
    ? unreadableProblem(schedule, unreadable.sinceMs)
    : blockage?.isProblem && blockedProblem(schedule, blockage, blocker);
  return [
    ...blocked ? [blocked] : [],
    ...undeclared ? [undeclaredProblem(schedule, undeclared)] : [],
  ];
}

/** The problem of a schedule whose next time has passed without a decision, as while the store's disk is full. */
export function overdueProblem(
  { schedule: { spec, waiting }, nextAtMs }: {
    readonly schedule: ScheduleState;
    readonly nextAtMs: number | null;
  },
  nowMs: number,
): ScheduleProblem | undefined {
  // Times that wait behind a run can keep later ones undecided.
  if (nextAtMs === null || waiting.length > 0) return undefined;
  if (nowMs < nextAtMs + spec.jitterMs + OVERDUE_AFTER_MS) return undefined;
  return {
    kind: "blocked",
    sinceMs: nextAtMs,
    message: "its next time has passed without a run: the store is full, or its node is down " +
      "or overloaded",
    advice: "run orrery doctor and orrery nodes; once the cause is gone, the schedule's misfire " +
      "policy decides about the missed times",
  };
}

/** A run of which nothing more is known. */
export function unfinishedRun(runId: string): Blocker {
  return {
    runId,
    status: "has not ended",
    advice: "check what it waits for, such as a paused queue, or cancel it if it hangs",
  };
}

/** Why a problem is over, to follow the schedule's id in a sentence; `closes` as for alert events. */
export function endingOf(
  { state, spec }: ScheduleState,
  kind: ProblemKind,
): { readonly why: string; readonly closes?: true } {
  if (state === "ended") return { why: "has ended", closes: true };
  if (state !== "active") return { why: `was ${state}`, closes: true };
  if (kind === "blocked") return { why: "is no longer blocked" };
  return { why: spec.declared ? "is declared again" : "is now managed through the API" };
}

function unreadableProblem({ spec }: ScheduleState, sinceMs: number): ScheduleProblem {
  const calendars = spec.exclude.calendars.join(", ");
  const [why, cure] = calendars === ""
    ? ["its node can't read its rule or time zone", "replace the schedule"]
    : [
      `one of its calendars (${calendars}) is missing, or its node can't read one or its rule`,
      "put the calendar again, or change the schedule",
    ];
  const advice = `${cure}; its misfire policy then decides about the missed times`;
  return { kind: "blocked", sinceMs, message: `it has no runs, because ${why}`, advice };
}

function blockedProblem(
  { open: [oldest = ""], waiting, decidedToMs }: ScheduleState,
  { cause, times, sinceMs }: Blockage,
  { runId, status, advice }: Blocker = unfinishedRun(oldest),
): ScheduleProblem {
  if (cause === "clock") {
    return {
      kind: "blocked",
      sinceMs,
      message: `it has no runs until ${
        new Date(decidedToMs).toISOString()
      }, because a node's clock has shown that time already`,
      advice: "check the nodes' clocks; if they are right now, resume the schedule",
    };
  }
  const runs = times === 1 ? "1 run was" : `${times} runs in a row were`;
  const lost = `${runs} ${waiting.length === 0 ? "skipped" : "delayed or skipped"}`;
  if (cause === "quota") {
    return {
      kind: "blocked",
      sinceMs,
      message: `${lost}: there was no room under storageMiB or waitingMax`,
      advice: "make room or raise that limit, then backfill the runs that you need",
    };
  }
  const { jobId, flowId } = namedRun(runId);
  const run = flowId === undefined ? `job ${jobId}` : `flow ${flowId}`;
  return { kind: "blocked", sinceMs, message: `${lost}: the ${run} ${status}`, advice, runId };
}

function undeclaredProblem(
  { spec: { job, overlap } }: ScheduleState,
  { cause, sinceMs }: Undeclared,
): ScheduleProblem {
  const [why, advice] = cause === "removed"
    ? [
      `the handler ${job.name} no longer declares it`,
      "delete or pause the schedule, or declare it again",
    ]
    : [
      `no node or connected worker has its handler ${job.name}` +
      (overlap === "allow" ? ", so its jobs pile up" : ""),
      "start the handler's workers, or delete the schedule if the handler was removed; " +
      'the setting schedules.pauseUndeclared: "always" pauses such schedules',
    ];
  return { kind: "undeclared", sinceMs, message: `it is still active, but ${why}`, advice };
}
