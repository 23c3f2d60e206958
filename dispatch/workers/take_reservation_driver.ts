/**
 * TakeReservation: the room for the jobs of one lane that are being woken for a take. When one of them starts, it is
 * also the terms of its lease.
 * @module
 */
import { queueOfLane } from "../../actors/job/codec.ts";
import type { RunEffect, StartMessage } from "../../actors/job/messages.ts";
import type { AssignedWorker } from "../../actors/job/state.ts";
import { baseLane, type DueEntry, isLargeLane } from "../../runtime/snapshot.ts";
import type { WakeDecision } from "../../runtime/wakeups/wake_admission.ts";
import type { HistoryGate } from "../history_gate_driver.ts";
import type { Hold } from "../hold_driver.ts";
import type { Reservation } from "../runner.ts";
import type { Slots } from "../slots.ts";
import type { LeaseTerms } from "./lease_driver.ts";
import type { Leases } from "./leases_driver.ts";
import { type DueJobs, type HandedAttempt, hasOldLibrary } from "./protocol.ts";
import type { Take } from "./take_driver.ts";
import type { Trial, Trials } from "./trials_driver.ts";

/** What the reservations of a node share. */
export interface ReservationHost {
  readonly slots: Pick<Slots, "countsAttempts">;
  readonly trials: Pick<Trials, "admit">;
  readonly leases: Pick<Leases, "start">;
  readonly histories: Pick<HistoryGate, "withdrawn">;
  /** An attempt from this lane is ready. */
  readonly noteSize: (lane: string, attempt: HandedAttempt) => void;
  /** Each of its jobs has started, or won't. */
  readonly over: (reservation: TakeReservation) => void;
}

export class TakeReservation implements Reservation, LeaseTerms {
  readonly jobs: DueJobs;
  readonly start: StartMessage;
  readonly worker: AssignedWorker;
  readonly lane: string;
  readonly queue: string;
  readonly trial: Trial | undefined;
  readonly count: number;
  /** Its jobs that are still being woken. */
  left: number;
  readonly #dueIn: string;
  readonly #take: Take;
  readonly #hold: Hold;
  readonly #host: ReservationHost;

  /** `dueIn`: the lane in which the jobs wait. */
  constructor(
    dueIn: string,
    { take, jobs, hold }: { readonly take: Take; readonly jobs: DueJobs; readonly hold: Hold },
    host: ReservationHost,
  ) {
    const { worker: { id, leaseMs }, request: { poll } } = take;
    this.jobs = jobs;
    this.lane = baseLane(dueIn);
    this.queue = queueOfLane(this.lane) ?? "";
    this.worker = { id, leaseMs, poll, isLimited: host.slots.countsAttempts(this.lane) };
    const library = hasOldLibrary(take.worker) && { hasOldLibrary: true } as const;
    this.start = { kind: "start", lane: dueIn, worker: this.worker, ...library };
    this.trial = host.trials.admit(take, jobs);
    this.count = this.left = hold.count;
    this.#dueIn = dueIn;
    this.#take = take;
    this.#hold = hold;
    this.#host = host;
  }

  get takeId(): string {
    return this.#take.request.id;
  }

  beforeWake(): Promise<WakeDecision> | undefined {
    return this.trial?.isReady?.then(async (isReady) => {
      const decision = await this.#hold.decision ?? "wake";
      return isReady ? decision : "again";
    }) ?? this.#hold.decision;
  }

  run(effect: Pick<RunEffect, "order" | "repeated" | "trialMs">): void {
    this.#countDown();
    this.trial?.begin(effect.trialMs ?? 0);
    this.#host.leases.start(effect, this);
    this.#withdraw(effect.order.key.jobId);
  }

  release({ id }: DueEntry): void {
    this.#countDown();
    this.#withdraw(id);
    this.trial?.end();
    this.#take.settled();
    this.#hold.release();
  }

  ready(attempt?: HandedAttempt): void {
    if (attempt !== undefined) this.#host.noteSize(this.#dueIn, attempt);
    this.#take.settled(attempt);
  }

  #countDown(): void {
    if (--this.left === 0) this.#host.over(this);
  }

  #withdraw(jobId: string): void {
    if (isLargeLane(this.#dueIn)) this.#host.histories.withdrawn(jobId);
  }
}
