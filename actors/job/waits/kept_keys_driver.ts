/**
 * KeptKeysDriver: reads the idempotency keys that children pass on to the ones that replace them (waits.K2).
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { readJournal } from "../attempt/journal_driver.ts";
import {
  decodeLine,
  type HistoryLine,
  stepStream,
  withoutValues,
} from "../attempt/step_journal.ts";
import type { StepUse } from "../attempt/step_starts.ts";
import { isMarker, isToRerun, waitId } from "../attempt/waits.ts";
import type { JobState } from "../state.ts";
import { type EndedWait, type KeptCalls, type KeptKeys, NO_WAITS, type OpenWait } from "./state.ts";
import { jobKeyOf, keyPrefixOf, otherStepsKeyOf, presentKeysOf, useKeyOf } from "./step_keys.ts";

export interface Histories extends Pick<ActorSystem, "journal"> {
  /** Undefined if there is no such job. */
  job(id: ActorId): Promise<JobState | undefined>;
}

/** A job with its history, which needs no results. */
export interface History {
  readonly job: JobState;
  readonly lines: readonly HistoryLine[];
}

/** The job's `keptCalls` once the waits with these ids are to begin again. Rejects with `Fault`. */
export async function readKeptCalls(
  system: Histories,
  history: History,
  beginsAgain: (waitId: string) => boolean,
): Promise<KeptCalls> {
  const calls = new Map(Object.entries(history.job.waits?.keptCalls ?? {}));
  for (const wait of childWaitsOf(history)) {
    const id = waitId(wait);
    if (wait.kind !== "call" || !beginsAgain(id)) continue;
    if (hasSucceeded(wait)) calls.delete(id);
    else {calls.set(
        id,
        await readKeptKeys(system, wait.child!) ?? calls.get(id) ?? { job: wait.child },
      );}
  }
  return Object.fromEntries(calls);
}

/** Undefined: the child is deleted. Rejects with `Fault`. */
export async function readKeptKeys(system: Histories, id: ActorId): Promise<KeptKeys | undefined> {
  const job = await system.job(id);
  if (job === undefined) return undefined;
  // Its keys are those of a later run, and a new child begins with the first.
  if (job.waits?.continuedAtMs !== undefined) return {};
  const history = { job, lines: await readLines(system, id, job.run) };
  const { done, inDoubt } = stepsOf(history);
  const prefix = keyPrefixOf(id, job);
  const keepsOwn = !job.waits?.undos?.some(({ state }) => state === "completed");
  const other = keepsOwn ? job.waits?.otherStepsKey : otherStepsKeyOf(job);
  const steps = [
    ...presentKeysOf(job, inDoubt).map((key) => ({ ...key, prefix: key.prefix ?? prefix })),
    ...keepsOwn || other ? done.map((use) => ({ ...use, suffix: "" })) : [],
  ];
  const calls = await readKeptCalls(system, history, () => true);
  return {
    ...(keepsOwn && { job: jobKeyOf(id, job) }),
    ...(steps.length > 0 && { steps }),
    ...(other && { otherSteps: { ...other, prefix: other.prefix ?? prefix } }),
    ...(Object.keys(calls).length > 0 && { calls }),
  };
}

/** The job's calls and fan-outs, each as it was last begun. */
export function childWaitsOf({ job, lines }: History): (OpenWait | EndedWait)[] {
  const ended = lines.flatMap((line) => "wait" in line ? line.wait : []);
  const all = [...ended, ...job.waits?.open ?? []].filter(({ child }) => child !== undefined);
  return [...new Map(all.map((wait) => [waitId(wait), wait])).values()];
}

export function hasSucceeded(wait: OpenWait | EndedWait): boolean {
  return "number" in wait && wait.error === undefined;
}

/** The steps that have completed or were undone, and those that may have taken effect otherwise (waits.K1). */
function stepsOf({ job, lines }: History): Record<"done" | "inDoubt", StepUse[]> {
  const { rerun = [], cursors = [], stepKeys = [], undos = [] } = job.waits ?? NO_WAITS;
  const steps = new Map<string, StepUse & { readonly isDone: boolean }>();
  const note = ({ name, turn }: StepUse, isDone: boolean) =>
    steps.set(useKeyOf({ name, turn }), { name, turn, isDone });
  for (const use of [...job.begun ?? [], ...cursors, ...stepKeys]) note(use, false);
  for (const line of lines) {
    if ("wait" in line || isMarker(line.step[0])) continue;
    const [name, , turn = 1, effects] = line.step;
    const runsAgain = isToRerun(rerun, [name, turn, effects?.try ?? 1], line.atMs);
    note({ name, turn }, effects?.error === undefined && !runsAgain);
  }
  for (const undo of undos) {
    if (undo.state === "completed" && undo.outcome === undefined && !undo.superseded) {
      note(undo, true);
    }
  }
  const among = (wanted: boolean) =>
    [...steps.values()].flatMap(({ isDone, ...use }) => isDone === wanted ? use : []);
  return { done: among(true), inDoubt: among(false) };
}

/** Without their results. */
export async function readLines(
  system: Histories,
  id: ActorId,
  run?: number,
): Promise<HistoryLine[]> {
  const found: HistoryLine[] = [];
  for await (const line of linesOf(system, { id, run, after: 0 })) found.push(withoutValues(line));
  return found;
}

/** Passes over lines that can't be read. */
export async function* linesOf(
  system: Pick<Histories, "journal">,
  { id, run, after }: { id: ActorId; run: number | undefined; after: number },
): AsyncGenerator<HistoryLine> {
  for await (const { text } of readJournal(system, { id, stream: stepStream(run), after })) {
    const line = ifReadable(() => decodeLine(text));
    if (line !== undefined) yield line;
  }
}
