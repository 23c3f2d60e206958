/**
 * Timeline: what a job's handler has done and waited for, in order, and what it waits for now.
 * @module
 */
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import type { WaitKind } from "../../actors/job/attempt/waits.ts";
import type { BegunStep } from "../../actors/job/attempt/step_starts.ts";
import { inOrder, keyOfTry } from "../../dispatch/history.ts";
import {
  decodeLine,
  type HistoryLine,
  stepStream,
  withoutValues,
} from "../../actors/job/attempt/step_journal.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { countsOf, countsOfResult } from "../../actors/job/waits/fan_out_counts.ts";
import {
  awaitedOf,
  type EndedWait,
  NEVER_MS,
  type OpenWait,
  type RerunRecord,
  type Signal,
  type StepUndo,
} from "../../actors/job/waits/state.ts";
import { firstChars } from "../../runtime/cut.ts";
import { actorId } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { readEach } from "./read_each.ts";

export type { StepUndo };

/** Longer results, and the stacks of errors, are left out, so that a whole timeline fits into one answer. */
export const TIMELINE_RESULT_CHARS_MAX = 4_096;
/** How much of the journal is in memory at once. */
const READ_BYTES = 1024 * 1024;

/** One step, wait or undo. Times are ms, wall clock. */
export interface TimelineEntry {
  readonly kind: "step" | "undo" | WaitKind;
  readonly name: string;
  readonly turn: number;
  /** Of a step, also for its undo; absent: the first. */
  readonly try?: number | undefined;
  /** `abandoned`: it has lost a race, or its job or attempt has ended. */
  readonly state: "waiting" | "running" | "abandoned" | "completed" | "timed-out" | "failed";
  readonly startedAtMs?: number | undefined;
  readonly endedAtMs?: number | undefined;
  readonly untilMs?: number | undefined;
  readonly signal?: string | undefined;
  readonly childId?: string | undefined;
  readonly children?: ChildCounts | undefined;
  /** JSON text; null: it is too long. */
  readonly result?: string | null | undefined;
  readonly error?: Pick<ErrorReport, "name" | "message"> | undefined;
}

/** The children of a fan-out. The id of each is `idPrefix` and the index of its item. */
export interface ChildCounts {
  readonly idPrefix: string;
  readonly total: number;
  readonly active: number;
  readonly completed: number;
  readonly failed: number;
  /** Absent: it has no `maxFailures`. */
  readonly skipped?: number;
}

export interface Timeline {
  /** Those that have ended, in the order in which the handler got them, then steps that are not stored, open waits, and undos. */
  readonly entries: readonly TimelineEntry[];
  readonly mailbox: readonly Signal[];
  /** The job's run: only the entries of this one are kept. */
  readonly run: number;
  /** When the run before it continued the job as new. */
  readonly continuedAtMs?: number | undefined;
  /** The rerun from a step with which this run began. */
  readonly rerun?: RerunRecord | undefined;
}

/** The timeline of the job, which was read before this call. */
export async function readTimeline(
  system: Pick<ActorSystem, "journal" | "readAll">,
  { id, job }: { readonly id: string; readonly job: JobState },
): Promise<Timeline> {
  const query = { id: actorId(id), stream: stepStream(job.run), limit: JOURNAL_LINES_MAX };
  const entries = new Map<HistoryLine, TimelineEntry>();
  for (let after = 0;;) {
    const lines = await system.journal({ ...query, after, bytesMax: READ_BYTES });
    if (lines.length === 0) break;
    after = lines.at(-1)!.n;
    for (const { text } of lines) {
      const line = ifReadable(() => decodeLine(text));
      // A wait that has ended since the job was read is among its open ones.
      if (line === undefined || "wait" in line && line.wait.number > (job.waits?.ended ?? 0)) {
        continue;
      }
      entries.set(withoutValues(line), "wait" in line ? endedEntry(line.wait) : stepEntry(line));
    }
  }
  const ended = inOrder([...entries.keys()]).map((line) => entries.get(line)!);
  const stored = new Set(ended.filter(({ kind }) => kind === "step").map(tryOf));
  const begun = job.begun?.filter((step) => !stored.has(tryOf(step))).map(begunEntry) ?? [];
  const open = job.waits?.open.map((wait) => openEntry(wait, job)) ?? [];
  return {
    entries: [...ended, ...begun, ...open, ...await undoEntries(system, job)],
    mailbox: job.waits?.mailbox ?? [],
    run: job.run ?? 1,
    continuedAtMs: job.waits?.continuedAtMs,
    rerun: job.waits?.fromStep && job.waits.reruns?.at(-1),
  };
}

