/**
 * Plan: the history and the waits with which a job goes on after a rerun from a step.
 *
 * Invariants: rerun.P1. A signal that a discarded wait has taken is in the mailbox again, in its order, for the wait
 * with that key, unless that has taken it by `keylessSignals`. rerun.P2. No step stays that was undone, by itself or with its outer step.
 * Not here: which steps and waits stay (cut.ts).
 * @module
 */
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import { keyOf } from "../../../actors/job/attempt/keys.ts";
import type { HistoryLine } from "../../../actors/job/attempt/step_journal.ts";
import type { StepUse } from "../../../actors/job/attempt/step_starts.ts";
import {
  isToRerun,
  ITEMS_PER_PAGE_MAX,
  type RerunTry,
  waitId,
  type WaitKey,
} from "../../../actors/job/attempt/waits.ts";
import type { JobMessage } from "../../../actors/job/messages.ts";
import { stepOf } from "../../../actors/job/stream/line.ts";
import { takenOver } from "../../../actors/job/start.ts";
import type { JobState } from "../../../actors/job/state.ts";
import type { KnownJob } from "../../../actors/job/submitting/submission.ts";
import { undoOfCall } from "../../../actors/job/waits/change.ts";
import {
  awaitedOf,
  type EndedWait,
  firstRunOf,
  type FromStep,
  type JobWaits,
  type KeptCalls,
  type KeySuffix,
  nextRunOf,
  NO_WAITS,
  type OpenWait,
  type RerunRecord,
  type Signal,
  type StepUndo,
  summaryOf,
} from "../../../actors/job/waits/state.ts";
import { otherStepsKeyOf, presentKeysOf, useKeyOf } from "../../../actors/job/waits/step_keys.ts";
import { isReplacedChild, titleOf } from "../../../actors/job/waits/undo.ts";
import { checkedRerun } from "../../../dispatch/old_rerun.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { RerunWish } from "../requests.ts";
import { type Cut, keptInside } from "./cut.ts";
import { submittedIdsOf } from "./earlier_jobs.ts";
import { type Entry, idOfLine, lineOfAfter, stepId } from "./entries.ts";
import type { PlannedRepair } from "./failed_items.ts";
import { isFallback } from "./failures.ts";
import type { Outline } from "./journal.ts";
import { withoutLateSignals } from "./late_signals.ts";
import { Obstacle, otherRetry } from "./obstacle.ts";

/** The job's waits, which are in its head. */
export const WAITS_BYTES_MAX = 1024 * 1024;
/** The reruns that a job remembers. */
const RERUNS_KEPT_MAX = 20;

export interface Plan
  extends Pick<Extract<JobMessage, { kind: "rerun" }>, "waits" | "begun" | "discards"> {
  readonly lines: readonly Outline[];
}

/** A job's history, and where it is cut. */
export interface CutHistory {
  readonly job: JobState;
  readonly wish: RerunWish;
  /** In the order of their delivery, with only the results that {@link isNeeded} asks for. */
  readonly lines: readonly Outline[];
  readonly entries: readonly Entry[];
  /** Also those that it had when it completed. */
  readonly undos: readonly StepUndo[];
  readonly earlierJobs: readonly KnownJob[];
  readonly cut: Cut;
  readonly keptCalls: KeptCalls;
  /** The timers that get their time again, by their ids. */
  readonly renewed: ReadonlyMap<string, OpenWait>;
  /** The fan-outs that run their failed items again, by their ids. The cut discards their outcomes. */
  readonly repairs: ReadonlyMap<string, PlannedRepair>;
}

/** Tells whether a plan needs the result in this line: it goes into the job's head. */
export function isNeeded(line: HistoryLine, { kept }: Cut): boolean {
  if (kept.has(idOfLine(line))) return false;
  return "wait" in line && (line.wait.kind === "signal" || line.wait.undo !== undefined);
}

export function tooLarge(): Obstacle {
  return new Obstacle(
    "the signals and the undos of calls that a rerun keeps for later can have 1 MiB at most: " +
      "rerun from a later step",
  );
}

