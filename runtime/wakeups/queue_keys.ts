/**
 * QueueKeys: which keys of one queue are in memory, as far as their lanes belong to one pool.
 *
 * A key: in the store → held (it was announced, or its round has come) → in the store (it is spent, or has had its turns);
 * or held → parked (a limit blocks it, and another needs its room) → returning (the limit has room) → held.
 * Invariants:
 *   wakeups.QK1. Every due lane is held, is paused, is named by a parked or returning key, or has its group in the round.
 *   wakeups.QK2. A key enters and leaves with all of its lanes, so its best actor is known (wakeups.L6).
 *   wakeups.QK3. While keys wait for room, each held key leaves after the same number of turns. That is as many as keys
 *     have lanes, so that reading them costs each actor about the same.
 *   wakeups.QK4. Room is filled as soon as `REFILL_SHARE` of it is free. Only while enough keys are held does a new round wait, until as many actors have
 *     been taken as the last one has passed keys in vain.
 * @module
 */
import { baseLane, laneWithoutKey } from "../snapshot.ts";
import { KeyRound } from "./key_round.ts";

/** The fewest turns of a key in a round: as many actors as a lane holds at least. */
const TURNS_MIN = 2;
/** So much of the room is filled together: neighbouring keys then share reads, and the pages that commits write. */
const REFILL_SHARE = 1 / 32;
/** Rescans between two rounds, while more keys are blocked than can be parked. */
const REST_RESCANS = 10;

/** A key that is held, parked or returning. */
export interface KnownKey {
  /** Its base lane. */
  readonly name: string;
  readonly lanes: string[];
  /** Actors that were taken since it came from the store. */
  turns: number;
}

/** The lanes themselves, and the room that all queues share. */
export interface KeysHost {
  /** Holds and reads a lane, unless it is paused. One that is held is read again only for a `recheck`. */
  open(lane: string, how: { readonly recheck: boolean }): void;
  /** Leaves a held lane to the store, and returns the highest rank that it may have. */
  close(lane: string): number;
  hasRoom(queue: QueueKeys): boolean;
  mayPark(queue: QueueKeys): boolean;
  /** The lanes of one read, for so many groups. */
  pageMax(groups: number): number;
}

export class QueueKeys {
  readonly round: KeyRound;
  /** All that have had a lane here. */
  readonly groups = new Set<string>();
  /** Of the held keys. */
  lanes = 0;
  readonly #held = new Map<string, KnownKey>();
  /** Held keys that a limit has refused. */
  readonly #blocked = new Set<KnownKey>();
  readonly #parked = new Map<string, KnownKey>();
  readonly #returning = new Map<string, KnownKey>();
  /** A key is known to wait for room. */
  #isCrowded = false;
  /** The held lanes at which further keys enter. */
  #refillAt = Infinity;
  /** Whether held lanes are read again when they come: in this round, and in the next. */
  #recheck = { now: false, next: false };
  /** What the next round waits for (wakeups.QK4). */
  #takesOwed = 0;
  #rescansOwed = 0;

  constructor(readonly name: string, public pool: string, private readonly host: KeysHost) {
    this.round = new KeyRound((groups) => host.pageMax(groups));
  }

  /** Keys of which only the names are kept. */
  get parked(): number {
    return this.#parked.size + this.#returning.size;
  }

  get isEmpty(): boolean {
    return this.lanes + this.parked + this.round.groups.size === 0;
  }

