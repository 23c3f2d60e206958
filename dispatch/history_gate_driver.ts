/**
 * HistoryGate: keeps the histories of the attempts that run on this node within its memory budget, and the large
 * payloads of all that it supervises.
 *
 * Intuition: an attempt holds its history until it ends. One whose history doesn't fit is given back as never begun,
 * and its job waits in its handler's lane, without a slot. That lane then admits a job only with room for a history
 * like the last one, until a job that it admits needs none. A job with a large payload is in a lane of its own from the
 * start, which admits it only with room for the largest: so it isn't even read before.
 *
 * Invariants: dispatch.HG1. A small history never waits. dispatch.HG2. Histories count for the first part of their
 * queue's name, so one namespace leaves room for the others. dispatch.HG3. Room that is held for a job which does not
 * start is given up. dispatch.HG4. A large payload or result counts until its job has handled the attempt's end; a
 * worker's payload only until that has shown that it has it.
 * @module
 */
import { type Claim, type MemoryBudget, SMALL_BYTES } from "../runtime/memory/budget.ts";
import { type DueEntry, isLargeLane } from "../runtime/snapshot.ts";
import { queueOfLane } from "../actors/job/codec.ts";
import { VALUE_BYTES_MAX } from "../actors/job/value_limit.ts";

/** Sizes that are remembered; beyond it they are learnt anew. */
const SIZES_MAX = 1_000;

/** An attempt whose history is being read. */
export interface ReadingAttempt {
  readonly token: string;
  readonly name: string;
  readonly lane: string;
}

/** The room of an attempt; `inputChars` of it are for its payload. */
interface Room {
  readonly claim: Claim;
  readonly inputChars: number;
}

/** One per node. */
export class HistoryGate {
  /** The size to expect of the next history, by handler and queue; only where one has not fitted. */
  readonly #expected = new Map<string, number>();
  /** Room for jobs that are being woken, by their ids, and that of attempts, by their tokens. */
  readonly #reserved = new Map<string, { readonly claim: Claim; readonly kind: string }>();
  readonly #held = new Map<string, Room>();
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

  /** Reserves room for a job in the lane of the handler `name`; false: there is none. No name: a worker gets its history. */
  admits({ id, lane }: DueEntry, name = ""): boolean {
    const kind = kindOf({ name, lane });
    const bytes = (this.#expected.get(kind) ?? 0) + (isLargeLane(lane) ? VALUE_BYTES_MAX : 0);
    if (bytes === 0 || this.#reserved.has(id)) return true;
    const claim = this.#claimFor(lane);
    const fits = claim.resize(bytes);
    if (fits) this.#reserved.set(id, { claim, kind });
    else this.#shut.add(lane);
    return fits;
  }

  /** Why the jobs of this lane wait for room; null: they don't. */
  shortageOf(lane: string): string | null {
    if (!this.#shut.has(lane)) return null;
    const what = isLargeLane(lane) ? "payload waits" : "stored steps wait";
    return `its ${what} for room in node.memoryBudgetMiB`;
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

  /** The room of the job `id`, if it has any, is now that of its attempt. `hasHistory`: {@link loaded} follows. */
  began(
    id: string,
    { token, lane, inputChars, hasHistory }: Omit<ReadingAttempt, "name"> & {
      readonly inputChars: number;
      readonly hasHistory: boolean;
    },
  ): void {
    const reserved = this.#reserved.get(id)?.claim;
    if (reserved === undefined && inputChars === 0) return;
    const claim = reserved ?? this.#claimFor(lane);
    this.#reserved.delete(id);
    this.#held.set(token, { claim, inputChars });
    if (!hasHistory || claim.bytes < inputChars) claim.force(inputChars);
  }

  /** So much of the attempt's history has been read; false: it doesn't fit (dispatch.HG1). */
  grown(attempt: ReadingAttempt, bytes: number): boolean {
    if (bytes <= SMALL_BYTES) return true;
    const { claim, inputChars } = this.#roomOf(attempt);
    if (inputChars + bytes <= claim.bytes || claim.resize(inputChars + bytes)) return true;
    if (this.#expected.size >= SIZES_MAX) this.#expected.clear();
    const kind = kindOf(attempt);
    this.#expected.set(kind, Math.max(2 * bytes, this.#expected.get(kind) ?? 0));
    return false;
  }

  /** The attempt's whole history has this size. */
  loaded(attempt: ReadingAttempt, bytes: number): void {
    const room = this.#held.get(attempt.token);
    if (room === undefined) return;
    const kind = kindOf(attempt);
    if (bytes <= SMALL_BYTES) this.#expected.delete(kind);
    else if (this.#expected.has(kind)) this.#expected.set(kind, bytes);
    room.claim.force(room.inputChars + bytes);
  }

  /** The attempt has ended, with a large result of this size or 0. True: {@link release} must follow (dispatch.HG4). */
  ended(attempt: Omit<ReadingAttempt, "name">, resultChars: number): boolean {
    const chars = resultChars + (this.#held.get(attempt.token)?.inputChars ?? 0);
    if (chars > 0) this.#roomOf(attempt).claim.force(chars);
    else this.release(attempt.token);
    return chars > 0;
  }

  release(token: string): void {
    this.#held.get(token)?.claim.release();
    this.#held.delete(token);
  }

  #roomOf({ token, lane }: Omit<ReadingAttempt, "name">): Room {
    return this.#held.getOrInsertComputed(
      token,
      () => ({ claim: this.#claimFor(lane), inputChars: 0 }),
    );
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