/** Throws an {@link Obstacle}. */
export function planOf(history: CutHistory, rerun: RerunRecord): Plan {
  const { job, renewed, cut: { kept } } = history;
  const isCopied = (line: HistoryLine) => kept.has(idOfLine(line)) && !renewed.has(idOfLine(line));
  const reordered = reordererOf(history.lines, isCopied);
  const before = job.waits ?? NO_WAITS;
  const stays = (wait: WaitKey) => kept.has(waitId(wait)) && !renewed.has(waitId(wait));
  const staying = (waits: readonly OpenWait[] | undefined) =>
    orAbsent(waits?.filter(stays).map((wait) => reordered(wait)));
  const outcomes = outcomesOf(history.lines).filter(stays);
  const numbers = new Map(outcomes.map(({ number }, at) => [number, at + 1]));
  const keptUpTo = (seen: number | undefined) =>
    seen === undefined || seen < 0 ? seen : outcomes.filter(({ number }) => number <= seen).length;
  const repaired = Array.from(history.repairs.values(), ({ wait }) => wait);
  const open = [...before.open.filter(stays), ...renewed.values(), ...repaired].map((
    { cancelled: _, ...wait },
  ) => reordered(wait));
  const mailbox = [...takenSignalsOf(history), ...before.mailbox];
  const wasUndone = history.undos.some(({ state }) => state === "completed");
  const waits: JobWaits = {
    ...before,
    // Of several waits for a signal, the one with the highest round takes it.
    open: open.map((wait) => ({
      ...withoutLateSignals(wait, history, mailbox),
      round: open.filter(({ round }) => round < wait.round).length,
    })),
    begun: outcomes.length + open.length,
    ended: outcomes.length,
    seen: keptUpTo(before.seen),
    seenBeforeRevision: keptUpTo(before.seenBeforeRevision),
    notBegun: undefined,
    suspended: undefined,
    mailbox,
    endedSignals: undefined,
    rerun: orAbsent(retriedOf(history)),
    dropped: orAbsent(before.dropped?.filter((id) => kept.has(id))),
    cursors: orAbsent(before.cursors?.filter((use) => kept.has(stepId(use)))),
    checkpointFinal: undefined,
    hasSkippedItems: outcomes.some(({ options }) => options?.firstSkipped) || undefined,
    failedCalls: staying(before.failedCalls),
    earlierFailedCalls: staying(before.earlierFailedCalls),
    keyedFailedCalls: staying(before.keyedFailedCalls),
    laterSleeps: orAbsent(before.laterSleeps?.filter((id) => kept.has(id))),
    undos: orAbsent(readyUndosOf(history, numbers)),
    undone: undefined,
    keptChild: outcomes.some(({ name }) => name === before.keptChild) && !wasUndone
      ? before.keptChild
      : undefined,
    // As in any retry after undos, the job gets another idempotency key.
    ...(wasUndone && {
      undoRounds: (before.undoRounds ?? 0) + 1,
      redoneAtMs: rerun.atMs,
      otherStepsKey: otherStepsKeyOf(job),
      sparedChildren: orAbsent(
        [...outcomes, ...open].flatMap(({ child, sinceMs }) =>
          child === undefined || isReplacedChild(before, child, sinceMs) ? [] : child
        ),
      ),
    }),
    ...(repaired.length > 0 && { itemPages: withRepairPages(before, repaired) }),
    stepKeys: orAbsent(stepKeysOf(history)),
    keptCalls: Object.keys(history.keptCalls).length > 0 ? history.keptCalls : undefined,
    fromStep: fromStepOf(history),
    reruns: [...before.reruns ?? [], rerun].slice(-RERUNS_KEPT_MAX),
  };
  if (utf8Bytes(JSON.stringify(waits)) > WAITS_BYTES_MAX) throw tooLarge();
  return {
    waits,
    lines: history.lines.flatMap((line, at) =>
      isCopied(line) ? copyOf(line, { at, numbers, reordered }) : []
    ),
    begun: orAbsent(job.begun?.filter((use) => kept.has(stepId(use))).map((use) => reordered(use))),
    discards: orAbsent(history.lines.flatMap((line) => isCopied(line) ? [] : emitterOf(line))),
  };
}

/** The tries that stay in the history, and run again as in any retry, unless the rerun begins at their fallback. */
export function retriedOf({ job, lines, cut }: CutHistory): RerunTry[] {
  const steps = new Map(cut.keptSteps.map((step) => [step.id, step]));
  const { waits = NO_WAITS, begun } = takenOver(job);
  return checkedRerun(lines, summaryOf(waits, begun))?.filter(([name, turn]) => {
    const step = steps.get(stepId({ name, turn }));
    return step !== undefined && !cut.targets.some((later) => isFallback(later, step, lines));
  }) ?? [];
}

