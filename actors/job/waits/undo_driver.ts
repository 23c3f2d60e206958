/**
 * UndoDriver: reads from a job's journals what it needs to begin its next undo.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { waitId } from "../../continuation/waits.ts";
import {
  decodeLine,
  type HistoryLine,
  stepStream,
  withoutValues,
} from "../../dispatch/step_journal.ts";
import type { KeptStep, StepTry } from "../../executor/port.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type StepUndo, type UndoneHistory, undoStream } from "./state.ts";

type Journals = Pick<ActorSystem, "journal">;

/** How much of the journal of steps is in memory at once. */
const READ_BYTES = 1024 * 1024;

/** The message that begins `undo`; undefined: the job has changed, and that line is gone. */
export async function readUndo(
  system: Journals,
  { id, job, undo: { line } }: { id: ActorId; job: JobState; undo: StepUndo },
): Promise<JobMessage | undefined> {
  const { run, waits } = job;
  const [stored] = await system.journal({ id, stream: undoStream(run), after: line - 1, limit: 1 });
  if (stored === undefined) return undefined;
  const history = waits?.undone === undefined
    ? undoneHistoryOf(await readLines(system, id, run), waits?.undos ?? [])
    : undefined;
  return { kind: "undo-next", run, line, child: JSON.parse(stored.text), history };
}

/** Without their results. */
async function readLines(system: Journals, id: ActorId, run?: number): Promise<HistoryLine[]> {
  const query = { id, stream: stepStream(run), limit: JOURNAL_LINES_MAX, bytesMax: READ_BYTES };
  const found: HistoryLine[] = [];
  for (let after = 0;;) {
    const lines = await system.journal({ ...query, after });
    if (lines.length === 0) return found;
    after = lines.at(-1)!.n;
    for (const { text } of lines) {
      const line = ifReadable(() => decodeLine(text));
      if (line !== undefined) found.push(withoutValues(line));
    }
  }
}

function undoneHistoryOf(lines: readonly HistoryLine[], undos: readonly StepUndo[]): UndoneHistory {
  const last = new Map<string, KeptStep>();
  for (const line of lines) {
    if ("step" in line) last.set(useOf(line.step[0], line.step[2]), line.step);
  }
  const undone = new Set(undos.map(({ name, turn }) => useOf(name, turn)));
  for (const use of [...undone]) {
    for (const [name, turn] of last.get(use)?.[3]?.inner ?? []) undone.add(useOf(name, turn));
  }
  const steps: StepTry[] = [];
  const waits: string[] = [];
  let kept: string | undefined;
  let isAfter = false;
  for (const line of lines) {
    if ("wait" in line) {
      if (isAfter && line.wait.error !== undefined) waits.push(waitId(line.wait));
      continue;
    }
    const [name, , turn = 1, effects] = line.step;
    if (last.get(useOf(name, turn)) !== line.step) continue;
    const isUndone = undone.has(useOf(name, turn));
    isAfter ||= isUndone;
    if (!isAfter) continue;
    if (isUndone || effects?.error !== undefined) steps.push([name, turn, effects?.try ?? 1]);
    else kept ??= name;
  }
  return { steps, waits, kept };
}

function useOf(name: string, turn = 1): string {
  return `${turn} ${name}`;
}