/** The waits that the job's handler awaits now. */
export function waitingFor(job: JobState): readonly TimelineEntry[] {
  if (job.waits === undefined || job.finishedAtMs !== null) return [];
  return awaitedOf(job.waits).map((wait) => openEntry(wait, job));
}

/** The undos of a job that has failed or was cancelled, in the order in which they run. */
export function undosOf({ state, waits }: JobState): readonly StepUndo[] {
  return state === "failed" || state === "cancelled" ? waits?.undos?.toReversed() ?? [] : [];
}

/** Tells whether the job waits, or last waited, without a time limit: then it has no due time. */
export function isUntimed(job: JobState): boolean {
  return job.runAtMs === NEVER_MS;
}

/** Their times and errors are those of their jobs, as long as these are kept. */
async function undoEntries(
  system: Pick<ActorSystem, "readAll">,
  job: JobState,
): Promise<readonly TimelineEntry[]> {
  const undos = undosOf(job);
  const begun = undos.flatMap(({ jobId }) => jobId ?? []);
  const known = new Map<string | undefined, Partial<TimelineEntry>>();
  for await (const snapshot of readEach(system, begun)) {
    const own = snapshot.kind === JOB_KIND ? ifReadable(() => decodeJob(snapshot)) : undefined;
    if (own === undefined || own.purged) continue;
    // Whoever reads this job may have no access to another queue.
    const error = own.spec.queue === job.spec.queue ? own.error ?? undefined : undefined;
    known.set(snapshot.id, {
      startedAtMs: own.createdAtMs,
      endedAtMs: own.finishedAtMs ?? undefined,
      error: endOf(undefined, error).error,
    });
  }
  return undos.map(({ name, turn, try: tries, state, jobId }) => ({
    kind: "undo",
    name,
    turn,
    try: tries,
    state: state === "ready" ? "waiting" : state,
    childId: jobId,
    ...known.get(jobId),
  }));
}

function stepEntry({ step, atMs, times }: Extract<HistoryLine, { step: unknown }>): TimelineEntry {
  const [name, result, turn = 1, effects] = step;
  const endedAtMs = atMs && atMs - (times?.agoMs ?? 0);
  const entry = { kind: "step", name, turn, try: effects?.try, endedAtMs } as const;
  const start = times && { startedAtMs: endedAtMs! - times.runMs };
  return { ...entry, ...start, ...endOf(result, effects?.error) };
}

function begunEntry(step: BegunStep): TimelineEntry {
  const unfinished = step.endedAtMs === undefined ? "running" : "abandoned";
  return { kind: "step", ...step, state: step.error === undefined ? unfinished : "failed" };
}

function tryOf({ name, turn, try: tries = 1 }: Pick<BegunStep, "name" | "turn" | "try">): string {
  return keyOfTry([name, turn, tries]);
}

function endedEntry(wait: EndedWait): TimelineEntry {
  const { kind, result, error, endedAtMs } = wait;
  const entry = { ...factsOf(wait), endedAtMs };
  if (kind === "signal" && result === undefined) return { ...entry, state: "timed-out" };
  if (kind !== "each" || result === undefined) return { ...entry, ...endOf(result, error) };
  const counts = countsOfResult(JSON.parse(result));
  const idPrefix = wait.child === undefined ? "" : `${wait.child}-`;
  return { ...entry, state: "completed", children: { idPrefix, ...counts } };
}

function openEntry(wait: OpenWait, { finishedAtMs }: JobState): TimelineEntry {
  const state = wait.dormant || finishedAtMs !== null ? "abandoned" : "waiting";
  if (wait.fanOut === undefined) {
    return { ...factsOf(wait), state, error: endOf(undefined, wait.failure).error };
  }
  const counts = countsOf(wait.fanOut);
  return { ...factsOf(wait), state, children: { idPrefix: `${wait.child}-`, ...counts } };
}

function factsOf(
  { kind, name, turn, sinceMs, againMs, untilMs, signal, child }: OpenWait | EndedWait,
) {
  const childId = kind === "call" ? child : undefined;
  return { kind, name, turn, startedAtMs: againMs ?? sinceMs, untilMs, signal, childId };
}

function endOf(
  result: string | undefined,
  error: ErrorReport | undefined,
): Pick<TimelineEntry, "state" | "result" | "error"> {
  if (error !== undefined) {
    const message = firstChars(error.message, TIMELINE_RESULT_CHARS_MAX);
    return { state: "failed", error: { name: error.name, message } };
  }
  const isLong = result !== undefined && result.length > TIMELINE_RESULT_CHARS_MAX;
  return { state: "completed", result: isLong ? null : result };
}