/** The step of this line, if it has chunks in the job's stream. */
function emitterOf(line: HistoryLine): string[] {
  if ("wait" in line) return [];
  const [name, , turn = 1, effects] = line.step;
  return effects?.emitted === undefined ? [] : [stepOf({ name, turn })];
}

/** Lists the journals of the new outcomes, so that they are copied and deleted with the job's others. */
function withRepairPages(
  { itemPages }: JobWaits,
  repaired: readonly OpenWait[],
): Record<string, number> {
  const pages = { ...itemPages };
  for (const { fanOut } of repaired) {
    pages[fanOut!.repair!.to] = Math.ceil(fanOut!.total / ITEMS_PER_PAGE_MAX);
  }
  return pages;
}

/** Tells whether the step has a result that is still in force, or was undone. */
export function hasTakenEffect(step: Entry, { job, undos }: CutHistory): boolean {
  const { name, turn, last } = step;
  const isUndone = undos.some((undo) =>
    undo.state === "completed" && isOfStep(undo) && useKeyOf(undo) === useKeyOf(step)
  );
  if (isUndone || last === undefined || last.error !== undefined) return isUndone;
  // One that a retry runs again has its new key already.
  return !isToRerun(job.waits?.rerun ?? [], [name, turn, last.try ?? 1], step.delivered?.atMs);
}

/** Tells whether the step or call of this undo is in the history, and is discarded. */
export function isDiscarded(undo: StepUndo, { kept }: Cut): boolean {
  const kind = undo.outcome === undefined ? "step" : "call";
  return !undo.superseded && !kept.has(waitId({ ...undo, kind }));
}

export function outcomesOf(lines: readonly HistoryLine[]): EndedWait[] {
  return lines.flatMap((line) => "wait" in line ? line.wait : []);
}

function isOfStep({ outcome, superseded }: StepUndo): boolean {
  return outcome === undefined && !superseded;
}

function orAbsent<Item>(items: readonly Item[] | undefined): readonly Item[] | undefined {
  return items?.length ? items : undefined;
}

/** Makes the order of a step or wait refer only to lines that are copied. `at`: its own line, if it has one. */
type Reorder = <Use extends Pick<OpenWait, "after" | "afterSteps">>(use: Use, at?: number) => Use;

function reordererOf(
  lines: readonly HistoryLine[],
  isCopied: (line: HistoryLine) => boolean,
): Reorder {
  const [ids, copied] = [lines.map(idOfLine), lines.map(isCopied)];
  const steps = lines.flatMap((line) => "step" in line ? isCopied(line) : []);
  const lastCopied = (upTo: number) => upTo < 0 ? "" : ids[copied.lastIndexOf(true, upTo)] ?? "";
  return (use, at = lines.length) => {
    const { after, afterSteps } = use;
    return {
      ...use,
      ...(after !== undefined && { after: lastCopied(lineOfAfter(ids, { after, at })) }),
      ...(afterSteps !== undefined &&
        { afterSteps: steps.slice(0, afterSteps).filter(Boolean).length }),
    };
  };
}

/** The new journal is in the order of delivery, so its steps need no positions. */
function copyOf(
  line: Outline,
  { at, numbers, reordered }: {
    at: number;
    numbers: ReadonlyMap<number, number>;
    reordered: Reorder;
  },
): Outline {
  if ("wait" in line) {
    return {
      ...line,
      wait: { ...reordered(line.wait, at), number: numbers.get(line.wait.number)! },
    };
  }
  const [name, result, turn, placed] = line.step;
  if (placed === undefined) return line;
  const { position: _, ...effects } = placed;
  return { ...line, step: [name, result, turn, reordered(effects, at)] };
}

/** (rerun.P1) A signal has come before its wait's time-out, however late the job looked at it. */
function takenSignalsOf({ lines, cut }: CutHistory): Signal[] {
  return outcomesOf(lines).flatMap((wait) => {
    const { signal: name, result: body, tookKeyless, endedAtMs, untilMs = Infinity } = wait;
    if (name === undefined || body === undefined || cut.kept.has(waitId(wait))) return [];
    const key = tookKeyless ? undefined : keyOf(wait.name);
    const strict = wait.strict ?? tookKeyless;
    return {
      name,
      body,
      atMs: Math.min(endedAtMs, untilMs),
      ...(key !== undefined && { key }),
      ...(strict && { strict }),
    };
  });
}

