/**
 * Emitter: `ctx.emit`: gathers the chunks of an attempt's steps, and sends them to the node, one report at a time.
 *
 * Invariants: handler.EM1. Entries are stored in their order, and a step's chunks before its result. handler.EM2. A
 * refused report fails the attempt, since later entries would follow a gap.
 * Not here: discarding what is left at the attempt's end, which the job does (actors/job/stream/).
 * @module
 */
import {
  charsOfEntry,
  CHUNK_CHARS_MAX,
  EMIT_REPORT_MAX,
  type EmitEntry,
} from "../../actors/job/attempt/chunks.ts";
import type { WaitAnswer, WaitRequest } from "../../actors/job/attempt/waits.ts";
import { encodeJson } from "../attempt/json.ts";
import { Error, JSON, Object, Promise } from "../attempt/primordials.ts";
import { StepRefusedError } from "./options.ts";
import type { StepScope } from "./scope.ts";

/** The time from one report to the next, unless that is full or a step waits for it, ms. */
const EVERY_MS = 100;

const OUTSIDE_OF_STEP =
  "ctx.emit must be called inside a step, so that the text of a failed try can be taken back: " +
  'await ctx.step("answer", async () => { await ctx.emit(value); }). A listener on a connection ' +
  "that was opened outside of the step is outside too: read its events with `for await` instead";

export interface EmitterParts {
  readonly ask: (request: WaitRequest) => Promise<WaitAnswer>;
  readonly after: (ms: number, run: () => void) => () => void;
  /** Makes the attempt fail with this error, however its code ends. */
  readonly fail: (error: Error) => void;
}

/** Entries that are sent together. */
interface Batch {
  readonly entries: EmitEntry[];
  chars: number;
}

interface Waiter {
  readonly upTo: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class Emitter {
  readonly #parts: EmitterParts;
  /** Those that are not sent yet. All but the last are full. */
  readonly #batches: Batch[] = [];
  /** The numbers of the latest entry, and of the latest stored one. */
  #latest = 0;
  #stored = 0;
  #waiters: Waiter[] = [];
  /** What calls get while a full batch waits. */
  #room: Promise<void> | undefined;
  #isSending = false;
  #cancelPause: (() => void) | undefined;
  #failure: Error | undefined;

  constructor(parts: EmitterParts) {
    this.#parts = parts;
  }

  /** `scope`: the step whose code calls it, also if that has ended. */
  emit(scope: StepScope | undefined, chunk: unknown): Promise<void> {
    if (scope === undefined) {
      // A callback seldom awaits its call, and the job must not complete without these chunks.
      const error = new StepRefusedError(OUTSIDE_OF_STEP);
      this.#parts.fail(error);
      return Promise.reject(error);
    }
    const { name, turn } = scope;
    if (!scope.isOpen) {
      const late = new StepRefusedError(
        `ctx.emit was called after the step ${JSON.stringify(name)} had ended: let the step wait ` +
          "for all that it emits, for example with a `for await` loop instead of a callback",
      );
      return scope.hasThrown ? handled(Promise.reject(late)) : Promise.reject(late);
    }
    try {
      const failure = scope.failure ?? this.#failure;
      if (failure !== undefined) throw failure;
      const what = `a chunk of step ${JSON.stringify(name)}`;
      const value = encodeJson(chunk, { charsMax: CHUNK_CHARS_MAX, what });
      this.#add({ name, turn, value });
    } catch (error) {
      scope.fail(error as Error);
      return handled(Promise.reject(error));
    }
    scope.emitted = this.#latest;
    scope.noteChunks();
    if (!isFull(this.#batches[0])) return Promise.resolve();
    return this.#room ??= handled(this.stored(this.#latest).finally(() => this.#room = undefined));
  }

  /** Resolves when the entries up to this number are durable (handler.EM1). */
  stored(upTo: number): Promise<void> {
    if (upTo <= this.#stored) return Promise.resolve();
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiters.push({ upTo, resolve, reject });
      this.#send();
    });
  }

  /** The try has emitted, and its result is not stored. */
  discard({ name, turn }: StepScope): void {
    if (this.#failure === undefined) this.#add({ name, turn, discard: true });
  }

  /** The attempt has ended. */
  close(): void {
    this.#stop(new Error("the attempt is over"));
  }

  #add(entry: EmitEntry): void {
    let batch = this.#batches.at(-1);
    if (batch === undefined || isFull(batch)) this.#batches.push(batch = { entries: [], chars: 0 });
    batch.entries.push(entry);
    batch.chars += charsOfEntry(entry);
    this.#latest++;
    this.#send();
  }

  #send(): void {
    const batch = this.#batches[0];
    if (batch === undefined || this.#isSending) return;
    if (this.#cancelPause !== undefined && !isFull(batch) && this.#waiters.length === 0) return;
    this.#batches.shift();
    this.#isSending = true;
    this.#cancelPause?.();
    this.#cancelPause = this.#parts.after(EVERY_MS, () => {
      this.#cancelPause = undefined;
      this.#send();
    });
    const { entries } = batch;
    this.#parts.ask({ kind: "emit", first: this.#stored + 1, entries }).then(
      ({ refusal }) => refusal ? this.#refused(refusal) : this.#accepted(entries.length),
      (error) => this.#stop(error),
    );
  }

  #accepted(count: number): void {
    this.#stored += count;
    this.#isSending = false;
    for (const { upTo, resolve } of this.#waiters) if (upTo <= this.#stored) resolve();
    this.#waiters = this.#waiters.filter(({ upTo }) => upTo > this.#stored);
    this.#send();
  }

  /** (handler.EM2) */
  #refused({ message, retryable }: NonNullable<WaitAnswer["refusal"]>): void {
    if (this.#failure !== undefined) return;
    const error: Error = new StepRefusedError(`the stream was refused: ${message}`);
    this.#parts.fail(Object.assign(error, { retryable }));
    this.#stop(error);
  }

  #stop(error: Error): void {
    this.#failure ??= error;
    this.#batches.length = 0;
    this.#cancelPause?.();
    for (const { reject } of this.#waiters.splice(0)) reject(this.#failure);
  }
}

function isFull(batch: Batch | undefined): boolean {
  if (batch === undefined) return false;
  return batch.entries.length >= EMIT_REPORT_MAX.entries || batch.chars >= EMIT_REPORT_MAX.chars;
}

/** The step fails with the same error, so a call that nobody awaits needs no report of its own. */
function handled(promise: Promise<void>): Promise<void> {
  promise.catch(() => {});
  return promise;
}
