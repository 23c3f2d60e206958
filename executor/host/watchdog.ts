/**
 * Watchdog: checks every worker up to a hundred times a second and acts when one is blocked.
 *
 * Intuition: a worker has three time limits. A synchronous part of 15 ms makes it `stalled`: attempts that it has not
 * begun run elsewhere. An attempt over its time-out gets its signal, and ends after its grace period. A blocked event
 * loop receives no signal, so its worker is terminated. So is a worker whose memory grows quickly, before the process
 * runs out of it; slower growth is reported to the node in advance, so that the cause of a host's death is known.
 *
 * Invariants: executor.A1. Only an attempt that itself holds the thread, or that ignores its signal on a turning event
 * loop, ends as `timeout`; one that a neighbour blocks ends as `interrupted` (executor.E3). executor.A2. A suspect is
 * reported once.
 * executor.A3. Only punctual checks count against a worker: an overloaded machine must not start more and more workers.
 * executor.A4. An attempt evicted for memory is repeated in a solo host. One that is alone there is not evicted, and
 *   exceeding the limit is its own error.
 * executor.A5. A worker in which the code of abandoned attempts runs on is replaced, and ends with its last other
 *   attempt. When `retiringMax` workers already wait for that, it stays in use; if it is half full of such code, the
 *   retiring worker with the fewest attempts is ended for it, and these are repeated.
 * Not here: the consequences of a suspicion (pool/isolation_policy.ts).
 * @module
 */
import type { StopReason } from "../../handler/attempt/outcomes.ts";
import { BEAT_EVERY_MS, SLOTS_PER_WORKER } from "../pool/claims.ts";
import type { Suspicion } from "../pool/protocol.ts";
import type { HostLimits, SchedulerEffect } from "./events.ts";
import type { WorkerGroup } from "./worker_group.ts";
import { BLOCKED_MS, type HostedAttempt, STALL_MS, type WorkerRecord } from "./worker_record.ts";

/** Time between checks while an attempt is about to begin or to be stopped, or a worker may be blocked, ms. */
export const CHECK_MS = 10;
/** While attempts run on turning event loops, or workers start: often enough to see each beat, ms. */
export const CHECK_CALM_MS = 40;
/** Otherwise, ms. */
export const CHECK_IDLE_MS = 500;
/** A worker that is not up after this long has failed. Dozens of large packages take half a minute on a busy machine. */
const START_MS_MAX = 60_000;
/** Checks, 10 ms apart, after which a blocked worker is replaced; starting another costs ~30 ms of processor time. */
const LAPSE_CHECKS = 5;
/** Checks after which a handler that blocks its worker runs in a worker of its own from now on. */
const SUSPECT_CHECKS = 25;
/** Checks without a turn of the event loop, which beats at every fifth, after which no signal can reach an attempt. */
const STANDSTILL_CHECKS = 50;
/** The same if no attempt is to stop, but several are blocked: a long computation may still end. */
const HELD_UP_CHECKS = 1_000;
/** With this many abandoned attempts, half of its slots, a worker always retires. */
const ABANDONED_MAX = SLOTS_PER_WORKER / 2;
/** A check that is this late shows that the machine is overloaded, and little about any worker. */
const STARVED_MS = 40;
/** Share of V8's bound at which a worker takes no new attempts. */
const HEAP_HEAVY = 0.6;
/** The reason given to evicted attempts, and shown in their jobs' histories. */
const EVICTED = "its worker ran out of memory, so it is repeated in a separate process";
/** The reason given to attempts whose worker is ended for lack of room, and shown in their jobs' histories. */
const CROWDED = "too many workers were waiting for their last attempts to finish";
/** Memory of an empty host with its workers, MiB, added to what heaps may take. */
const BASE_MIB = 256;
/** Memory of one worker without attempts, MiB: retiring workers are added. */
const WORKER_MIB = 16;
/** A surplus worker ends after this long without attempts. */
const SURPLUS_IDLE_MS = 10_000;
/** The last worker of a solo host is kept longer, because the host ends with it. */
const LAST_IDLE_MS = 60_000;