/** (job.R2) `numbers`: the new numbers of the outcomes that stay. */
function readyUndosOf(history: CutHistory, numbers: ReadonlyMap<number, number>): StepUndo[] {
  const { undos, lines, cut } = history;
  const built = undos.find((undo) =>
    undo.state === "completed" &&
    (!undo.superseded && !isDiscarded(undo, cut) ||
      undo.outcome === undefined && keptInside(undo, cut).length > 0)
  );
  if (built !== undefined) { // (rerun.P2)
    throw new Obstacle(
      "an earlier step was undone, so a rerun would build on an undone step",
      `${titleOf(built)} was undone, so no later step can build on it: rerun the job from there ` +
        `or earlier, or ${otherRetry(history.job)}`,
    );
  }
  // Beyond the lines of the undos of all other calls.
  let lastLine = Math.max(2 * JOURNAL_LINES_MAX, ...undos.map(({ line }) => line));
  return undos.filter(({ state }) => state === "ready").map((undo): StepUndo => {
    if (undo.superseded) return undo;
    if (undo.outcome === undefined) {
      return isDiscarded(undo, cut) ? { ...undo, superseded: true } : undo;
    }
    const wait = outcomesOf(lines).find(({ number }) => number === undo.outcome)!;
    if (numbers.has(wait.number)) return undoOfCall(wait, numbers.get(wait.number)!);
    const job = { ...wait.undo!, job: { ...wait.undo!.job, payload: wait.result ?? "null" } };
    return { ...undo, line: ++lastLine, outcome: 0, superseded: true, job };
  });
}

/** (waits.K1) The keys that stay are listed too, because the job's own may change, now or after later undos. */
function stepKeysOf(history: CutHistory): KeySuffix[] {
  const { job, undos, cut: { keptSteps, discardedSteps } } = history;
  const isDone = (step: Entry) => hasTakenEffect(step, history);
  const known = new Set([...keptSteps, ...discardedSteps].map(useKeyOf));
  // An attempt may have broken off between a step's undo and its result.
  const unstored = undos.filter((undo) =>
    undo.state === "completed" && isOfStep(undo) && !known.has(useKeyOf(undo))
  );
  for (const use of unstored) known.add(useKeyOf(use));
  const unreached = job.waits?.stepKeys?.filter((use) => !known.has(useKeyOf(use))) ?? [];
  const unfinished = [...keptSteps, ...discardedSteps].filter((step) => !isDone(step));
  const suffix = `#${nextRunOf(job)}`;
  return [
    ...presentKeysOf(job, [...unreached, ...unfinished]),
    ...[...discardedSteps.filter(isDone), ...unstored].map(({ name, turn }) => ({
      name,
      turn,
      suffix,
    })),
  ];
}

/** (job.R3) */
function fromStepOf({ job, cut, earlierJobs: jobs }: CutHistory): FromStep {
  const { resubmitting = [], awaited = [], children = [] } = job.waits?.fromStep ?? {};
  const submitted = submittedIdsOf(job);
  const run = nextRunOf(job);
  const again = submitted.length > 0 ? submittersOf(cut).map((use) => ({ ...use, run })) : [];
  const lasting = awaitedOf(job.waits ?? NO_WAITS).filter((wait) =>
    wait.kind === "signal" || cut.kept.has(waitId(wait))
  );
  return {
    firstRun: firstRunOf(job),
    submitted,
    children: orAbsent([
      ...new Set([
        ...children,
        ...cut.targets.flatMap(({ kind, id }) => kind === "step" ? [] : id),
      ]),
    ]),
    earlier: { jobs },
    // A rerun that hasn't begun has yet to come to those of the one before.
    awaited: job.finishedAtMs === null
      ? orAbsent(isBlockedBy(job, "waits") ? lasting.map(waitId) : awaited)
      : undefined,
    resubmitting: [
      ...new Map([...resubmitting, ...again].map((one) => [useKeyOf(one), one])).values(),
    ],
  };
}

/** The discarded steps that have called `ctx.submit`, once for each call. */
export function submittersOf({ discardedSteps }: Cut): StepUse[] {
  return discardedSteps.flatMap(({ last }) => last?.submitted ?? [])
    .flatMap(({ step }) => step === undefined ? [] : { name: step[0], turn: step[1] });
}
