/**
 * Schedule: one recurring schedule as an actor, from its creation to its deletion.
 *
 *     active ──pause, or too many failures──▶ paused ──resume──▶ active ──no more occurrences──▶ ended
 *     any ──delete──▶ deleted ──replace──▶ active      ended ──replace──▶ active
 *
 * Intuition: it is woken when its next occurrence is to be decided; the decision, its job and the ledger's line are one
 * commit (transition.ts, schedule.H1–schedule.H4). Before that it may have to check whether its earlier jobs have
 * ended: then it commits nothing, and decides when it gets the answer.
 *
 * Invariants: schedule.H5. Occurrences that were due before a user's change are decided by the old rules.
 * Not here: its times (recurrence/), access to its jobs (schedule_driver.ts).
 * @module
 */
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { ReportEvents } from "../alert/event.ts";
import type { QuotaCheck } from "../job/quota/quota_counter.ts";
import type { BeginTrace } from "../job/job_trace.ts";
import { backTo } from "./ahead.ts";
import {
  decodeSchedule,
  encodeBody,
  encodeSchedule,
  isWithoutQueue,
  LABEL_KEPT,
  SCHEDULE_KIND,
} from "./codec.ts";
import type {
  ScheduleCommand,
  ScheduleEffect,
  ScheduleMessage,
  ScheduleReply,
} from "./messages.ts";
import type { ScheduleContext, TimetableOf } from "./context.ts";
import { mayOverlap, retriesToRelease } from "./run/retries.ts";
import { namedRun } from "./run/run.ts";
import { NO_STREAK } from "./run/streak.ts";
import { undeclaredOf } from "./problems.ts";
import {
  DECLARED_PAUSE_NOTE,
  type ScheduleState,
  UNDECLARED_PAUSE_NOTE,
  WAITING_MAX,
  type WaitingRetry,
} from "./state.ts";
import { type ScheduleStep, ScheduleTransition } from "./transition.ts";

/** The behaviour of schedules. */
export type ScheduleBehaviour = Behaviour<
  ScheduleState,
  ScheduleMessage,
  ScheduleReply,
  ScheduleEffect
>;

/** Callbacks and quotas for schedules. */
export interface ScheduleHooks {
  readonly report: ReportEvents;
  /** Absent: fires are not traced. */
  readonly beginTrace?: BeginTrace | undefined;
  readonly quotas: QuotaCheck;
}

/** The behaviour of schedules. */
export function scheduleBehaviour(
  timetableOf: TimetableOf,
  { report, beginTrace, quotas }: ScheduleHooks,
): ScheduleBehaviour {
  return {
    kind: SCHEDULE_KIND,
    decode: decodeSchedule,
    encode: encodeSchedule,
    receive: (state, message, context) =>
      receive(state, message, { context, timetableOf, report, beginTrace, quotas }),
    wakes: { wake: () => ({ kind: "wake" }), overdue: null },
    reindexes: [{ among: [LABEL_KEPT], isOld: isWithoutQueue, message: { kind: "reindex" } }],
  };
}

