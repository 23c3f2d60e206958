/**
 * Holdings: a worker's tokens and the numbers of its polls, in memory that it shares with the heartbeat thread.
 *
 * Intuition: any handler may block the main thread, so the other one must have each token before its handler starts.
 * A message would wake it for every job; shared memory is read only when a heartbeat is due.
 *
 * Invariant: worker.H1. The attempts of a poll are started only if no heartbeat has called that poll finished without
 * listing them. Both threads take the open poll's number out of one cell, so only one of them gets it. Tokens are
 * written before their poll is finished, and read after that number.
 * @module
 */
import { Buffer } from "node:buffer";
import { ChurnMap } from "../../../runtime/memory/churn_map.ts";
import { HELD_MAX, POLL_ATTEMPTS_MAX, TOKEN_CHARS_MAX } from "./protocol.ts";

const TOKEN_BYTES_MAX = 2 * TOKEN_CHARS_MAX;
/** Beside its running attempt, each slot may have ended ones that await their verdicts. */
const TOKENS_PER_SLOT = 4;

export interface SharedHoldings {
  /** The number of the poll that is under way; 0: none, or it was given up. */
  readonly openPoll: BigInt64Array<SharedArrayBuffer>;
  readonly finishedPoll: BigInt64Array<SharedArrayBuffer>;
  /** 1: a large answer to the open poll is arriving, or being checked. */
  readonly transfer: Int32Array<SharedArrayBuffer>;
  /** Places of equal size for tokens, in UTF-16. */
  readonly tokens: SharedArrayBuffer;
  /** The bytes in each place; 0: it is free. */
  readonly sizes: Int32Array<SharedArrayBuffer>;
}

/** The main thread's side. */
export class Holdings {
  readonly shared: SharedHoldings;
  readonly #tokens: Buffer;
  readonly #places = new ChurnMap<string, number>();
  /** Places that were released. They are used first, so that most of the memory is never touched. */
  readonly #free: number[] = [];
  #tokensMax = 0;
  #polls = 0;

  constructor(concurrency: number) {
    // For the highest concurrency, because memory that the thread reads can't be replaced.
    const length = HELD_MAX;
    this.shared = {
      openPoll: new BigInt64Array(new SharedArrayBuffer(8)),
      finishedPoll: new BigInt64Array(new SharedArrayBuffer(8)),
      transfer: new Int32Array(new SharedArrayBuffer(4)),
      tokens: new SharedArrayBuffer(length * TOKEN_BYTES_MAX),
      sizes: new Int32Array(new SharedArrayBuffer(length * 4)),
    };
    this.#tokens = Buffer.from(this.shared.tokens);
    this.resize(concurrency);
  }

  resize(concurrency: number): void {
    this.#tokensMax = Math.min(HELD_MAX, TOKENS_PER_SLOT * concurrency + POLL_ATTEMPTS_MAX);
  }

  /** A poll may ask for so many attempts. */
  get room(): number {
    return Math.max(0, this.#tokensMax - this.#places.size);
  }

  /** False also if the heartbeat thread has given the poll up. */
  get hasOpenPoll(): boolean {
    return Atomics.load(this.shared.openPoll, 0) !== 0n;
  }

  /** Returns the number of a new poll; the one before must be finished. */
  openPoll(): number {
    Atomics.store(this.shared.openPoll, 0, BigInt(++this.#polls));
    return this.#polls;
  }

  /** Heartbeats are sent until the open poll is finished, so that the leases in its answer last. */
  beginTransfer(): void {
    Atomics.store(this.shared.transfer, 0, 1);
  }

  /** `attempts` is undefined if the answer was lost. Tells whether they may be started (worker.H1). */
  finishPoll(attempts: readonly { readonly token: string }[] | undefined): boolean {
    const { openPoll, finishedPoll, sizes } = this.shared;
    const isKept = Atomics.exchange(openPoll, 0, 0n) !== 0n && attempts !== undefined;
    for (const { token } of isKept ? attempts : []) {
      const place = this.#free.pop() ?? this.#places.size;
      const size = this.#tokens.write(token, place * TOKEN_BYTES_MAX, TOKEN_BYTES_MAX, "utf16le");
      Atomics.store(sizes, place, size);
      this.#places.set(token, place);
    }
    Atomics.store(finishedPoll, 0, BigInt(this.#polls));
    Atomics.store(this.shared.transfer, 0, 0);
    return isKept;
  }

  release(token: string): void {
    const place = this.#places.get(token);
    if (place === undefined) return;
    this.#places.delete(token);
    Atomics.store(this.shared.sizes, place, 0);
    this.#free.push(place);
  }
}

/**
 * What a heartbeat says (worker.H1). A place that is used again meanwhile may give a mix of two tokens. Neither has to be
 * listed, and nodes answer the mix with a stop order that finds no attempt.
 */
export function readHoldings(
  shared: SharedHoldings,
): { readonly held: readonly string[]; readonly finishedPoll: number } {
  const finishedPoll = Number(Atomics.load(shared.finishedPoll, 0));
  const tokens = Buffer.from(shared.tokens);
  const held: string[] = [];
  for (let place = 0; place < shared.sizes.length; place++) {
    const start = place * TOKEN_BYTES_MAX;
    const size = Atomics.load(shared.sizes, place);
    if (size > 0) held.push(tokens.toString("utf16le", start, start + size));
  }
  return { held, finishedPoll };
}

/** Finishes the open poll without its attempts (worker.H1). Tells whether there was one. */
export function giveUpPoll({ openPoll, finishedPoll }: SharedHoldings): boolean {
  const number = Atomics.exchange(openPoll, 0, 0n);
  // The main thread may have gone on by now.
  if (number !== 0n) Atomics.compareExchange(finishedPoll, 0, number - 1n, number);
  return number !== 0n;
}

export function hasTransfer({ transfer }: SharedHoldings): boolean {
  return Atomics.load(transfer, 0) === 1;
}
