/**
 * StoredBatches: reads the calls of `ctx.submit` that versions up to 0.10.0 stored with a checkpoint.
 *
 * Each batch is a step of its own, which was stored just before its checkpoint, and which that checkpoint's note names.
 * A job's id comes from its call's `key`, or else from its place, so the node makes one job of two calls in one place.
 *
 * Invariant: handler.SB1. No call takes a stored one's place unless it is that call, and none that may be a stored one
 * takes another place unless an operator has accepted that.
 * @module
 */
import { keyOf } from "../../actors/job/attempt/keys.ts";
import { isBatch } from "../../actors/job/attempt/waits.ts";
import type { JobRequestCall } from "../../actors/job/submitting/submit_call.ts";
import { JSON } from "../attempt/primordials.ts";
import { repeatedSubmission, type ReplayMismatchError } from "../replay/mismatches.ts";
import { isOver, type StoredTry } from "./step_history.ts";

/** What is stored with a checkpoint. */
export interface Note {
  /** The length of the history at the checkpoint. */
  readonly position?: number;
  /** See {@link StoredBatches.keys}. */
  readonly submitted?: readonly number[] | undefined;
}

interface Replay {
  /** The handler has read a stored checkpoint, so the places of its calls say nothing. */
  readonly hasResumed: boolean;
  readonly accepts: (mismatch: ReplayMismatchError) => boolean;
}

export class StoredBatches {
  /** The keys of those that belong to the job's checkpoint. Every later note names them again. */
  readonly keys: number[] = [];
  /** What every attempt submits at its start. */
  readonly calls: JobRequestCall[] = [];
  /** Those of the calls without a key that the handler hasn't made again. */
  readonly #unrepeated: Set<JobRequestCall>;
  readonly #places: ReadonlySet<string>;

  /** A note without `submitted` stands for all batches before its position. */
  constructor(tries: readonly StoredTry[], { submitted, position = 0 }: Note) {
    const isOfEndedStep = ({ step: [name, turn] = ["", 0, 0] }: JobRequestCall) =>
      tries.some((one) => one.name === name && one.turn === turn && isOver(one.step));
    for (const { name, step } of tries.filter(({ name }) => isBatch(name))) {
      const key = Number(keyOf(name));
      const belongs = submitted?.includes(key) ?? step.position < position;
      if (belongs) this.keys.push(key);
      // The handler makes the calls of another batch again, unless their step has ended.
      this.calls.push(...belongs ? step.submitted : step.submitted.filter(isOfEndedStep));
    }
    this.#unrepeated = new Set(this.calls.filter((call) => !jobOf(call).hasKey));
    this.#places = new Set(Array.from(this.#unrepeated, placeOf));
  }

  /** The call to send (handler.SB1). `next` gives the handler's call its next place each time. */
  place(
    next: () => JobRequestCall,
    { hasResumed, accepts }: Replay,
  ): JobRequestCall | ReplayMismatchError {
    let call = next();
    const { name, hasKey } = jobOf(call);
    if (hasKey) return call;
    const stored = [...this.#unrepeated];
    const there = hasResumed ? undefined : stored.find((one) => placeOf(one) === placeOf(call));
    if (there !== undefined && isEqual(there, call)) {
      this.#unrepeated.delete(there);
      return call;
    }
    if (
      there !== undefined && jobOf(there).name === name || stored.some((one) => isEqual(one, call))
    ) {
      const mismatch = repeatedSubmission(name);
      if (!accepts(mismatch)) return mismatch;
    }
    while (this.#places.has(placeOf(call))) call = next();
    return call;
  }
}

function jobOf({ request }: JobRequestCall): { name: string; hasKey: boolean } {
  const { name, id, key = id } = JSON.parse(request);
  return { name, hasKey: key !== undefined };
}

function isEqual(one: JobRequestCall, other: JobRequestCall): boolean {
  return one.request === other.request && one.payload === other.payload;
}

function placeOf({ step, number }: JobRequestCall): string {
  return JSON.stringify(step ?? number);
}
