/**
 * Slots: how many attempts may run on this node, in all, of each queue and of each of its keys.
 *
 * Intuition: a slot is reserved before a job is woken, becomes a running attempt when the start was committed, and is
 * free again when the attempt ends or when the wake-up did not lead to one. Queues may have a common limit, as those of
 * a namespace do: a slot taken in one of them also counts in their group, which is a queue without jobs.
 *
 * Invariants: dispatch.Q1. Reserved and running never exceed the node's slots, nor a queue's or a key's concurrency. A
 * queue with slots of its own takes none of the node's, and waits for none.
 * dispatch.Q2. Every reservation ends: in a run, or by `settled`. dispatch.Q3. A paused queue gets no new reservation.
 *   dispatch.Q4. A queue with a cluster-wide limit gets only the slots that its permits allow, and returns permits that
 *       it does not use.
 * dispatch.Q5. An attempt whose start is not committed when it ends keeps its slot until its end is.
 * @module
 */
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { type DueEntry, laneWithoutKey } from "../../runtime/snapshot.ts";
import type { AdmissionResult } from "../../runtime/wakeups/wake_admission.ts";

/** A queue's limits; none: only the node's slots bound it. */
export interface QueueSlotLimits {
  readonly paused: boolean;
  /** Attempts of the queue that may run here at once; null: no limit of its own. */
  readonly concurrency: number | null;
  /** The same for each of its keys; absent: null. */
  readonly keyConcurrency?: number | null;
  /** The same for single keys, by their lanes; it goes before `keyConcurrency`. */
  readonly laneConcurrency?: ReadonlyMap<string, number | null>;
  /** True: the limit is cluster-wide, so its jobs need permits; absent: no. */
  readonly shared?: boolean;
}

const OPEN: QueueSlotLimits = { paused: false, concurrency: null };

/** The permits of cluster-wide limits (dispatch.Q4). */
export interface Admission {
  /** Takes a permit for one more attempt, if there is one. */
  admit(lane: string): AdmissionResult;
  /** A permit did not lead to an attempt. */
  returned(lane: string): void;
  /** The attempt of a permit has ended. */
  freed(lane: string): void;
}

/** The groups of a queue. */
export type GroupsOf = (line: string) => readonly string[];
const NONE: readonly string[] = [];
const NO_GROUPS: GroupsOf = () => NONE;

/** The queues' limits and counts, which attempts on the node and on remote workers have in common. */
class QueueCounts {
  readonly limits = new Map<string, QueueSlotLimits>();
  /** Slots taken in each queue, and in each lane of a key. */
  readonly taken = new Map<string, number>();
  admission: Admission | null = null;
  isPausedWithOthers: (line: string) => boolean = () => false;
}

/** The slots of one node. */
export class Slots {
  #queues = new QueueCounts();
  /** Reservations by actor id: the lane in which each was made. */
  readonly #reserved = new ChurnMap<string, string>();
  /** Running attempts, by token. */
  readonly #running = new ChurnMap<string, string>();
  /** Attempts that ended and keep their room for a moment, by token (dispatch.Q5). */
  readonly #ending = new ChurnMap<string, string>();

  readonly #dedicated: ReadonlyMap<string, number>;

  /** `total`: the node's slots; `apart`: slots of queues that take none of these. */
  constructor(
    readonly total: number,
    apart: Readonly<Record<string, number>> = {},
    private readonly groupsOf: GroupsOf = NO_GROUPS,
  ) {
    this.#dedicated = new Map(Object.entries(apart));
  }

  /** Slots for remote workers: as many as the limits of queues allow, which they share with these. */
  forWorkers(): Slots {
    const slots = new Slots(Infinity, {}, this.groupsOf);
    slots.#queues = this.#queues;
    return slots;
  }

  /** Connects the permits; without them, cluster-wide limits are applied to this node alone. */
  join(admission: Admission): void {
    this.#queues.admission = admission;
  }

  /** Attempts under way. */
  get running(): number {
    return this.#running.size;
  }

  /** Slots taken: running attempts, wake-ups that may become one, and ends that are being committed (dispatch.Q5). */
  get taken(): number {
    return this.#reserved.size + this.#running.size + this.#ending.size;
  }

  /** Sets a queue's limits; attempts already running are not affected. */
  limit(line: string, limits: QueueSlotLimits): void {
    this.#queues.limits.set(line, limits);
  }

  /** Also treats those queues as paused for which `isPaused` is true, whatever their own limits say. */
  pauseWhere(isPaused: (line: string) => boolean): void {
    this.#queues.isPausedWithOthers = isPaused;
  }

  /** Slots taken in a queue, in a key's lane, or in a group. */
  takenIn(name: string): number {
    return this.#queues.taken.get(name) ?? 0;
  }

