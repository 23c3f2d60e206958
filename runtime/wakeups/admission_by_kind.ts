/**
 * AdmissionByKind: the admission control of all wake-ups, made of one for each kind of actor.
 *
 * Intuition: jobs wait for slots; other kinds only need a short moment. Each kind has its own capacity, so that a
 * backlog of one never keeps the others from waking.
 * @module
 */
import type { ActorId } from "../ids.ts";
import { type DueEntry, hasKey, isLargeLane, kindOfLane } from "../snapshot.ts";
import {
  type DueActors,
  type NoRoom,
  type Run,
  type WakeAdmission,
  type WakeDecision,
  type WakeLimit,
  WAKES_AT_ONCE_MAX,
} from "./wake_admission.ts";

/** Of one kind. The names of its pools, if it has its own, begin with the kind and a slash. */
export type KindAdmission = WakeAdmission | WakeLimit;

/** Actors of kinds without an admission control are woken at once. */
export class AdmissionByKind implements WakeAdmission {
  /** Of the latest call: a batch asks about few lanes. */
  #lane = "";
  #gate: KindAdmission | undefined;
  readonly #withPools = new Map<string, WakeAdmission>();
  readonly #limits = new Map<string, WakeLimit>();

  constructor(gates: Readonly<Record<string, KindAdmission>> = {}) {
    for (const [kind, gate] of Object.entries(gates)) this.set(kind, gate);
  }

  /** Before the first wake-up. */
  set(kind: string, gate: KindAdmission): void {
    if ("match" in gate) this.#withPools.set(kind, gate);
    else this.#limits.set(kind, gate);
  }

  poolOf(lane: string): string {
    const kind = kindOfLane(lane);
    return this.#withPools.get(kind)?.poolOf(lane) ?? kind;
  }

  isPaused(lane: string): boolean {
    return this.#withPools.get(kindOfLane(lane))?.isPaused?.(lane) === true;
  }

  match(due: DueActors): void {
    for (const pool of due.pools()) if (!pool.includes("/")) this.#matchKind(pool, due);
    for (const gate of this.#withPools.values()) gate.match(due);
  }

  beforeWake(entry: DueEntry): Promise<WakeDecision> | undefined {
    return this.#gateOf(entry)?.beforeWake?.(entry);
  }

  afterWake(entry: DueEntry): Promise<WakeDecision> | undefined {
    return this.#gateOf(entry)?.afterWake?.(entry);
  }

  wakeEnded(entry: DueEntry): void {
    this.#gateOf(entry)?.wakeEnded(entry);
  }

  /** For a kind without pools of its own. */
  #matchKind(kind: string, due: DueActors): void {
    const reserve = (run: Run) => this.#limits.get(kind)?.reserve(run) ?? run.length;
    due.take({ pools: [kind], count: WAKES_AT_ONCE_MAX, reserve });
  }

  #gateOf({ lane }: DueEntry): KindAdmission | undefined {
    if (lane === this.#lane) return this.#gate;
    const kind = kindOfLane(this.#lane = lane);
    return this.#gate = this.#withPools.get(kind) ?? this.#limits.get(kind);
  }
}

/** Allows `max` wake-ups at once. */
export class BoundedAdmission implements WakeLimit {
  #awake = 0;

  constructor(private readonly max: number) {}

  reserve(run: Run): number | NoRoom {
    const held = Math.min(run.length, this.max - this.#awake);
    this.#awake += held;
    return held || "no-slot";
  }

  wakeEnded(): void {
    this.#awake--;
  }
}

/** Actors of large lanes that have work under way: each is in memory meanwhile. */
export const LARGE_AT_WORK_MAX = 8;

/**
 * Limits how many actors have work under way that their wake-up began outside of them. Until that work has ended they
 * stay due, and must not be woken again.
 */
export class WorkAdmission implements WakeLimit {
  #waking = 0;
  readonly #atWork = new Set<ActorId>();
  /** Those of large lanes that are waking or at work. */
  readonly #large = new Set<ActorId>();

  /** `freed` is called when there is capacity again, with the actor whose work has ended. */
  constructor(private readonly max: number, private readonly freed: (id: ActorId) => void) {}

  reserve([{ id, lane }]: Run): number | NoRoom {
    if (this.#waking + this.#atWork.size >= this.max) return "no-slot";
    // In a lane of its own, an actor with work under way doesn't keep others waiting.
    if (this.#atWork.has(id)) return hasKey(lane) ? "no-key" : "pass";
    if (isLargeLane(lane)) {
      if (this.#large.size === LARGE_AT_WORK_MAX) return "pass";
      this.#large.add(id);
    }
    this.#waking++;
    return 1;
  }

  wakeEnded({ id }: DueEntry): void {
    this.#waking--;
    if (!this.#atWork.has(id)) this.#large.delete(id);
  }

  /** The work of `id` begins; false when it is already under way. */
  begin(id: ActorId): boolean {
    if (this.#atWork.has(id)) return false;
    this.#atWork.add(id);
    return true;
  }

  /** The work of `id` has ended, and its result is committed. */
  end(id: ActorId): void {
    this.#large.delete(id);
    if (this.#atWork.delete(id)) this.freed(id);
  }
}
