/**
 * KeptHistories: the steps and outcomes of the workflows that this worker has run lately, so that a node need send only
 * the new ones. The node decides how much of a kept history still holds.
 *
 * Invariants: worker.KH1. A history that a poll names stays until the next poll begins. worker.KH2. Then the rest are
 * within {@link KEPT_MAX}.
 * @module
 */
import type { StoredWaits } from "../../../actors/job/attempt/waits.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { Attempt, Step } from "./protocol.ts";

/** Their ids must fit into a header. */
export const KEPT_MAX = { histories: 32, chars: 16 * 2 ** 20, ms: 60_000 } as const;
/** A shorter history costs little to send. */
const CHARS_MIN = 8 * 1024;
/** What a step or an outcome counts beside its result. */
const ITEM_CHARS = 200;

type Item = Step | StoredWaits["ended"][number];

interface Kept {
  readonly id: string;
  readonly steps: readonly Step[];
  readonly ended: StoredWaits["ended"];
  readonly chars: number;
  readonly atMs: number;
}

/** One per session, which has one poll at a time. */
export class KeptHistories {
  /** By job, the oldest first. */
  readonly #kept = new Map<string, Kept>();
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #charsMin: number;

  constructor(clock: Pick<Clock, "monotonicMs">, charsMin = CHARS_MIN) {
    this.#clock = clock;
    this.#charsMin = charsMin;
  }

  /** Returns the poll's header `Kept-Histories`, if it needs one. */
  beginPoll(): string | undefined {
    if (this.#kept.size === 0) return undefined;
    const sinceMs = this.#clock.monotonicMs() - KEPT_MAX.ms;
    const ids: string[] = [];
    let room: number = KEPT_MAX.chars;
    for (const [jobId, { id, chars, atMs }] of [...this.#kept].reverse()) {
      if (ids.length < KEPT_MAX.histories && chars <= room && atMs > sinceMs) {
        ids.push(id);
        room -= chars;
      } else this.#kept.delete(jobId);
    }
    return ids.join(" ") || undefined;
  }

  /** The attempts of that poll's answer, with their whole histories. */
  complete(attempts: readonly Attempt[]): readonly Attempt[] {
    if (!attempts.some(({ keepAs }) => keepAs !== undefined)) return attempts;
    const whole = attempts.map((attempt) => this.#whole(attempt));
    for (const attempt of whole) this.#keep(attempt);
    return whole;
  }

  #whole(attempt: Attempt): Attempt {
    const { kept, jobId, steps = [], waits } = attempt;
    if (kept === undefined || waits === undefined) return attempt;
    const old = this.#kept.get(jobId)!; // (worker.KH1)
    return {
      ...attempt,
      steps: old.steps.slice(0, kept.steps).concat(steps),
      waits: { ...waits, ended: old.ended.slice(0, kept.ended).concat(waits.ended) },
    };
  }

  #keep({ keepAs: id, jobId, steps = [], waits }: Attempt): void {
    if (id === undefined || waits === undefined) return;
    const { ended } = waits;
    const chars = charsOf(steps) + charsOf(ended);
    this.#kept.delete(jobId);
    if (chars < this.#charsMin) return;
    this.#kept.set(jobId, { id, steps, ended, chars, atMs: this.#clock.monotonicMs() });
  }
}

function charsOf(items: readonly Item[]): number {
  return items.reduce((sum, item) => {
    const hasMore = item.error !== undefined || "submitted" in item && item.submitted?.length;
    return sum + ITEM_CHARS + (hasMore ? JSON.stringify(item) : item.result ?? "").length;
  }, 0);
}
