/**
 * Run: one call of a processor. What its job asks for meanwhile goes to the attempt's `ctx`.
 * @module
 */
import type { HandlerContext } from "../worker.ts";
import { NotSupportedError, warnOnce } from "./differences.ts";
import { clearingLineOf, linesOf } from "./job_log.ts";
import type { JobProgress } from "./options.ts";

const STATUS_CHARS_MAX = 1_024;
const CHECKPOINT_CHARS_MAX = 64 * 1_024;
const POSTPONED_MS_MIN = 1_000;

/** What changes of a job beside its state. It is stored in the checkpoint. */
export interface Notes {
  /** What a processor has given to `updateData`. */
  readonly data?: unknown;
  /** The attempts that no longer count, since a retry has reset them. */
  readonly reset?: { readonly made: number; readonly started: number } | undefined;
}

interface Checkpoint {
  readonly bullmq: Notes;
}

/** This process's runs whose processor hasn't ended, by their job's stored id. */
export const openRuns: Map<string, Run> = new Map();

export type Outcome = { readonly result: unknown } | { readonly thrown: unknown };

export class Run {
  /** Set when the processor has put its job back. */
  movedToMs: number | undefined;
  /** Set by `moveToCompleted` and `moveToFailed`. It counts, however the processor ends. */
  outcome: Outcome | undefined;
  /** Only a job from `getNextJob` has one. `release` resolves when the node has stored the job's move. */
  lock: { extend(ms: number): void; release(): Promise<void> } | undefined;
  /** What its processor gets. */
  job: { readonly token?: string } | undefined;
  /** Called when the node has stored a result or a failure. */
  onStored: (() => void) | undefined;
  isDiscarded: boolean = false;
  /** The processor has taken `job.ctx`, so its errors may be Orrery's own. */
  usesContext: boolean = false;
  isOver: boolean = false;
  /** Only then are its children read before it completes. */
  mayHaveOpenChildren: boolean = false;
  #lines = 0;

  constructor(readonly ctx: HandlerContext, readonly reset?: Notes["reset"]) {}

  /** It is the job's `status`, which outlasts the attempt. A percentage also moves the dashboard's bar. */
  async setProgress(progress: JobProgress): Promise<void> {
    if (JSON.stringify(progress ?? null).length > STATUS_CHARS_MAX) {
      throw new NotSupportedError("size", `progress of more than ${STATUS_CHARS_MAX} characters`);
    }
    const isPercent = typeof progress === "number" && progress >= 0 && progress <= 100;
    if (isPercent) await this.ctx.progress(progress);
    await this.ctx.status(asJson(progress));
  }

  log(line: string, keep: number | undefined): number {
    this.ctx.log(line);
    return this.#lines = Math.min(this.#lines + 1, linesOf(keep) || Infinity);
  }

  clearLog(keep: number | undefined): void {
    this.ctx.log(clearingLineOf(keep));
    this.#lines = Math.min(this.#lines, linesOf(keep));
  }

  /** A running job's payload can't change, so later runs find the data in its checkpoint. */
  async setData(data: unknown): Promise<void> {
    const text = JSON.stringify({ bullmq: { data, reset: this.reset } } satisfies Checkpoint);
    if (text.length > CHECKPOINT_CHARS_MAX) {
      throw new NotSupportedError("size", `\`updateData\` with ${text.length} characters`);
    }
    await this.ctx.checkpoint(JSON.parse(text), { keepLate: true });
  }

  moveTo(atMs: number): Promise<void> | undefined {
    // Callers compute the time from a moment ago.
    if (atMs < Date.now() + POSTPONED_MS_MIN * 0.9) warnOnce("short-delay");
    this.movedToMs = Math.max(0, atMs);
    return this.lock?.release();
  }

  finish(outcome: Outcome): Promise<void> | undefined {
    this.outcome ??= outcome;
    return this.lock?.release();
  }
}

/** Undefined: it is empty, or the processor's own. */
export function notesIn(checkpoint: unknown): Notes | undefined {
  return (checkpoint as Partial<Checkpoint> | null)?.bullmq;
}

/** BullMQ drops what JSON can't hold, where Orrery would refuse it or write more. */
export function asJson(value: unknown): unknown {
  if (value === undefined) return null;
  return typeof value === "string" ? value : JSON.parse(JSON.stringify(value) ?? "null");
}
