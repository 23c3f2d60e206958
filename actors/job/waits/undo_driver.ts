/**
 * UndoDriver: reads from a job's journals what it needs to begin its next undo.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { itemId } from "../submitting/child_ids.ts";
import type { Submission } from "../submitting/submission.ts";
import { isMarker, type StepTry, waitId } from "../attempt/waits.ts";
import { callsToReplace } from "./failed_calls.ts";
import {
  decodeLine,
  type HistoryLine,
  stepStream,
  withoutValues,
} from "../attempt/step_journal.ts";
import { readJournal } from "../attempt/journal_driver.ts";
import type { StepUse } from "../attempt/step_starts.ts";
import type { KeptStep } from "../attempt/attempt.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import {
  type EndedWait,
  type JobWaits,
  type StepUndo,
  type UndoLine,
  type UndoneHistory,
  undoStream,
} from "./state.ts";

interface Journals extends Pick<ActorSystem, "journal"> {
  /** Undefined if there is no such job. */
  job(id: ActorId): Promise<JobState | undefined>;
}

/** The message that begins `undo`; undefined: the job has changed, and that line is gone. */
export async function readUndo(
  system: Journals,
  { id, job, undo }: { id: ActorId; job: JobState; undo: StepUndo },
): Promise<JobMessage | undefined> {
  const { run, waits } = job;
  const child = await readJob(system, { id, job, undo });
  if (child === undefined) return undefined;
  const history = waits === undefined || waits.undone
    ? undefined
    : await readUndone(system, { id, job, waits });
  return { kind: "undo-next", run, line: undo.line, child, history };
}

async function readJob(
  system: Journals,
  { id, job, undo }: { id: ActorId; job: JobState; undo: StepUndo },
): Promise<Submission | undefined> {
  if (undo.job !== undefined) return undo.job;
  if (undo.outcome === undefined) {
    const query = { id, stream: undoStream(job), after: undo.line - 1, limit: 1 };
    const [stored] = await system.journal(query);
    if (stored === undefined) return undefined;
    const { replaces: _, ...child }: UndoLine = JSON.parse(stored.text);
    return child;
  }
  // At least the outcomes before it come before it.
  for await (const line of linesOf(system, { id, run: job.run, after: undo.outcome - 1 })) {
    if (!("wait" in line) || line.wait.number !== undo.outcome) continue;
    const { undo: child, result = "null" } = line.wait;
    return child && { ...child, job: { ...child.job, payload: result } };
  }
}

/** A retry replaces the children that have not completed, so what these have done and not undone counts too. */
async function readUndone(
  system: Journals,
  { id, job, waits }: { id: ActorId; job: JobState; waits: JobWaits },
): Promise<UndoneHistory> {
  const lines = await readLines(system, id, job.run);
  const history = undoneHistoryOf(lines, waits.undos ?? []);
  if (history.kept !== undefined) return history;
  const failed = lines.flatMap((line) =>
    "wait" in line && line.wait.error && history.waits.includes(waitId(line.wait)) ? line.wait : []
  );
  for (const wait of [...waits.open, ...callsToReplace(waits, job.error), ...failed]) {
    const { child, name } = wait;
    const items = "fanOut" in wait ? wait.fanOut?.active : undefined;
    for (
      const childId of child === undefined ? [] : items?.map((at) => itemId(child, at)) ?? [child]
    ) {
      if (await hasKeptWork(system, childId)) return { ...history, kept: name };
    }
  }
  return history;
}

async function hasKeptWork(system: Journals, id: ActorId): Promise<boolean> {
  const job = await system.job(id);
  if (job === undefined) return false;
  const lines = await readLines(system, id, job.run);
  const undos = job.waits?.undos?.filter(({ state }) => state === "completed") ?? [];
  const isKept = (wait: EndedWait) => wait.child && !wait.error && !isUndoneBy(undos, wait);
  return lines.some((line) => "wait" in line && isKept(line.wait)) ||
    undoneHistoryOf(lines, undos, { isAfter: true }).kept !== undefined;
}

/** Without their results. */
async function readLines(system: Journals, id: ActorId, run?: number): Promise<HistoryLine[]> {
  const found: HistoryLine[] = [];
  for await (const line of linesOf(system, { id, run, after: 0 })) found.push(withoutValues(line));
  return found;
}

async function* linesOf(
  system: Journals,
  { id, run, after }: { id: ActorId; run: number | undefined; after: number },
): AsyncGenerator<HistoryLine> {
  for await (const { text } of readJournal(system, { id, stream: stepStream(run), after })) {
    const line = ifReadable(() => decodeLine(text));
    if (line !== undefined) yield line;
  }
}

function isUndoneBy(undos: readonly StepUndo[], { number }: EndedWait): boolean {
  return undos.some(({ outcome }) => outcome === number);
}

/** `isAfter`: all lines count, also those before the first undone step. */
function undoneHistoryOf(
  lines: readonly HistoryLine[],
  undos: readonly StepUndo[],
  { isAfter = false } = {},
): UndoneHistory {
  const last = new Map<string, KeptStep>();
  for (const line of lines) {
    if ("step" in line) last.set(useOf(line.step[0], line.step[2]), line.step);
  }
  const undone = new Set(
    undos.filter(({ outcome, superseded }) => outcome === undefined && !superseded)
      .map(({ name, turn }) => useOf(name, turn)),
  );
  for (const use of [...undone]) {
    for (const [name, turn] of last.get(use)?.[3]?.inner ?? []) undone.add(useOf(name, turn));
  }
  const steps: StepTry[] = [];
  const failed: StepUse[] = [];
  const waits: string[] = [];
  let kept: string | undefined;
  for (const line of lines) {
    if ("wait" in line) {
      const { kind, name, result, error } = line.wait;
      const isUndone = isUndoneBy(undos, line.wait);
      isAfter ||= isUndone;
      if (isUndone) waits.push(waitId(line.wait));
      else if (isAfter && kind === "signal" && result !== undefined) kept ??= name;
      else if (isAfter && (kind === "signal" || error !== undefined)) waits.push(waitId(line.wait));
      continue;
    }
    const [name, , turn = 1, effects] = line.step;
    if (last.get(useOf(name, turn)) !== line.step || isMarker(name)) continue;
    const isUndone = undone.has(useOf(name, turn));
    isAfter ||= isUndone;
    if (!isAfter) continue;
    if (isUndone || effects?.error !== undefined) steps.push([name, turn, effects?.try ?? 1]);
    else kept ??= name;
    if (!isUndone && effects?.error !== undefined) failed.push({ name, turn });
  }
  return { steps, failed, waits, kept, skipped: skippedOf([...last.values()]) };
}

function skippedOf(steps: readonly KeptStep[]): string | undefined {
  const inner = new Set(steps.flatMap((step) => step[3]?.inner.map((use) => useOf(...use)) ?? []));
  return steps.find(([name, , turn, effects]) => effects?.nested && !inner.has(useOf(name, turn)))
    ?.[0];
}

function useOf(name: string, turn = 1): string {
  return `${turn} ${name}`;
}
