/**
 * HistoryGate: keeps the histories of the attempts that run on this node within its memory budget.
 *
 * Intuition: an attempt holds its history until it ends. One whose history doesn't fit is given back as never begun,
 * and its job waits in its handler's lane, without a slot. That lane then admits a job only with room for a history
 * like the last one, until a job that it admits needs none.
 *
 * Invariants: dispatch.HG1. A small history never waits. dispatch.HG2. Histories count for the first part of their
 * queue's name, so one namespace leaves room for the others. dispatch.HG3. Room that is held for a job which does not
 * start is given up.
 * @module
 */
import { type Claim, type MemoryBudget, SMALL_BYTES } from "../runtime/memory/budget.ts";
import type { DueEntry } from "../runtime/snapshot.ts";
import { queueOfLane } from "../actors/job/codec.ts";

/** Sizes that are remembered; beyond it they are learnt anew. */
const SIZES_MAX = 1_000;

/** An attempt whose history is being read. */
export interface ReadingAttempt {
  readonly token: string;
  readonly name: string;
  readonly lane: string;
}

/** One per node. */
export class HistoryGate {
  /** The size to expect of the next history, by handler and queue; only where one has not fitted. */
  readonly #expected = new Map<string, number>();
  /** Room for jobs that are being woken, by their ids, and that of attempts, by their tokens. */
  readonly #reserved = new Map<string, { readonly claim: Claim; readonly kind: string }>();
  readonly #held = new Map<string, Claim>();
  readonly #shut = new Set<string>();

  /** `open` is called for a lane that may have room now. */
  constructor(private readonly budget: MemoryBudget, open: (lane: string) => void) {
    budget.onFreed(() => {
      if (this.#shut.size === 0) return;
      const lanes = [...this.#shut];
      this.#shut.clear();
      // Not at once: room is also freed while lanes are being served.
      queueMicrotask(() => lanes.forEach((lane) => open(lane)));
    });
  }

  /** Reserves room for a job in the lane of the handler `name`; false: there is none. */
  admits({ id, lane }: DueEntry, name: string): boolean {
    const kind = kindOf({ name, lane });
    const bytes = this.#expected.get(kind);
    if (bytes === undefined || this.#reserved.has(id)) return true;
    const claim = this.#claimFor(lane);
    const fits = claim.resize(bytes);
    if (fits) this.#reserved.set(id, { claim, kind });
    else this.#shut.add(lane);
    return fits;
  }

  /** Why the jobs of this lane wait for room; null: they don't. */
  shortageOf(lane: string): string | null {
    return this.#shut.has(lane) ? "its stored steps wait for room in node.memoryBudgetMiB" : null;
  }

  /** A job that was admitted is not woken after all (dispatch.HG3). */
  withdrawn(id: string): void {
    this.#reserved.get(id)?.claim.resize(0);
    this.#reserved.delete(id);
  }

  /** The job's wake-up is over: room that no attempt has taken was not needed (dispatch.HG3). */
  settled(id: string): void {
    const reserved = this.#reserved.get(id);
    if (reserved === undefined) return;
    this.#expected.delete(reserved.kind);
    this.withdrawn(id);
  }

  /** The room of the job `id`, if it has any, is now that of its attempt. */
  began(id: string, token: string): void {
    const claim = this.#reserved.get(id)?.claim;
    if (claim === undefined) return;
    this.#reserved.delete(id);
    this.#held.set(token, claim);
  }

  /** So much of the attempt's history has been read; false: it doesn't fit (dispatch.HG1). */
  grown(attempt: ReadingAttempt, bytes: number): boolean {
    if (bytes <= SMALL_BYTES) return true;
    const claim = this.#held.get(attempt.token) ?? this.#claimFor(attempt.lane);
    this.#held.set(attempt.token, claim);
    if (bytes <= claim.bytes || claim.resize(bytes)) return true;
    if (this.#expected.size >= SIZES_MAX) this.#expected.clear();
    const kind = kindOf(attempt);
    this.#expected.set(kind, Math.max(2 * bytes, this.#expected.get(kind) ?? 0));
    return false;
  }

  /** The attempt's whole history has this size. */
  loaded(attempt: ReadingAttempt, bytes: number): void {
    const claim = this.#held.get(attempt.token);
    if (claim === undefined) return;
    const kind = kindOf(attempt);
    if (bytes <= SMALL_BYTES) this.#expected.delete(kind);
    else if (this.#expected.has(kind)) this.#expected.set(kind, bytes);
    claim.force(bytes);
  }

  ended(token: string): void {
    this.#held.get(token)?.release();
    this.#held.delete(token);
  }

  /** (dispatch.HG2) */
  #claimFor(lane: string): Claim {
    const [namespace] = (queueOfLane(lane) ?? "").split(".");
    return this.budget.claim(`jobs of ${namespace}`, "histories");
  }
}

function kindOf({ name, lane }: Omit<ReadingAttempt, "token">): string {
  return `${name} ${queueOfLane(lane)}`;
}
