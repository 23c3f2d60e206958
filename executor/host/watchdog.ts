/**
 * Watchdog: checks every sandbox up to a hundred times a second and acts when one is blocked.
 *
 * Intuition: a sandbox has three time limits. A synchronous part of 15 ms makes it `stalled`: attempts that it has not
 * begun run elsewhere. An attempt over its time-out gets its signal, and ends after its grace period. A blocked event
 * loop receives no signal, so its sandbox is terminated. So is a sandbox whose memory grows quickly, before the process
 * runs out of it; slower growth is reported to the node in advance, so that the cause of a host's death is known.
 *
 * Invariants: executor.A1. Only an attempt that itself holds the thread, or that ignores its signal on a turning event
 * loop, ends as `timeout`; one that a neighbour blocks ends as `interrupted` (executor.E3). executor.A2. A suspect is
 * reported once.
 * executor.A3. Only punctual checks count against a sandbox: an overloaded machine must not start more and more sandboxes.
 * executor.A4. An attempt evicted for memory is repeated in a solo host. One that is alone there is not evicted, and
 *   exceeding the limit is its own error.
 * executor.A5. A sandbox in which the code of abandoned attempts runs on is replaced, and ends with its last other
 *   attempt. When `retiringMax` sandboxes already wait for that, it stays in use; if it is half full of such code, the
 *   retiring sandbox with the fewest attempts is ended for it, and these are repeated.
 * Not here: the consequences of a suspicion (pool/isolation_policy.ts).
 * @module
 */
import { exceededAfter, timesOutAtMs } from "../../actors/job/attempt/time_limits.ts";
import type { StopReason } from "../../handler/attempt/outcomes.ts";
import { BEAT_EVERY_MS, SLOTS_PER_SANDBOX } from "../pool/claims.ts";
import type { Suspicion } from "../pool/protocol.ts";
import type { HostLimits, SchedulerEffect } from "./events.ts";
import type { SandboxGroup } from "./sandbox_group.ts";
import {
  BLOCKED_MS,
  type HostedAttempt,
  type SandboxRecord,
  STALL_MS,
  unpackMsOf,
} from "./sandbox_record.ts";

/** Time between checks while an attempt is about to begin or to be stopped, or a sandbox may be blocked, ms. */
export const CHECK_MS = 10;
/** While attempts run on turning event loops, or sandboxes start: often enough to see each beat, ms. */
export const CHECK_CALM_MS = 40;
/** Otherwise, ms. */
export const CHECK_IDLE_MS = 500;
/** A sandbox that is not up after this long has failed. Dozens of large packages take half a minute on a busy machine. */
const START_MS_MAX = 60_000;
/** Checks, 10 ms apart, after which a blocked sandbox is replaced; starting another costs ~30 ms of processor time. */
const LAPSE_CHECKS = 5;
/** Checks after which a handler that blocks its sandbox runs in a sandbox of its own from now on. */
const SUSPECT_CHECKS = 25;
/** Checks without a turn of the event loop, which beats at every fifth, after which no signal can reach an attempt. */
const STANDSTILL_CHECKS = 50;
/** The same if no attempt is to stop, but several are blocked: a long computation may still end. */
const HELD_UP_CHECKS = 1_000;
/** With this many abandoned attempts, half of its slots, a sandbox always retires. */
const ABANDONED_MAX = SLOTS_PER_SANDBOX / 2;
/** A check that is this late shows that the machine is overloaded, and little about any sandbox. */
const STARVED_MS = 40;
/** Share of V8's bound at which a sandbox takes no new attempts. */
const HEAP_HEAVY = 0.6;
/** The reason given to evicted attempts, and shown in their jobs' histories. */
const EVICTED = "its sandbox ran out of memory, so it is repeated in a separate process";
/** The reason given to attempts whose sandbox is ended for lack of room, and shown in their jobs' histories. */
const CROWDED = "too many sandboxes were waiting for their last attempts to finish";
/** Memory of an empty host with its sandboxes, MiB, added to what heaps may take. */
const BASE_MIB = 256;
/** Memory of one sandbox without attempts, MiB: retiring sandboxes are added. */
const SANDBOX_MIB = 16;
/** A surplus sandbox ends after this long without attempts. */
const SURPLUS_IDLE_MS = 10_000;
/** The last sandbox of a solo host is kept longer, because the host ends with it. */
const LAST_IDLE_MS = 60_000;

