/**
 * MemoryBudget: bounds the request bodies, answers and histories that a node has in memory, and shares the room fairly.
 *
 * Intuition: an owner may take room only if as much stays free as it then holds. So one owner gets half of the budget,
 * two get a third each, and there is room left for the next. Sizes are those of the texts.
 *
 * Invariants:
 *   runtime.MB1. Something is always free, so claims that last for long can't stop small ones.
 *   runtime.MB2. An owner's only claim of a kind is judged as if the owner held nothing else. So one kind never waits
 *     for another, and a claim that waits while holding one of another kind can't deadlock.
 *   runtime.MB3. A claim that is larger than the budget is granted, but is then its owner's only one of that kind.
 *   runtime.MB4. Histories, which last as long as their attempts, leave room for a request of any size.
 *   runtime.MB5. The cache only borrows a part of what no claim holds, and gives it back at once: no claim waits for it.
 *   runtime.MB6. A claim that grows keeps what it has while it waits. So that such claims don't wait for each other, one
 *     of an owner at a time is judged as if the owner held nothing else, until it shrinks. The others are judged by their
 *     own kind: they take over what claims of another kind have reserved.
 * @module
 */
import type { Clock } from "../clock.ts";

/** The budget of a node that sets none, MiB. */
export const BUDGET_MIB_DEFAULT = 64;
/** Nothing up to this size is counted: the numbers of requests and of slots bound it. Bytes. */
export const SMALL_BYTES = 64 * 1024;
/** Claims that wait, of one owner and in all: well below the requests that may be under way. */
export const WAITING_MAX = { owner: 512, all: 1_024 } as const;
/** A claim needs no more room than this part of the budget to be granted (runtime.MB3). */
const NEEDED_PART_MAX = 1 / 8;
/** Twice that, so that such a claim leaves as much free. */
const REQUESTS_PART = 2 * NEEDED_PART_MAX;
/** The cache has so much of what no claim holds (runtime.MB5). */
const SPARE_PART = 1 / 4;

/**
 * What memory is claimed for. `values` are made of a body and outweigh its text. Workers send `reports` and get
 * `attempts`; `documents` are those of GraphQL.
 */
export const CLAIM_KINDS = [
  "bodies",
  "values",
  "answers",
  "documents",
  "reports",
  "attempts",
  "histories",
] as const;
export type ClaimKind = typeof CLAIM_KINDS[number];

/** One holder's part of the budget; at first it is empty. */
export interface Claim {
  readonly bytes: number;
  /** Changes its size; false: there is no room, and it stays as it was. It can always shrink. */
  resize(bytes: number): boolean;
  /** Changes its size with or without room, for what is in memory already and can't be dropped. */
  force(bytes: number): void;
  /** Gives up what it has, and waits up to `waitMs` for room for `bytes`; false: none came. */
  wait(bytes: number, waitMs: number): boolean | Promise<boolean>;
  /** Adds `bytes`, for which it waits up to `waitMs` (runtime.MB6); false: no room came, or it was released. */
  grow(bytes: number, waitMs: number): boolean | Promise<boolean>;
  /** Empties it, because what it stood for is garbage now. Room that was not used is resized away. Idempotent. */
  release(): void;
}

/** Keeps what can be read again, within {@link MemoryBudget.spareBytes}. */
export interface Borrower {
  bytes(): number;
  /** It has more than is spare now. */
  shrink(): void;
}

interface Holding {
  readonly owner: string;
  readonly kind: ClaimKind;
  bytes: number;
  /** The part of `bytes` that is taken from what is free (runtime.MB1). */
  counted: number;
}

interface Waiter {
  readonly holding: Holding;
  /** False: there is still no room. */
  readonly take: () => boolean;
  readonly end: (isGranted: boolean) => void;
}

/** Sums by name; those of 0 are not kept. */
class Sums {
  readonly #sums = new Map<string, number>();

  of(name: string): number {
    return this.#sums.get(name) ?? 0;
  }

  add(name: string, amount: number): void {
    const sum = this.of(name) + amount;
    if (sum === 0) this.#sums.delete(name);
    else this.#sums.set(name, sum);
  }
}

/** One per node. */
export class MemoryBudget {
  readonly #clock: Clock;
  #free: number;
  #held = 0;
  #borrower: Borrower | undefined;
  readonly #ofOwner = new Sums();
  readonly #ofKind = new Sums();
  readonly #ofOwnerAndKind = new Sums();
  /** The longest waiting first. */
  readonly #waiters = new Set<Waiter>();
  readonly #waitersOf = new Sums();
  /** By kind and owner (runtime.MB6). */
  readonly #goingAhead = new Map<string, Holding>();
  readonly #listeners: (() => void)[] = [];
  readonly #released: (bytes: number) => void;

  /** `bytes`: the size of the budget. `released` learns the size of each claim that is released. */
  constructor(
    clock: Clock,
    readonly bytes = BUDGET_MIB_DEFAULT * 2 ** 20,
    released: (bytes: number) => void = () => {},
  ) {
    this.#released = released;
    this.#clock = clock;
    this.#free = bytes;
  }

  /** Claims that wait for room. */
  get waiting(): number {
    return this.#waiters.size;
  }

