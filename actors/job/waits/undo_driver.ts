/**
 * UndoDriver: reads from a job's journals what it needs to begin its next undo.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { itemId } from "../submitting/child_ids.ts";
import type { Submission } from "../submitting/submission.ts";
import { isMarker, type StepTry, waitId } from "../attempt/waits.ts";
import { keyOf } from "../attempt/keys.ts";
import { causesOf } from "./failed_calls.ts";
import type { HistoryLine } from "../attempt/step_journal.ts";
import type { StepUse } from "../attempt/step_starts.ts";
import type { KeptStep } from "../attempt/attempt.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import {
  childWaitsOf,
  hasSucceeded,
  type Histories,
  type History,
  linesOf,
  readKeptCalls,
  readKeptKeys,
  readLines,
} from "./kept_keys_driver.ts";
import {
  completedItemsOf,
  type EndedWait,
  type JobWaits,
  type OpenWait,
  type StepUndo,
  type UndoLine,
  type UndoneHistory,
  undoStream,
} from "./state.ts";

/** The message that begins `undo`; undefined: the job has changed, and that line is gone. */
export async function readUndo(
  system: Histories,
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
  system: Histories,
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
  system: Histories,
  { id, job, waits }: { id: ActorId; job: JobState; waits: JobWaits },
): Promise<UndoneHistory> {
  const lines = await readLines(system, id, job.run);
  const history = undoneHistoryOf(lines, waits.undos ?? []);
  if (history.kept !== undefined) return history;
  const order = new Order({ job, lines });
  // The handler has not gone past these errors, though they may have come before the first undone step ended.
  const latest = waits.failedCalls?.map(waitId).filter((id) => !order.isFollowed(id)) ?? [];
  const ended = [...new Set([...history.waits, ...latest])];
  const again = new Set([
    ...ended,
    ...[...waits.open, ...causesOf(job)].map(waitId),
  ]);
  for (const wait of childWaitsOf({ job, lines })) {
    if (!again.has(waitId(wait)) || hasSucceeded(wait)) continue;
    if (await leavesWork(system, wait)) return { ...history, kept: wait.name };
  }
  const handled = order.handledErrors(); // (waits.U5)
  const staying = new Set(history.failed?.map(stepIdOf)).intersection(handled);
  return {
    ...history,
    steps: history.steps.filter(([name, turn]) => !staying.has(stepIdOf({ name, turn }))),
    waits: ended.filter((id) => !handled.has(id)),
    calls: await readKeptCalls(system, { job, lines }, (id) => again.has(id) && !handled.has(id)),
  };
}

/** A step or wait, as it was last stored. */
interface Stored extends Pick<OpenWait, "name" | "after"> {
  readonly at: number;
  readonly hasFailed: boolean;
}

/** What the handler had got when it began its steps and children. */
class Order {
  readonly #job: JobState;
  readonly #stored = new Map<string, Stored>();
  readonly #unfinished: readonly Pick<Stored, "name" | "after">[];

  constructor({ job, lines }: History) {
    this.#job = job;
    lines.forEach((line, at) => {
      if ("wait" in line) {
        const { name, after, child, error } = line.wait;
        this.#stored.set(waitId(line.wait), {
          at,
          name,
          after,
          hasFailed: Boolean(child && error),
        });
      } else {
        const [name, , turn = 1, { after, error } = {}] = line.step;
        this.#stored.set(stepIdOf({ name, turn }), { at, name, after, hasFailed: Boolean(error) });
      }
    });
    this.#unfinished = [...job.begun ?? [], ...job.waits!.open.filter(({ child }) => child)];
  }

  /** Tells whether one of `among` began after the handler had got this outcome. The items of a loop don't count for each other. */
  isFollowed(id: string, among = [...this.#stored.values(), ...this.#unfinished]): boolean {
    const own = this.#stored.get(id);
    const key = own && keyOf(own.name);
    return own !== undefined &&
      among.some(({ name, after = "" }) =>
        (this.#stored.get(after)?.at ?? -1) >= own.at &&
        (key === undefined || (keyOf(name) ?? key) === key)
      );
  }

  /**
   * The ids of the failed steps and calls that the job has not failed for, and after whose errors it began a step or
   * child that has not succeeded. If one of them succeeded in a retry, it could repeat the effect of that fallback.
   */
  handledErrors(): ReadonlySet<string> {
    const failed = [...this.#stored].filter(([, { hasFailed }]) => hasFailed);
    const inDoubt = [...failed.map(([, one]) => one), ...this.#unfinished];
    const handled = new Set(failed.map(([id]) => id).filter((id) => this.isFollowed(id, inDoubt)));
    for (const wait of [...causesOf(this.#job), ...this.#job.waits!.open]) {
      handled.delete(waitId(wait));
    }
    return handled;
  }
}

function stepIdOf({ name, turn }: StepUse): string {
  return waitId({ kind: "step", name, turn });
}

/** For a wait that has not succeeded. Items pass on no keys, because a fan-out that begins again may have other items. */
async function leavesWork(system: Histories, wait: OpenWait | EndedWait): Promise<boolean> {
  const fanOut = "fanOut" in wait ? wait.fanOut : undefined;
  if (fanOut === undefined) return await hasKeptWork(system, wait.child!);
  if (fanOut.failed > 0 || completedItemsOf(fanOut) > 0) return true;
  for (const id of fanOut.active.map((index) => itemId(wait.child!, index))) {
    if ((await system.job(id))?.startedAtMs === null) continue;
    const keys = await readKeptKeys(system, id);
    if (keys === undefined || Object.keys(keys).length > 0) return true;
    if (await hasKeptWork(system, id)) return true;
  }
  return false;
}

async function hasKeptWork(system: Histories, id: ActorId): Promise<boolean> {
  const job = await system.job(id);
  if (job === undefined) return false;
  if (job.waits?.continuedAtMs !== undefined) return true;
  const lines = await readLines(system, id, job.run);
  // A new child would try the first choice again, although its fallback may have had an effect (waits.U5).
  if (job.waits !== undefined && new Order({ job, lines }).handledErrors().size > 0) return true;
  const undos = job.waits?.undos?.filter(({ state }) => state === "completed") ?? [];
  if (undoneHistoryOf(lines, undos, { isAfter: true }).kept !== undefined) return true;
  for (const wait of childWaitsOf({ job, lines })) {
    const isKept = "number" in wait && hasSucceeded(wait)
      ? !isUndoneBy(undos, wait)
      : await leavesWork(system, wait);
    if (isKept) return true;
  }
  return false;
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
