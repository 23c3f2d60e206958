/**
 * AdmissionByKind: the admission control of all wake-ups, made of one for each kind of actor.
 *
 * Intuition: jobs wait for slots; other kinds only need a short moment. Each kind has its own capacity, so that a
 * backlog of one never keeps the others from waking.
 * @module
 */
import type { ActorId } from "../ids.ts";
import { type DueEntry, hasKey, kindOfLane } from "../snapshot.ts";
import type { NoRoom, Run, WakeAdmission, WakeDecision } from "./wake_admission.ts";

/** Actors of kinds without an admission control are woken at once. */
export class AdmissionByKind implements WakeAdmission {
  /** Of the latest call: a batch asks about few lanes. */
  #lane = "";
  #gate: WakeAdmission | undefined;

  constructor(private readonly gates: Record<string, WakeAdmission> = {}) {}

  /** Before the first wake-up. */
  set(kind: string, gate: WakeAdmission): void {
    this.gates[kind] = gate;
  }

  reserve(run: Run): number | NoRoom {
    return this.#gateOf(run[0])?.reserve(run) ?? run.length;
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

  #gateOf({ lane }: DueEntry): WakeAdmission | undefined {
    if (lane !== this.#lane) [this.#lane, this.#gate] = [lane, this.gates[kindOfLane(lane)]];
    return this.#gate;
  }
}

/** Allows `max` wake-ups at once. */
export class BoundedAdmission implements WakeAdmission {
  #awake = 0;

  constructor(private readonly max: number) {}

  reserve(run: Run): number | NoRoom {
    const held = Math.min(run.length, this.max - this.#awake);
    this.#awake += held;
    return held || "no-queue";
  }

  wakeEnded(): void {
    this.#awake--;
  }
}

/**
 * Limits how many actors have work under way that their wake-up began outside of them. Until that work has ended they
 * stay due, and must not be woken again.
 */
export class WorkAdmission implements WakeAdmission {
  #waking = 0;
  readonly #atWork = new Set<ActorId>();

  /** `freed` is called when there is capacity again, with the actor whose work has ended. */
  constructor(private readonly max: number, private readonly freed: (id: ActorId) => void) {}

  reserve([{ id, lane }]: Run): number | NoRoom {
    if (this.#waking + this.#atWork.size >= this.max) return "no-queue";
    // In a lane of its own, an actor with work under way doesn't keep others waiting.
    if (this.#atWork.has(id)) return hasKey(lane) ? "no-lane" : "no-queue";
    this.#waking++;
    return 1;
  }

  wakeEnded(): void {
    this.#waking--;
  }

  /** The work of `id` begins; false when it is already under way. */
  begin(id: ActorId): boolean {
    if (this.#atWork.has(id)) return false;
    this.#atWork.add(id);
    return true;
  }

  /** The work of `id` has ended, and its result is committed. */
  end(id: ActorId): void {
    if (this.#atWork.delete(id)) this.freed(id);
  }
}