  /** The bytes of all claims of a kind. */
  heldFor(kind: ClaimKind): number {
    return this.#ofKind.of(kind);
  }

  /** The room of the node's cache at present. */
  get spareBytes(): number {
    return Math.max(0, this.bytes - this.#held) * SPARE_PART;
  }

  /** What the cache has of that. */
  get cachedBytes(): number {
    return this.#borrower?.bytes() ?? 0;
  }

  /** A node has one cache (runtime.MB5). */
  lendTo(cache: Borrower): void {
    this.#borrower = cache;
  }

  /** Large texts of this size were read without a claim, and are about to be garbage. */
  passed(bytes: number): void {
    this.#released(bytes);
  }

  /** Calls `listener` whenever a claim has shrunk, after those that wait have had their turn. */
  onFreed(listener: () => void): void {
    this.#listeners.push(listener);
  }

  claim(owner: string, kind: ClaimKind): Claim {
    const holding: Holding = { owner, kind, bytes: 0, counted: 0 };
    return {
      get bytes() {
        return holding.bytes;
      },
      resize: (bytes) => this.#resize(holding, bytes),
      force: (bytes) => this.#set(holding, bytes),
      wait: (bytes, waitMs) => {
        const take = () => this.#resize(holding, bytes);
        if (take()) return true;
        this.#set(holding, 0);
        return this.#wait({ holding, take }, waitMs);
      },
      grow: (bytes, waitMs) => {
        const take = () => this.#grow(holding, bytes);
        return take() || this.#wait({ holding, take }, waitMs);
      },
      release: () => {
        for (const waiter of this.#waiters) if (waiter.holding === holding) waiter.end(false);
        this.#released(holding.bytes);
        this.#set(holding, 0);
      },
    };
  }

  /** The largest size of this claim that leaves as much free as its owner then holds (runtime.MB2). */
  #roomFor({ owner, kind, bytes, counted }: Holding): number {
    const isOnlyOne = this.#ofOwnerAndKind.of(`${kind} ${owner}`) === bytes;
    const others = isOnlyOne ? 0 : this.#ofOwner.of(owner) - bytes;
    const kept = kind === "histories" ? this.bytes * REQUESTS_PART : 0; // (runtime.MB4)
    return Math.floor((this.#free + counted - others - kept) / 2);
  }

  #resize(holding: Holding, bytes: number): boolean {
    const needed = Math.min(bytes, this.bytes * NEEDED_PART_MAX);
    if (bytes > holding.bytes && needed > this.#roomFor(holding)) return false;
    this.#set(holding, bytes);
    return true;
  }

  /** (runtime.MB6) */
  #grow(holding: Holding, growth: number): boolean {
    const name = `${holding.kind} ${holding.owner}`;
    const bytes = holding.bytes + growth;
    const needed = Math.min(bytes, this.bytes * NEEDED_PART_MAX);
    const roomBeside = (others: number) => Math.floor((this.#free + holding.counted - others) / 2);
    let room = roomBeside(this.#ofOwnerAndKind.of(name) - holding.bytes);
    if (needed > room) {
      // An empty claim holds up nobody.
      const mayGoAhead = holding.bytes > 0 && (this.#goingAhead.get(name) ?? holding) === holding;
      room = roomBeside(0);
      if (!mayGoAhead || needed > room) return false;
      this.#goingAhead.set(name, holding);
    }
    this.#set(holding, bytes, room);
    return true;
  }

  #set(holding: Holding, bytes: number, room?: number): void {
    const { owner, kind } = holding;
    const growth = bytes - holding.bytes;
    if (growth === 0) return;
    const counted = Math.min(
      bytes,
      Math.max(holding.counted, growth > 0 ? room ?? this.#roomFor(holding) : 0),
    );
    this.#free -= counted - holding.counted;
    this.#held += growth;
    this.#ofOwner.add(owner, growth);
    this.#ofKind.add(kind, growth);
    this.#ofOwnerAndKind.add(`${kind} ${owner}`, growth);
    holding.bytes = bytes;
    holding.counted = counted;
    if (this.cachedBytes > this.spareBytes) this.#borrower?.shrink();
    if (growth > 0) return;
    if (this.#goingAhead.get(`${kind} ${owner}`) === holding) {
      this.#goingAhead.delete(`${kind} ${owner}`);
    }
    for (const waiter of this.#waiters) if (waiter.take()) waiter.end(true);
    for (const listener of this.#listeners) listener();
  }

  #wait({ holding, take }: Omit<Waiter, "end">, waitMs: number): false | Promise<boolean> {
    const { owner } = holding;
    const isFull = this.#waiters.size >= WAITING_MAX.all ||
      this.#waitersOf.of(owner) >= WAITING_MAX.owner;
    if (waitMs <= 0 || isFull) return false;
    return new Promise((resolve) => {
      const end = (isGranted: boolean): void => {
        timer.cancel();
        this.#waiters.delete(waiter);
        this.#waitersOf.add(owner, -1);
        resolve(isGranted);
      };
      const waiter = { holding, take, end };
      const timer = this.#clock.after(waitMs, () => end(false));
      this.#waiters.add(waiter);
      this.#waitersOf.add(owner, 1);
    });
  }
}
