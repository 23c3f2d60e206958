/**
 * History: a job's stored steps and the outcomes of its waits, in the order in which its handler received them.
 *
 * That is the order of the journal, except for a step that names its position: an outcome may be stored while the step's
 * result is on its way, and a failed step is stored only when its handler goes on to wait.
 * @module
 */
import { keyOf } from "../actors/job/attempt/keys.ts";
import { Fault } from "../runtime/fault.ts";
import { JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import type { JournalLine } from "../runtime/store/port.ts";
import {
  isToRerun,
  type RerunTry,
  type StepTry,
  type StoredWaits,
  type WaitOutcome,
  type WaitSummary,
} from "../actors/job/attempt/waits.ts";
import type { AttemptOrder, KeptStep } from "../actors/job/attempt/attempt.ts";
import { type EndedWait, refOf } from "../actors/job/waits/state.ts";
import { decodeLine, type HistoryLine } from "../actors/job/attempt/step_journal.ts";
import { checkedRerun } from "./old_rerun.ts";

export interface History extends Pick<AttemptOrder, "restoresStatus"> {
  readonly steps: readonly KeptStep[];
  /** Absent: the job has had no waits and no signals. */
  readonly waits?: StoredWaits;
}

type StepLine = Extract<HistoryLine, { step: KeptStep }>;

/** The lines in the order of their delivery. */
export function inOrder(lines: readonly HistoryLine[]): readonly HistoryLine[] {
  const replaced = replacedSteps(lines);
  const ordered: HistoryLine[] = [];
  for (const line of lines) {
    if (replaced.has(line)) continue;
    const position = "step" in line ? line.step[3]?.position : undefined;
    if (position === undefined || position >= ordered.length) ordered.push(line);
    else ordered.splice(position, 0, line);
  }
  return ordered;
}

/**
 * All lines but one of each try of a step. A lost attempt's line may be stored while the next attempt runs the step again,
 * even after that one's line. The job has gone on with the result and the position that were reported last.
 */
function replacedSteps(lines: readonly HistoryLine[]): ReadonlySet<HistoryLine> {
  const replaced = new Set<HistoryLine>();
  // Most are the first try of their name's first use, and need no key to be made at each resumption.
  const [byName, byKey] = [new Map<string, StepLine>(), new Map<string, StepLine>()];
  for (const line of lines) {
    if (!("step" in line)) continue;
    const { step } = line;
    const isFirst = (step[2] ?? 1) === 1 && (step[3]?.try ?? 1) === 1;
    const latest = isFirst ? byName : byKey;
    const key = isFirst ? step[0] : tryKeyOf(step);
    const other = latest.get(key);
    const isLate = (line.atMs ?? Infinity) < (other?.atMs ?? -Infinity);
    if (other !== undefined) replaced.add(isLate ? line : other);
    if (!isLate) latest.set(key, line);
  }
  return replaced;
}

/** Tells one try of a step from all others of its job's run. */
export function tryKeyOf(step: KeptStep): string {
  return keyOfTry(tryOf(step));
}

export function tryOf([name, , turn = 1, effects]: KeptStep): StepTry {
  return [name, turn, effects?.try ?? 1];
}

export function keyOfTry([name, turn, tries]: StepTry): string {
  return `${turn} ${tries} ${name}`;
}

function withRerun({ step, atMs }: StepLine, rerun?: readonly RerunTry[]): KeptStep {
  if (rerun === undefined || !isToRerun(rerun, tryOf(step), atMs)) return step;
  const [name, result, turn, effects = { submitted: [], inner: [] }] = step;
  return [name, result, turn, { ...effects, again: true }];
}

/** A line of the journal with its number. */
export interface NumberedLine {
  readonly n: number;
  readonly line: HistoryLine;
}

export type DecodedLine = NumberedLine & JournalLine;

/** Throws a `corrupt` fault. */
export function decodeLines(lines: readonly JournalLine[]): DecodedLine[] {
  return lines.map(({ n, text }) => ({ n, text, line: decodeLine(text) }));
}

/** What an attempt gets of the journal `lines`, which was read after `summary`. Throws a `corrupt` fault. */
export function readHistory(
  lines: readonly NumberedLine[],
  summary: WaitSummary | undefined,
): History {
  const ordered = inOrder(lines.map(({ line }) => line));
  const rerun = summary && checkedRerun(ordered, summary);
  const steps = ordered.filter((line) => "step" in line).map((line) => withRerun(line, rerun));
  if (summary === undefined) return { steps };
  if ((lines[0]?.n ?? 1) > 1) {
    const message =
      `the job has more than ${JOURNAL_LINES_MAX} steps and waits, so the first ones ` +
      "are lost: retry it from the start";
    throw new Fault("step.decode", "corrupt", { message });
  }
  const open = new Map(summary.open.map((wait) => [wait.id, wait]));
  const dropped = new Set(summary.dropped);
  const ended: StoredWaits["ended"][number][] = [];
  const positionAfter = (outcomes: number | undefined) => {
    if (outcomes === undefined) return undefined;
    const next = ordered.findIndex((line) => "wait" in line && line.wait.number - 1 === outcomes);
    return next < 0 ? ordered.length : next;
  };
  ordered.forEach((line, position) => {
    if (!("wait" in line)) return;
    const outcome = outcomeOf(line.wait);
    const { number } = line.wait;
    if (number > summary.ended) open.delete(outcome.id);
    // A retry has opened this wait again, or discarded it: the outcome only keeps its place.
    if (open.has(outcome.id) || dropped.has(outcome.id)) return ended.push({ id: "", position });
    // A corrected result takes the place of the wrong one, so the call still wins the race that it has won.
    const wrong = isAgain(line.wait) ? ended.findLastIndex(({ id }) => id === outcome.id) : -1;
    if (wrong < 0 || ended[wrong]!.error) return ended.push(Object.assign(outcome, { position }));
    ended[wrong] = Object.assign(outcome, { position: ended[wrong]!.position });
    ended.push({ id: "", position });
  });
  const emptyBelow = positionAfter(summary.seenWithoutEmpty);
  const waits = {
    ended,
    open: [...open.values()],
    resumeAt: positionAfter(summary.seen),
    signals: summary.signals,
    ...(emptyBelow !== undefined && { emptyBelow }),
    ...(summary.notBegun && { notBegun: summary.notBegun }),
    ...(summary.cursors && { cursors: summary.cursors }),
    ...(summary.accepted && { accepted: summary.accepted }),
    ...(summary.isLoose && { isLoose: summary.isLoose }),
    ...(summary.lost && { lost: summary.lost }),
  };
  return { steps, waits };
}

/** Tells whether this is a call's result that follows an earlier outcome. */
function isAgain({ kind, againMs, error }: EndedWait): boolean {
  return kind === "call" && againMs !== undefined && error === undefined;
}

/** Steps from before the recorded order don't tell which status they have set, so a retry could set it back. */
export function restoresStatus({ staleStatus }: AttemptOrder, { steps }: History): boolean {
  return staleStatus === "rerun" ||
    staleStatus === "retry" && steps.every(([, , , effects]) => effects?.after !== undefined);
}

export function outcomeOf(wait: EndedWait): WaitOutcome {
  const strict = wait.tookKeyless
    ? { signalKey: "" }
    : wait.strict && { signalKey: keyOf(wait.name) ?? "" };
  const byKey = wait.byKey && { byKey: wait.byKey };
  return Object.assign(refOf(wait), strict, byKey, { result: wait.result, error: wait.error });
}