/** The host's scheduler, as far as its watchdog reads and commands it. */
export interface WatchedHost {
  readonly limits: HostLimits;
  readonly groups: ReadonlyMap<string, WorkerGroup>;
  readonly workers: ReadonlyMap<number, WorkerRecord>;
  readonly load: number;
  attempts(): readonly HostedAttempt[];
  emit(effect: SchedulerEffect): void;
  stop(attempt: HostedAttempt, reason: StopReason): void;
  sendBack(attempt: HostedAttempt): void;
  abandon(attempt: HostedAttempt): void;
  takeBack(worker: WorkerRecord): number;
  kill(
    worker: WorkerRecord,
    cause: {
      to: HostedAttempt | null;
      why?: string;
    },
  ): void;
  terminate(worker: WorkerRecord): void;
  retire(worker: WorkerRecord): void;
  refill(worker: WorkerRecord): void;
  fill(group: WorkerGroup): void;
  workerFailed(worker: WorkerRecord | undefined, problem: string): void;
}

/** The time-driven part of a host's scheduler. */
export class Watchdog {
  readonly #host: WatchedHost;
  #nowMs = 0;
  #starved = false;

  constructor(host: WatchedHost) {
    this.#host = host;
  }

  /** Checks everything once. */
  tick(nowMs: number, rssMiB: number): void {
    this.#starved = nowMs - this.#nowMs > STARVED_MS;
    this.#nowMs = nowMs;
    for (const worker of [...this.#host.workers.values()]) this.#check(worker, rssMiB);
    for (const attempt of this.#host.attempts()) this.#checkTime(attempt);
    for (const worker of [...this.#host.workers.values()]) this.#checkWear(worker);
    this.#checkMemory(rssMiB);
    for (const group of this.#host.groups.values()) {
      if (nowMs >= (group.expectedUntilMs ?? Infinity)) group.expectedUntilMs = null;
      if (group.stranded || group.wanted > 0) this.#host.fill(group);
      for (const worker of group.surplus()) {
        const isLast = this.#host.limits.solo && this.#host.workers.size === 1;
        const idleMsMax = isLast ? LAST_IDLE_MS : SURPLUS_IDLE_MS;
        if (nowMs - worker.idleSinceMs >= idleMsMax) this.#host.terminate(worker);
      }
    }
  }

  #check(worker: WorkerRecord, rssMiB: number): void {
    worker.observe(this.#nowMs);
    if (!worker.up) {
      if (this.#nowMs - worker.bornMs >= START_MS_MAX) this.#startFailed(worker);
      return;
    }
    if (this.#evicted(worker, rssMiB)) return;
    this.#checkStall(worker);
    if (worker.stillChecks >= SUSPECT_CHECKS) this.#suspect(holders(worker, this.#nowMs), "stall");
    // Something that an ended attempt left behind holds the thread.
    if (worker.silentChecks >= STANDSTILL_CHECKS && worker.empty) {
      this.#reportStuck();
      return this.#host.retire(worker);
    }
    if (worker.silentChecks >= HELD_UP_CHECKS && worker.begun().length > 1) {
      return this.#terminateStill(worker, null);
    }
    if (!worker.retiring && worker.table.heapMiB() >= HEAP_HEAVY * this.#host.limits.heapMiB) {
      this.#suspect([...worker.attempts.values(), ...worker.abandoned.values()], "memory");
      this.#host.retire(worker);
    }
  }

  /**
   * Ends a worker that would take its neighbours with it (executor.A4): its own memory is about to exceed the bound, or
   * it has held its thread while the host grew by half of it, which no other worker was seen to cause.
   */
  #evicted(worker: WorkerRecord, rssMiB: number): boolean {
    const { heapMiB, solo } = this.#host.limits;
    const blockers = holders(worker, this.#nowMs);
    if (blockers.length === 0) worker.freeRssMiB = rssMiB;
    if (solo && this.#host.load <= 1 && worker.abandoned.size === 0) return false;
    const grew = blockers.length > 0 && rssMiB - worker.freeRssMiB >= heapMiB / 2;
    const passes = worker.table.heapMiB() >= heapMiB / 2 && worker.comingHeapMiB >= heapMiB;
    if (!grew && !passes) return false;
    this.#suspect(grew ? blockers : worker.begun(), "eviction");
    if (blockers.length > 0) this.#reportStuck();
    this.#host.kill(worker, { to: null, why: EVICTED });
    return true;
  }

  /** Marks a blocked worker, and gives attempts that it has not begun to other workers that can begin them. */
  #checkStall(worker: WorkerRecord): void {
    const waiting = worker.unclaimed();
    const late = waiting.some((attempt) => this.#nowMs - attempt.offeredAtMs >= STALL_MS);
    const still = late || worker.owesBeat || worker.busyMs(this.#nowMs) >= STALL_MS ||
      worker.silentMs(this.#nowMs) >= BLOCKED_MS;
    if (!still) {
      if (!worker.stalled) return;
      worker.stalled = false;
      worker.stillChecks = 0;
      worker.lapsed = false;
      return this.#host.refill(worker);
    }
    worker.stalled = true;
    if (!this.#starved) worker.stillChecks++; // (executor.A3)
    const lapsing = !worker.lapsed && worker.stillChecks >= LAPSE_CHECKS;
    if (lapsing) worker.lapsed = true;
    // If no other worker can take them, attempts stay.
    const other = worker.lapsed || this.#host.groups.get(worker.profile.id)?.workerForShared();
    const moved = waiting.length > 0 && other && this.#host.takeBack(worker) > 0;
    if (moved || lapsing) this.#host.refill(worker);
  }

  #startFailed(worker: WorkerRecord): void {
    const problem = `its handlers' modules did not load within ${START_MS_MAX} ms`;
    this.#host.workerFailed(worker, problem);
  }

  #checkTime(attempt: HostedAttempt): void {
    const { order, place, startedAtMs } = attempt;
    if (place === null || startedAtMs === null) {
      if (this.#nowMs >= attempt.beginByMs) this.#host.sendBack(attempt);
      return;
    }
    const isOverdue = order.timeoutMs !== null && this.#nowMs - startedAtMs >= order.timeoutMs;
    if (attempt.stopping === null && isOverdue) this.#host.stop(attempt, "timeout");
    if (attempt.stopping === null) return;
    const { worker } = place;
    // A shorter grace period would end before it is known whether the event loop turns.
    const graceMs = Math.max(order.graceMs, BLOCKED_MS);
    const isGraceOver = this.#nowMs - attempt.stopping.sinceMs >= graceMs;
    if (worker.silentChecks >= STANDSTILL_CHECKS) this.#terminateStill(worker, attempt);
    // It is not known yet whether the event loop is blocked, and thus whether the attempt could get its signal (executor.A1).
    else if (isGraceOver && worker.silentMs(this.#nowMs) < BLOCKED_MS) this.#host.abandon(attempt);
  }

  /**
   * Ends a worker with a blocked event loop; `stopping` was asked to stop, and is blamed if it holds the thread
   * (executor.A1).
   */
  #terminateStill(worker: WorkerRecord, stopping: HostedAttempt | null): void {
    const own = stopping !== null && worker.blocker(this.#nowMs) === stopping;
    if (!own) this.#suspect(holders(worker, this.#nowMs), "stall");
    this.#reportStuck();
    this.#host.kill(worker, { to: own ? stopping : null });
  }

  /** Deno ends a terminated worker at the next turn of its event loop: an endless loop ends only with the process. */
  #reportStuck(): void {
    this.#host.emit({ kind: "tell", event: { kind: "stuck" } });
  }

  /**
   * Replaces a worker that has run enough attempts, or in which abandoned code runs, if there is room for that
   * (executor.A5).
   */
  #checkWear(worker: WorkerRecord): void {
    const { recycleAfter, retiringMax } = this.#host.limits;
    const isWorn = worker.abandoned.size > 0 || worker.served >= recycleAfter;
    if (worker.retiring || !isWorn) return;
    const retiring = [...this.#host.workers.values()].filter((one) => one.retiring);
    if (retiring.length >= retiringMax && worker.attempts.size > 0) {
      if (worker.abandoned.size < ABANDONED_MAX) return;
      // The first of equals is the oldest.
      const [emptiest] = retiring.sort((one, other) => one.attempts.size - other.attempts.size);
      if (emptiest) this.#host.kill(emptiest, { to: null, why: CROWDED });
    }
    this.#host.retire(worker);
  }

  #checkMemory(rssMiB: number): void {
    const { heapMiB, workersMax } = this.#host.limits;
    const workers = [...this.#host.workers.values()];
    const retiring = workers.filter((worker) => worker.retiring).length;
    // Workers beyond the usual number get as much each as those within it.
    const beyond = Math.max(0, workers.length - retiring - workersMax);
    const beyondMiB = beyond === 0 ? 0 : (BASE_MIB + 2 * heapMiB) * beyond / workersMax;
    const baseMiB = BASE_MIB + WORKER_MIB * retiring + beyondMiB;
    if (rssMiB < baseMiB + heapMiB / 2) return;
    const holding = workers.flatMap((worker) => holders(worker, this.#nowMs));
    this.#suspect(holding, "memory");
    if (rssMiB < baseMiB + 2 * heapMiB) return;
    this.#host.emit({ kind: "die" });
  }

  #suspect(attempts: readonly HostedAttempt[], why: Suspicion): void {
    const fresh = attempts.filter((attempt) => attempt.suspected !== why); // (executor.A2)
    if (fresh.length === 0) return;
    for (const attempt of fresh) attempt.suspected = why;
    const tickets = fresh.map((attempt) => attempt.order.ticket);
    this.#host.emit({ kind: "tell", event: { kind: "suspects", tickets, why } });
  }
}

/**
 * The time from the check at `nowMs` to the next, if nothing happens meanwhile. Most attempts spend their time
 * waiting, and each check wakes the process: so checks are frequent only while the watchdog may soon have to act.
 */
export function checkInterval(host: WatchedHost, nowMs: number): number {
  const workers = [...host.workers.values()];
  if (host.load === 0) return workers.every(({ up }) => up) ? CHECK_IDLE_MS : CHECK_CALM_MS;
  const calm = workers.every((worker) => isTurning(worker, nowMs)) &&
    host.attempts().every((attempt) => mayRunUntil(attempt, nowMs + CHECK_CALM_MS));
  return calm ? CHECK_CALM_MS : CHECK_MS;
}

function isTurning(worker: WorkerRecord, nowMs: number): boolean {
  return !worker.stalled && worker.table.busySlot() === null &&
    worker.silentMs(nowMs) <= BEAT_EVERY_MS;
}

function mayRunUntil({ order, startedAtMs, stopping }: HostedAttempt, untilMs: number): boolean {
  return startedAtMs !== null && stopping === null &&
    untilMs - startedAtMs < (order.timeoutMs ?? Infinity);
}

/**
 * The attempts that may hold the thread of `worker`: one if it is known, all that have started if not, none if the
 * event loop turns.
 */
function holders(worker: WorkerRecord, nowMs: number): HostedAttempt[] {
  const blocker = worker.blocker(nowMs);
  if (blocker === null) return [];
  if (blocker !== "unknown") return [blocker];
  return worker.begun();
}