  /** The names of the lanes that are held, and of those that are only named. */
  names(): { held: string[]; named: string[] } {
    const of = (keys: Map<string, KnownKey>) => [...keys.values()].flatMap(({ lanes }) => lanes);
    return { held: of(this.#held), named: [...of(this.#parked), ...of(this.#returning)] };
  }

  /** Tells whether a lane that has something due can be held now. If not, it comes later (wakeups.QK1). */
  admits(lane: string, rank: number): boolean {
    const name = baseLane(lane);
    if (this.#held.has(name)) return true;
    if (this.#addToParked(name, [lane])) return false;
    if (this.#isCrowded || !this.#makeRoom()) {
      this.round.addLane(lane, rank);
      return false;
    }
    const own = laneWithoutKey(lane);
    for (const group of this.round.groups.keys()) {
      if (group !== own) this.host.open(group + lane.slice(own.length), { recheck: false }); // (wakeups.QK2)
    }
    return true;
  }

  /** This lane is held now. */
  added(lane: string): void {
    const name = baseLane(lane);
    const key = this.#held.get(name);
    if (key === undefined) this.#held.set(name, { name, lanes: [lane], turns: 0 });
    else key.lanes.push(lane);
    this.lanes++;
  }

  /** It is no longer held. */
  removed(lane: string): void {
    const key = this.#held.get(baseLane(lane))!;
    key.lanes.splice(key.lanes.indexOf(lane), 1);
    this.lanes--;
    if (key.lanes.length > 0) return;
    this.#held.delete(key.name);
    this.#blocked.delete(key);
  }

  /** So many actors of this lane were taken (wakeups.QK3). */
  took(lane: string, count: number): void {
    this.#takesOwed -= count;
    const key = this.#held.get(baseLane(lane));
    if (key === undefined) return;
    this.#blocked.delete(key);
    key.turns += count;
    if (this.#isCrowded && key.turns >= Math.max(TURNS_MIN, this.round.lanesPerKey)) {
      this.#evict(key);
    }
  }

  /** A limit has refused the key of this held lane. */
  refused(lane: string): void {
    this.#blocked.add(this.#held.get(baseLane(lane))!);
  }

  /** The limit of the key with this base lane may have room. */
  freed(name: string): void {
    if (this.#blocked.size > 0) this.#blocked.delete(this.#held.get(name)!);
    const key = this.#parked.get(name);
    if (key === undefined) return;
    this.#parked.delete(name);
    this.#returning.set(name, key);
  }

  /** All limits may have room. */
  freeAll(): void {
    this.#blocked.clear();
    this.#rescansOwed = 0;
    for (const name of this.#parked.keys()) this.freed(name);
  }

  /** Any lane of this group, also a held one, may have entries that were not announced. */
  recheck(group: string): void {
    this.round.addGroup(group);
    this.#recheck.next = true;
  }

  /** Tries a parked key, so that nothing depends on its being freed, and drops the newest keys beyond `lanesMax`. */
  rescan(lanesMax: number): void {
    this.#rescansOwed--;
    this.#refillAt = Infinity;
    const [oldest] = this.#parked.keys();
    if (oldest !== undefined) this.freed(oldest);
    if (this.lanes <= lanesMax) return;
    const keys = [...this.#held.values()];
    while (this.lanes > lanesMax && keys.length > 1) this.#evict(keys.pop()!);
  }

  /** Lets keys in while there is room (wakeups.QK4). */
  fill(nowMs: number): void {
    if (this.lanes > this.#refillAt && this.#blocked.size + this.#returning.size === 0) return;
    this.#isCrowded = !this.#fillWithReturning() || !this.#fillFromRound();
    this.#refillAt = this.#isCrowded ? Math.ceil(this.lanes * (1 - REFILL_SHARE)) : Infinity;
    if (this.round.isUnderWay || this.round.groups.size === 0) return;
    const isShort = this.#held.size - this.#blocked.size < this.host.pageMax(1);
    const isTime = this.#rescansOwed <= 0 && (this.#takesOwed <= 0 || isShort);
    if (!isTime && !this.#recheck.next) return;
    this.#recheck = { now: this.#recheck.next, next: false };
    this.#takesOwed = 0;
    this.round.begin(nowMs);
  }

  /** False: one has found no room. */
  #fillWithReturning(): boolean {
    for (const { name, lanes, turns } of this.#returning.values()) {
      if (!this.#makeRoom()) return false;
      this.#returning.delete(name);
      for (const lane of lanes) this.host.open(lane, { recheck: false });
      const key = this.#held.get(name);
      if (key !== undefined) key.turns = turns;
    }
    return true;
  }

  #fillFromRound(): boolean {
    const { round } = this;
    for (let next = round.peek(); next !== undefined; next = round.peek()) {
      const name = `${this.name}/${next}`;
      const isKnown = this.#held.has(name) || this.#parked.has(name);
      if (isKnown) this.#takesOwed++;
      else if (!this.#makeRoom()) return false;
      const lanes = round.pop(next);
      if (this.#addToParked(name, lanes)) continue;
      for (const lane of lanes) this.host.open(lane, { recheck: this.#recheck.now });
    }
    return true;
  }

  /** False: the key is neither parked nor returning. */
  #addToParked(name: string, lanes: readonly string[]): boolean {
    const key = this.#parked.get(name) ?? this.#returning.get(name);
    key?.lanes.push(...lanes.filter((lane) => !key.lanes.includes(lane)));
    return key !== undefined;
  }

  /** Parks blocked keys until there is room; false: there is none. */
  #makeRoom(): boolean {
    if (this.host.hasRoom(this)) return true;
    for (const key of this.#blocked) {
      if (this.host.mayPark(this)) this.#park(key);
      else {
        this.#evict(key);
        this.#rescansOwed = REST_RESCANS;
      }
      if (this.host.hasRoom(this)) return true;
    }
    return false;
  }

  #evict({ lanes }: KnownKey): void {
    for (const lane of [...lanes]) this.round.addLane(lane, this.host.close(lane));
  }

  #park(key: KnownKey): void {
    const lanes = [...key.lanes];
    for (const lane of lanes) this.host.close(lane);
    this.#parked.set(key.name, { ...key, lanes });
  }
}