function receive(
  state: ScheduleState,
  message: ScheduleMessage,
  scene: ScheduleContext,
): ScheduleStep {
  const turn = new ScheduleTransition(state, scene);
  switch (message.kind) {
    case "wake":
      if (!turn.hasRetries) return decided(turn, { looked: false });
      turn.check();
      return turn.step();
    case "job-over":
      if (!message.leavesWork) turn.over([message.jobId]);
      if (message.leavesWork || state.streak?.running.includes(message.jobId)) {
        turn.check(); // How did it end?
        return turn.step();
      }
      return decided(turn, { looked: false });
    case "looked": {
      turn.over(message.over.filter((id) => !message.windingDown?.includes(id)));
      if (state.spec.overlap === "skip-unstarted") turn.over(message.started ?? []);
      turn.count(message);
      turn.releaseAgain();
      // A late answer to an earlier look says nothing of the jobs that were made since.
      const { unsettled } = turn;
      const asked = new Set(message.asked ?? unsettled);
      return decided(turn, { looked: unsettled.every((id) => asked.has(id)) });
    }
    case "retried": {
      const { retries = [] } = state;
      const { jobId, runId } = message;
      const isSame = (one: WaitingRetry) => one.jobId === jobId;
      // That release may be for an earlier retry, and its confirmation would take this one off the list.
      if (retriesToRelease(state).some(isSame)) return refused(turn, "it is being released");
      if (retries.some(isSame)) return turn.step();
      if (retries.length >= WAITING_MAX) return refused(turn, "too many retries wait");
      turn.set({ retries: [...retries, { jobId, runId }] });
      // Later ones find that it checks already.
      if (retries.length === 0 && state.open.length > 0) turn.check();
      return turn.step();
    }
    case "released": {
      const released = new Set(message.jobIds);
      turn.set({ retries: state.retries?.filter(({ jobId }) => !released.has(jobId)) ?? [] });
      return turn.step();
    }
    case "reindex":
      return { state: { ...state }, reply: { kind: "done" }, effects: [] };
    case "undeclared":
      turn.set({ undeclared: message.mark });
      if (message.mark === null && state.pauseNote === UNDECLARED_PAUSE_NOTE) resume(turn);
      return turn.step();
    case "pause-undeclared":
      if (undeclaredOf(state)) pause(turn, UNDECLARED_PAUSE_NOTE, "was paused as undeclared");
      return turn.step();
    case "ahead":
      turn.foundAhead(message);
      return turn.step();
    case "resume":
      return commanded(turn, message, scene.context.nowMs);
    case "trigger":
    case "replace":
    case "delete":
    case "pause":
    case "backfill":
      if (message.over === undefined && mustCheckFor(turn, message)) {
        const { nowMs } = scene.context;
        return { state, reply: { kind: "look-first", jobIds: state.open, nowMs }, effects: [] };
      }
      turn.over(message.over ?? []);
      return commanded(turn, message, scene.context.nowMs);
    default:
      return unreachable(message);
  }
}

/** Tells whether the command depends on which of the open runs have ended. */
function mustCheckFor(turn: ScheduleTransition, { kind }: ScheduleCommand): boolean {
  if (kind === "trigger") return runInTheWay(turn.state) !== undefined;
  return kind === "replace" ? turn.mustCheckAhead : turn.mustCheck;
}

/** An open run beside which no other may start (schedule.H3). */
function runInTheWay(schedule: ScheduleState): string | undefined {
  return mayOverlap(schedule) ? undefined : schedule.open[0];
}

/** Earlier failures no longer count. */
function countAnew(turn: ScheduleTransition): void {
  if (turn.state.streak !== undefined) turn.set({ streak: NO_STREAK });
}

/** Decides what is due, once the ends of earlier jobs are known. */
function decided(turn: ScheduleTransition, { looked }: { readonly looked: boolean }): ScheduleStep {
  if (!looked && (turn.mustCheck || turn.mustCount)) turn.check();
  else turn.decide();
  return turn.step();
}

/**
 * Occurrences due by the present rules are decided by them; those of a paused schedule are recorded as paused
 * (schedule.H5).
 */
function settleWhatIsDue(turn: ScheduleTransition): void {
  if (turn.state.state === "paused") turn.passOver();
  else turn.decide();
}

function replaced(
  turn: ScheduleTransition,
  spec: ScheduleState["spec"],
  nowMs: number,
): ScheduleStep {
  settleWhatIsDue(turn);
  turn.decideAhead();
  const { state, spec: before } = turn.state;
  if (before.alertAfterFailures !== undefined && spec.alertAfterFailures === undefined) {
    turn.closeIncidents("no longer has alertAfterFailures", ["schedule.failing"]);
  }
  turn.respecify(spec);
  if (state === "deleted") {
    // Starts again, except for runs that may go on: they stay open (schedule.H3).
    const begun = { createdAtMs: nowMs, deletedAtMs: null, fired: 0, last: null };
    turn.set({ state: "active", ...begun });
    countAnew(turn);
  } else if (state === "ended") turn.set({ state: "active" });
  if (turn.state.pauseNote === UNDECLARED_PAUSE_NOTE) resume(turn);
  if (spec.declared?.paused) {
    if (turn.state.state === "active") {
      pause(turn, DECLARED_PAUSE_NOTE, "was paused by its handler");
    }
  } else if (spec.declared !== undefined && turn.state.pauseNote === DECLARED_PAUSE_NOTE) {
    resume(turn);
  }
  // Applications put their schedules at each start, which must also work while the store is full.
  const grows = state === "deleted" || encodeBody(spec).length > encodeBody(before).length;
  return grows ? { ...turn.step(), needsRoom: true } : turn.step();
}