/** The host's scheduler, as far as its watchdog reads and commands it. */
export interface WatchedHost {
  readonly limits: HostLimits;
  readonly groups: ReadonlyMap<string, SandboxGroup>;
  readonly sandboxes: ReadonlyMap<number, SandboxRecord>;
  readonly load: number;
  attempts(): readonly HostedAttempt[];
  emit(effect: SchedulerEffect): void;
  stop(attempt: HostedAttempt, reason: StopReason): void;
  sendBack(attempt: HostedAttempt): void;
  abandon(attempt: HostedAttempt): void;
  takeBack(sandbox: SandboxRecord, offers: HostedAttempt[]): number;
  kill(
    sandbox: SandboxRecord,
    cause: {
      to: HostedAttempt | null;
      why?: string;
    },
  ): void;
  terminate(sandbox: SandboxRecord): void;
  retire(sandbox: SandboxRecord): void;
  refill(sandbox: SandboxRecord): void;
  fill(group: SandboxGroup): void;
  sandboxFailed(sandbox: SandboxRecord | undefined, problem: string): void;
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
    for (const sandbox of [...this.#host.sandboxes.values()]) this.#check(sandbox, rssMiB);
    for (const attempt of this.#host.attempts()) this.#checkTime(attempt);
    for (const sandbox of [...this.#host.sandboxes.values()]) this.#checkWear(sandbox);
    this.#checkMemory(rssMiB);
    for (const group of this.#host.groups.values()) {
      if (nowMs >= (group.expectedUntilMs ?? Infinity)) group.expectedUntilMs = null;
      if (group.stranded || group.wanted > 0) this.#host.fill(group);
      for (const sandbox of group.surplus()) {
        const isLast = this.#host.limits.solo && this.#host.sandboxes.size === 1;
        const idleMsMax = isLast ? LAST_IDLE_MS : SURPLUS_IDLE_MS;
        if (nowMs - sandbox.idleSinceMs >= idleMsMax) this.#host.terminate(sandbox);
      }
    }
  }

  #check(sandbox: SandboxRecord, rssMiB: number): void {
    sandbox.observe(this.#nowMs);
    if (!sandbox.up) {
      if (this.#nowMs - sandbox.bornMs >= START_MS_MAX) this.#startFailed(sandbox);
      return;
    }
    if (this.#evicted(sandbox, rssMiB)) return;
    this.#checkStall(sandbox);
    if (sandbox.stillChecks >= SUSPECT_CHECKS) {
      this.#suspect(holders(sandbox, this.#nowMs), "stall");
    }
    // Something that an ended attempt left behind holds the thread.
    if (sandbox.silentChecks >= STANDSTILL_CHECKS && sandbox.empty) {
      this.#reportStuck();
      return this.#host.retire(sandbox);
    }
    if (sandbox.silentChecks >= HELD_UP_CHECKS && sandbox.begun().length > 1) {
      return this.#terminateStill(sandbox, null);
    }
    if (!sandbox.retiring && sandbox.table.heapMiB() >= HEAP_HEAVY * this.#host.limits.heapMiB) {
      this.#suspect([...sandbox.attempts.values(), ...sandbox.abandoned.values()], "memory");
      this.#host.retire(sandbox);
    }
  }

  /**
   * Ends a sandbox that would take its neighbours with it (executor.A4): its own memory is about to exceed the bound, or
   * it has held its thread while the host grew by half of it, which no other sandbox was seen to cause.
   */
  #evicted(sandbox: SandboxRecord, rssMiB: number): boolean {
    const { heapMiB, solo } = this.#host.limits;
    const blockers = holders(sandbox, this.#nowMs);
    if (blockers.length === 0) sandbox.freeRssMiB = rssMiB;
    if (solo && this.#host.load <= 1 && sandbox.abandoned.size === 0) return false;
    const grew = blockers.length > 0 && rssMiB - sandbox.freeRssMiB >= heapMiB / 2;
    const passes = sandbox.table.heapMiB() >= heapMiB / 2 && sandbox.comingHeapMiB >= heapMiB;
    if (!grew && !passes) return false;
    this.#suspect(grew ? blockers : sandbox.begun(), "eviction");
    if (blockers.length > 0) this.#reportStuck();
    this.#host.kill(sandbox, { to: null, why: EVICTED });
    return true;
  }

  /** Marks a blocked sandbox, and gives attempts that it has not begun to other sandboxes that can begin them. */
  #checkStall(sandbox: SandboxRecord): void {
    const waiting = sandbox.unclaimed();
    const late = waiting.some((attempt) => this.#nowMs - attempt.offeredAtMs >= STALL_MS);
    const still = late || sandbox.owesBeat || sandbox.busyMs(this.#nowMs) >= STALL_MS ||
      sandbox.silentMs(this.#nowMs) >= BLOCKED_MS;
    if (!still) {
      if (!sandbox.stalled) return;
      sandbox.stalled = false;
      sandbox.stillChecks = 0;
      sandbox.lapsed = false;
      return this.#host.refill(sandbox);
    }
    sandbox.stalled = true;
    if (!this.#starved) sandbox.stillChecks++; // (executor.A3)
    const lapsing = !sandbox.lapsed && sandbox.stillChecks >= LAPSE_CHECKS;
    if (lapsing) sandbox.lapsed = true;
    // If no other sandbox can take them, attempts stay.
    const other = sandbox.lapsed || this.#host.groups.get(sandbox.profile.id)?.sandboxForShared();
    // A large history stalls any sandbox, so moving it early would never end.
    const movable = waiting.filter(({ offeredAtMs, order }) =>
      this.#nowMs - offeredAtMs >= unpackMsOf(order)
    );
    const moved = movable.length > 0 && other && this.#host.takeBack(sandbox, movable) > 0;
    if (moved || lapsing) this.#host.refill(sandbox);
  }

  #startFailed(sandbox: SandboxRecord): void {
    const problem = `its handlers' modules did not load within ${START_MS_MAX} ms`;
    this.#host.sandboxFailed(sandbox, problem);
  }

  #checkTime(attempt: HostedAttempt): void {
    const { order, place, startedAtMs } = attempt;
    if (place === null || startedAtMs === null) {
      if (this.#nowMs >= attempt.beginByMs) this.#host.sendBack(attempt);
      return;
    }
    if (attempt.stopping === null && !mayRunUntil(attempt, this.#nowMs)) {
      this.#host.stop(attempt, exceededAfter(order, this.#nowMs - startedAtMs));
    }
    if (attempt.stopping === null) return;
    const { sandbox } = place;
    // A shorter grace period would end before it is known whether the event loop turns.
    const graceMs = Math.max(order.graceMs, BLOCKED_MS);
    const isGraceOver = this.#nowMs - attempt.stopping.sinceMs >= graceMs;
    if (sandbox.silentChecks >= STANDSTILL_CHECKS) this.#terminateStill(sandbox, attempt);
    // It is not known yet whether the event loop is blocked, and thus whether the attempt could get its signal (executor.A1).
    else if (isGraceOver && sandbox.silentMs(this.#nowMs) < BLOCKED_MS) this.#host.abandon(attempt);
  }

  /**
   * Ends a sandbox with a blocked event loop; `stopping` was asked to stop, and is blamed if it holds the thread
   * (executor.A1).
   */
  #terminateStill(sandbox: SandboxRecord, stopping: HostedAttempt | null): void {
    const own = stopping !== null && sandbox.blocker(this.#nowMs) === stopping;
    if (!own) this.#suspect(holders(sandbox, this.#nowMs), "stall");
    this.#reportStuck();
    this.#host.kill(sandbox, { to: own ? stopping : null });
  }

  /** Deno ends a terminated sandbox at the next turn of its event loop: an endless loop ends only with the process. */
  #reportStuck(): void {
    this.#host.emit({ kind: "tell", event: { kind: "stuck" } });
  }

  /**
   * Replaces a sandbox that has run enough attempts, or in which abandoned code runs, if there is room for that
   * (executor.A5).
   */
  #checkWear(sandbox: SandboxRecord): void {
    const { recycleAfter, retiringMax } = this.#host.limits;
    const isWorn = sandbox.abandoned.size > 0 || sandbox.served >= recycleAfter;
    if (sandbox.retiring || !isWorn) return;
    const retiring = [...this.#host.sandboxes.values()].filter((one) => one.retiring);
    if (retiring.length >= retiringMax && sandbox.attempts.size > 0) {
      if (sandbox.abandoned.size < ABANDONED_MAX) return;
      // The first of equals is the oldest.
      const [emptiest] = retiring.sort((one, other) => one.attempts.size - other.attempts.size);
      if (emptiest) this.#host.kill(emptiest, { to: null, why: CROWDED });
    }
    this.#host.retire(sandbox);
  }

  #checkMemory(rssMiB: number): void {
    const { heapMiB, sandboxesMax } = this.#host.limits;
    const sandboxes = [...this.#host.sandboxes.values()];
    const retiring = sandboxes.filter((sandbox) => sandbox.retiring).length;
    // Sandboxes beyond the usual number get as much each as those within it.
    const beyond = Math.max(0, sandboxes.length - retiring - sandboxesMax);
    const beyondMiB = beyond === 0 ? 0 : (BASE_MIB + 2 * heapMiB) * beyond / sandboxesMax;
    const baseMiB = BASE_MIB + SANDBOX_MIB * retiring + beyondMiB;
    if (rssMiB < baseMiB + heapMiB / 2) return;
    const holding = sandboxes.flatMap((sandbox) => holders(sandbox, this.#nowMs));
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
  const sandboxes = [...host.sandboxes.values()];
  if (host.load === 0) return sandboxes.every(({ up }) => up) ? CHECK_IDLE_MS : CHECK_CALM_MS;
  const calm = sandboxes.every((sandbox) => isTurning(sandbox, nowMs)) &&
    host.attempts().every((attempt) => mayRunUntil(attempt, nowMs + CHECK_CALM_MS));
  return calm ? CHECK_CALM_MS : CHECK_MS;
}

function isTurning(sandbox: SandboxRecord, nowMs: number): boolean {
  return !sandbox.stalled && sandbox.table.busySlot() === null &&
    sandbox.silentMs(nowMs) <= BEAT_EVERY_MS;
}

function mayRunUntil(
  { order, startedAtMs, progressAtMs, stopping }: HostedAttempt,
  untilMs: number,
): boolean {
  return startedAtMs !== null && stopping === null &&
    untilMs < timesOutAtMs(order, { startMs: startedAtMs, progressMs: progressAtMs });
}

/**
 * The attempts that may hold the thread of `sandbox`: one if it is known, all that have started if not, none if the
 * event loop turns.
 */
function holders(sandbox: SandboxRecord, nowMs: number): HostedAttempt[] {
  const blocker = sandbox.blocker(nowMs);
  if (blocker === null) return [];
  if (blocker !== "unknown") return [blocker];
  return sandbox.begun();
}