  /** Reserves a slot for a due actor if there is one (dispatch.Q1, dispatch.Q3). */
  reserve(entry: DueEntry): AdmissionResult {
    const line = laneWithoutKey(entry.lane);
    if (!this.#hasRoom(line) || this.#reserved.has(entry.id)) return "no-queue";
    if (this.#queues.isPausedWithOthers(line)) return "no-queue";
    if (this.#queues.limits.size > 0) {
      const groups = this.groupsOf(line);
      const limits = this.#queues.limits.get(line) ?? OPEN;
      const { paused, concurrency } = limits;
      if (paused || isFull(this.takenIn(line), concurrency)) return "no-queue";
      const hasKey = line !== entry.lane;
      if (hasKey && isFull(this.takenIn(entry.lane), concurrencyOf(entry.lane, limits))) {
        return "no-lane";
      }
      if (!groups.every((group) => this.#groupHasRoom(group))) return "no-queue";
      const room = limits.shared === true ? this.#queues.admission?.admit(entry.lane) : undefined;
      if (room !== undefined && room !== "held") return room; // (dispatch.Q4)
    }
    this.#reserved.set(entry.id, entry.lane);
    this.#take(entry.lane);
    return "held";
  }

  /** Tells whether a slot in that lane is reserved for the actor. */
  isReserved({ id, lane }: DueEntry): boolean {
    return this.#reserved.get(id) === lane;
  }

  /** Tells whether only the node's slots keep an actor waiting, so that another node's would do. */
  isFull(entry: DueEntry): boolean {
    const line = laneWithoutKey(entry.lane);
    const limits = this.#queues.limits.get(line) ?? OPEN;
    const isFree = !limits.paused && !this.#queues.isPausedWithOthers(line) &&
      concurrencyOf(entry.lane, limits) === null &&
      !this.isLimited(line);
    return isFree && !this.#dedicated.has(line) && !this.#hasRoom(line) &&
      !this.#reserved.has(entry.id);
  }

  /** Tells whether a queue has limits for its attempts, its own or its group's. */
  isLimited(line: string): boolean {
    const { concurrency, shared } = this.#queues.limits.get(line) ?? OPEN;
    return concurrency !== null || shared === true || this.groupsOf(line).length > 0;
  }

  /** Tells whether a limit counts the attempts of this lane: its queue's, its key's or its group's. */
  countsAttempts(lane: string): boolean {
    const line = laneWithoutKey(lane);
    const limits = this.#queues.limits.get(line) ?? OPEN;
    return this.isLimited(line) || line !== lane && concurrencyOf(lane, limits) !== null;
  }

  /** The wake-up of `id` has ended: an unused slot is free again; returns its lane, if there was one (dispatch.Q2). */
  settled(id: string): string | undefined {
    const lane = this.#reserved.get(id);
    if (lane === undefined) return undefined;
    this.#reserved.delete(id);
    this.#free(lane);
    for (const name of this.sharedOf(lane)) this.#queues.admission?.returned(name);
    return lane;
  }

  /** The reservation of `id` becomes the attempt `token`. */
  began(id: string, attempt: { token: string; lane: string }): void {
    const lane = this.#reserved.get(id);
    if (lane === undefined) this.#take(attempt.lane);
    this.#reserved.delete(id);
    this.#running.set(attempt.token, lane ?? attempt.lane);
  }

  /** The attempt `token` ended; its slot is kept until {@link freed} (dispatch.Q5). */
  endedUncommitted(token: string): undefined {
    const lane = this.#running.get(token);
    if (lane === undefined) return;
    this.#running.delete(token);
    this.#ending.set(token, lane);
  }

  /** The end of the attempt `token` is committed; returns its lane, undefined when it kept no slot. */
  freed(token: string): string | undefined {
    const lane = this.#ending.get(token);
    if (lane === undefined) return undefined;
    this.#ending.delete(token);
    return this.#gaveBack(lane);
  }

  /** The attempt `token` ended; returns its lane, undefined when it was not known. */
  ended(token: string): string | undefined {
    const lane = this.#running.get(token);
    if (lane === undefined) return undefined;
    this.#running.delete(token);
    return this.#gaveBack(lane);
  }

  #gaveBack(lane: string): string {
    this.#free(lane);
    for (const name of this.sharedOf(lane)) this.#queues.admission?.freed(name);
    return lane;
  }

  /** Tells whether the attempt `token` is running. */
  has(token: string): boolean {
    return this.#running.has(token);
  }

  /** The lane of the attempt `token`; undefined when it is not running. */
  laneOf(token: string): string | undefined {
    return this.#running.get(token);
  }

  /** Tokens of the running attempts. */
  tokens(): string[] {
    return this.#running.keys();
  }

  #hasRoom(line: string): boolean {
    const own = this.#dedicated.get(line);
    if (own !== undefined) return this.takenIn(line) < own;
    let takenApart = 0;
    for (const apart of this.#dedicated.keys()) takenApart += this.takenIn(apart);
    return this.taken - takenApart < this.total;
  }

  /** Tells whether a group allows one more of its queues' jobs. */
  #groupHasRoom(group: string): boolean {
    const { concurrency, shared } = this.#queues.limits.get(group) ?? OPEN;
    if (isFull(this.takenIn(group), concurrency)) return false;
    return shared !== true || (this.#queues.admission?.admit(group) ?? "held") === "held";
  }

  /** This lane, and the groups of its queue, as far as their limits are cluster-wide. */
  sharedOf(lane: string): readonly string[] {
    if (this.#queues.limits.size === 0) return [];
    const line = laneWithoutKey(lane);
    const isShared = (name: string) => this.#queues.limits.get(name)?.shared === true;
    return [...(isShared(line) ? [lane] : []), ...this.groupsOf(line).filter(isShared)];
  }

  #take(lane: string): void {
    this.#count(lane, 1);
    const line = laneWithoutKey(lane);
    if (line !== lane) this.#count(line, 1);
    for (const group of this.groupsOf(line)) this.#count(group, 1);
  }

  #free(lane: string): void {
    this.#count(lane, -1);
    const line = laneWithoutKey(lane);
    if (line !== lane) this.#count(line, -1);
    for (const group of this.groupsOf(line)) this.#count(group, -1);
  }

  #count(name: string, by: number): void {
    const count = (this.#queues.taken.get(name) ?? 0) + by;
    if (count > 0) this.#queues.taken.set(name, count);
    else this.#queues.taken.delete(name);
  }
}

function concurrencyOf(lane: string, limits: QueueSlotLimits): number | null {
  return limits.laneConcurrency?.get(lane) ?? limits.keyConcurrency ?? null;
}

function isFull(taken: number, max: number | null): boolean {
  return max !== null && taken >= max;
}