/** `why` is for the incidents that this closes. */
function pause(turn: ScheduleTransition, note: string | null, why: string): void {
  turn.decide(); // (schedule.H5)
  turn.passOver();
  if (turn.state.state === "active") countAnew(turn);
  turn.closeIncidents(why);
  turn.set({ state: "paused", pauseNote: note });
}

function resume(turn: ScheduleTransition): void {
  turn.passOver();
  turn.tellPaused("resolved");
  turn.set({ state: "active", pauseNote: null });
  countAnew(turn);
}

function commanded(
  turn: ScheduleTransition,
  command: ScheduleCommand,
  nowMs: number,
): ScheduleStep {
  const isDeleted = turn.state.state === "deleted";
  if (command.kind === "replace") {
    const { spec, ifRevision } = command;
    const revision = isDeleted ? null : turn.state.spec.declared?.revision;
    if (ifRevision === undefined || ifRevision === revision) return replaced(turn, spec, nowMs);
    return refused(turn, "it was changed meanwhile");
  }
  if (command.kind === "delete") return isDeleted ? turn.step() : deleted(turn, nowMs);
  if (isDeleted) return refused(turn, "it was deleted");
  switch (command.kind) {
    case "pause":
      if (turn.state.state === "ended") {
        return refused(turn, "the schedule has ended and has no runs left");
      }
      pause(turn, command.note ?? noteOfUsers(turn.state), "was paused manually");
      return turn.step();
    case "resume":
      if (turn.state.state === "paused") resume(turn);
      else if (turn.state.blockage?.cause === "clock") turn.set(backTo(nowMs, turn.state));
      return turn.step();
    case "trigger":
      return triggered(turn, command, nowMs);
    case "backfill":
      settleWhatIsDue(turn); // (schedule.H5)
      return turn.step({ kind: "fired", ...turn.backfill(command.nominalAtMs) });
    default:
      return unreachable(command);
  }
}

function triggered(
  turn: ScheduleTransition,
  { unlessRunSinceMs }: ScheduleCommand & { kind: "trigger" },
  nowMs: number,
): ScheduleStep {
  const isOnlyOne = unlessRunSinceMs !== undefined;
  const { last } = turn.state;
  if (isOnlyOne && last !== null && last.nominalAtMs >= Math.min(unlessRunSinceMs, nowMs)) {
    return refused(turn, "it has had a run since that time");
  }
  const earlier = runInTheWay(turn.state);
  if (earlier !== undefined) {
    const { flowId, jobId } = namedRun(earlier);
    return refused(
      turn,
      `its run ${flowId ?? jobId} has not finished, and overlap "${turn.state.spec.overlap}" ` +
        "allows one run at a time: trigger it when that run and its undos have ended, or cancel that run first",
    );
  }
  return turn.step({ kind: "fired", jobIds: [turn.trigger({ isOnlyOne })] });
}

/** A user's pause takes the place of a declared one, so that it outlasts the declaration. */
function noteOfUsers({ pauseNote }: ScheduleState): string | null {
  return pauseNote === DECLARED_PAUSE_NOTE || pauseNote === UNDECLARED_PAUSE_NOTE
    ? null
    : pauseNote;
}

function deleted(turn: ScheduleTransition, nowMs: number): ScheduleStep {
  settleWhatIsDue(turn);
  turn.dropWaiting("skipped-overlap");
  turn.tellPaused("resolved");
  turn.closeIncidents("was deleted");
  turn.set({ state: "deleted", deletedAtMs: nowMs, pauseNote: null });
  return turn.step();
}

function refused(turn: ScheduleTransition, why: string): ScheduleStep {
  return { state: turn.state, reply: { kind: "refused", why }, effects: [] };
}
