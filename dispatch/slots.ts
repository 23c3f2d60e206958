/**
 * Slots: how many attempts may run on this node, in all, of each queue and of each of its keys.
 *
 * Intuition: a slot is reserved before a job is woken, becomes a running attempt when the start was committed, and is
 * free again when the attempt ends or when the wake-up did not lead to one. Queues may have a common limit, as those of
 * a namespace do: a slot taken in one of them also counts in their group, which is a queue without jobs.
 *
 * Invariants: dispatch.Q1. Reserved and running never exceed the node's slots, nor a queue's or a key's concurrency. A
 * queue with slots of its own takes none of the node's, and waits for none.
 * dispatch.Q2. Every reservation ends once: in a run, or by `settled`. dispatch.Q3. A paused queue gets no new reservation.
 *   dispatch.Q4. A queue with a cluster-wide limit gets only the slots that its permits allow, and returns permits that
 *       it does not use.
 * @module
 */
import type { Admission } from "../actors/limiter/local/admission.ts";
import { laneWithoutKey } from "../runtime/snapshot.ts";
import type { NoRoom } from "../runtime/wakeups/wake_admission.ts";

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
  #reserved = 0;
  #running = 0;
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
    return this.#running;
  }

  /** Slots taken: running attempts, and wake-ups that may become one. */
  get taken(): number {
    return this.#reserved + this.#running;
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

  /**
   * Reserves up to `wanted` slots for due jobs of a lane, and returns how many (dispatch.Q1, dispatch.Q3). `no-slot`:
   * only the node's slots keep them waiting, so another node's would do.
   */
  reserve(lane: string, wanted = 1): number | NoRoom {
    const line = laneWithoutKey(lane);
    const limits = this.#queues.limits.get(line) ?? OPEN;
    if (limits.paused || this.#queues.isPausedWithOthers(line)) return "no-queue";
    let room = Math.min(wanted, this.#freeFor(line));
    if (room <= 0) {
      const isLimited = concurrencyOf(lane, limits) !== null || this.#isLimited(line);
      return isLimited || this.#dedicated.has(line) ? "no-queue" : "no-slot";
    }
    room = Math.min(room, this.#leftIn(line, limits.concurrency));
    if (room <= 0) return "no-queue";
    if (line !== lane) room = Math.min(room, this.#leftIn(lane, concurrencyOf(lane, limits)));
    if (room <= 0) return "no-lane";
    // Permits are taken one at a time (dispatch.Q4).
    const { admission } = this.#queues;
    for (const group of this.groupsOf(line)) {
      const { concurrency, shared } = this.#queues.limits.get(group) ?? OPEN;
      room = Math.min(room, this.#leftIn(group, concurrency), shared ? 1 : Infinity);
      if (room <= 0 || shared && (admission?.admit(group) ?? "held") !== "held") return "no-queue";
    }
    if (limits.shared) {
      const permit = admission?.admit(lane) ?? "held";
      if (permit !== "held") return permit;
      room = 1;
    }
    this.force(lane, room);
    return room;
  }

  /** Reserves slots whatever the limits say, for attempts that are running already. */
  force(lane: string, count = 1): void {
    this.#reserved += count;
    this.#countIn(lane, count);
  }

  /** Tells whether a queue has limits for its attempts, its own or its group's. */
  #isLimited(line: string): boolean {
    const { concurrency, shared } = this.#queues.limits.get(line) ?? OPEN;
    return concurrency !== null || shared === true || this.groupsOf(line).length > 0;
  }

  /** Tells whether a limit counts the attempts of this lane: its queue's, its key's or its group's. */
  countsAttempts(lane: string): boolean {
    const line = laneWithoutKey(lane);
    const limits = this.#queues.limits.get(line) ?? OPEN;
    return this.#isLimited(line) || line !== lane && concurrencyOf(lane, limits) !== null;
  }

  /** A reserved slot has not led to an attempt (dispatch.Q2). */
  settled(lane: string): void {
    this.#reserved--;
    this.#countIn(lane, -1);
    for (const name of this.sharedOf(lane)) this.#queues.admission?.returned(name);
  }

  /** A reserved slot is now that of an attempt. */
  began(): void {
    this.#reserved--;
    this.#running++;
  }

  /** An attempt has ended. */
  ended(lane: string): void {
    this.#running--;
    this.#countIn(lane, -1);
    for (const name of this.sharedOf(lane)) this.#queues.admission?.freed(name);
  }

  /** The node's free slots, or those that the queue has instead. */
  #freeFor(line: string): number {
    const own = this.#dedicated.get(line);
    if (own !== undefined) return own - this.takenIn(line);
    let takenApart = 0;
    for (const apart of this.#dedicated.keys()) takenApart += this.takenIn(apart);
    return this.total - this.taken + takenApart;
  }

  #leftIn(name: string, concurrency: number | null): number {
    return concurrency === null ? Infinity : concurrency - this.takenIn(name);
  }

  /** This lane, and the groups of its queue, as far as their limits are cluster-wide. */
  sharedOf(lane: string): readonly string[] {
    if (this.#queues.limits.size === 0) return NONE;
    const line = laneWithoutKey(lane);
    const isShared = (name: string) => this.#queues.limits.get(name)?.shared === true;
    return [...(isShared(line) ? [lane] : []), ...this.groupsOf(line).filter(isShared)];
  }

  #countIn(lane: string, by: number): void {
    this.#count(lane, by);
    const line = laneWithoutKey(lane);
    if (line !== lane) this.#count(line, by);
    for (const group of this.groupsOf(line)) this.#count(group, by);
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
