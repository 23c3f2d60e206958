/**
 * HostScheduler: places attempts in sandboxes, and makes sure that each ends exactly once.
 *
 * Intuition: attempts wait in the queue of their profile until a sandbox can take them, are offered to it, and end when
 * it reports so, or when the watchdog decides that it never will. An attempt that ignores its signal is abandoned: it
 * has ended, and its code runs on until it stops, or until its sandbox has no other attempt. When a sandbox has to be
 * terminated, attempts that it had not begun go back to the head of the queue, and those that it had begun end as
 * `interrupted` unless they are the cause.
 *
 *     waiting → offered → started → ended        offered → (revoked) → waiting
 *                                 → abandoned → gone
 *
 * Invariants: executor.G1. A ticket ends once (executor.E1). executor.G2. An attempt is revoked before it is offered
 * elsewhere (executor.E2). executor.G3. Beyond `sandboxesMax`, a sandbox starts only if the node asks for it, or if
 * shared attempts would have none. executor.G5. An attempt that has not begun in time is sent back. executor.G4.
 * Stopping an attempt does not affect others as long as their sandbox's event loop turns.
 * Not here: detecting what hangs (watchdog.ts), sandboxes and messages (sandbox_link.ts).
 * @module
 */
import { isProgress } from "../../actors/job/attempt/time_limits.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { unreachable } from "../../runtime/fault.ts";
import type {
  AttemptReport,
  Profile,
  SandboxCommand,
  SandboxEvent,
  WireOrder,
} from "../pool/protocol.ts";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { SandboxGroup } from "./sandbox_group.ts";
import type { HostLimits, SchedulerEffect, SchedulerEvent } from "./events.ts";
import { type HostedAttempt, SandboxRecord, unpackMsOf } from "./sandbox_record.ts";
import {
  broke,
  endOf,
  interrupted,
  lost,
  neverBegan,
  NO_SANDBOX,
  stopped,
  stoppedBefore,
  type StopReason,
} from "../../handler/attempt/outcomes.ts";
import { withSilenceAdvice } from "../silent_fetches.ts";
import { Watchdog } from "./watchdog.ts";

/**
 * How long an attempt may wait here, ms. The node sends it only when a sandbox is up, but that may have been blocked or
 * ended since, and the next one may take a minute to load.
 */
export const BEGIN_MS_MAX = 2_000;
/** How long idle sandboxes are kept for jobs that are expected, ms. */
const EXPECTED_MS = 5_000;
/** Share of V8's bound that a starting sandbox is taken to add to the host's memory. */
const STARTING_HEAP_SHARE = 1 / 8;

/** The scheduling core of one host. */
export class HostScheduler {
  readonly limits: HostLimits;
  readonly groups = new Map<string, SandboxGroup>();
  readonly sandboxes = new Map<number, SandboxRecord>();
  readonly #attempts = new ChurnMap<number, HostedAttempt>();
  readonly #watchdog: Watchdog;
  #effects: SchedulerEffect[] = [];
  #nowMs = 0;
  #nextSandbox = 1;
  #warmReported = true;

  constructor(limits: HostLimits) {
    this.limits = limits;
    this.#watchdog = new Watchdog(this);
  }

  /** Number of attempts in this host. */
  get load(): number {
    return this.#attempts.size;
  }

  /** Handles one event at `nowMs` (monotonic) and returns the effects. */
  step(event: SchedulerEvent, nowMs: number): readonly SchedulerEffect[] {
    this.#nowMs = nowMs;
    this.#effects = [];
    switch (event.kind) {
      case "load":
        this.#load(event.profiles);
        break;
      case "unload":
        for (const id of event.profiles) this.#unload(id);
        break;
      case "run":
        this.#run(event.orders, event.wallMs);
        break;
      case "want": {
        const group = this.groups.get(event.profile);
        if (!group) break;
        group.wanted = event.count;
        this.fill(group);
        break;
      }
      case "expect": {
        const group = this.groups.get(event.profile);
        if (!group) break;
        group.expectedUntilMs = nowMs + EXPECTED_MS;
        group.crowded ||= event.several;
        this.fill(group);
        break;
      }
      case "abort": {
        const attempt = this.#attempts.get(event.ticket);
        if (attempt) this.stop(attempt, event.reason);
        break;
      }
      case "answer": {
        const { ticket, ...answer } = event;
        const place = this.#attempts.get(ticket)?.place;
        if (!place) break;
        const { sandbox, ...at } = place;
        this.#post(sandbox, { ...answer, ...at });
        break;
      }
      case "seat-up":
        this.#sandboxUp(event.sandbox);
        break;
      case "hook-hung": {
        const sandbox = this.sandboxes.get(event.sandbox);
        if (sandbox) this.retire(sandbox);
        break;
      }
      case "seat-down":
        this.sandboxFailed(this.sandboxes.get(event.sandbox), event.problem);
        break;
      case "sandbox-said":
        for (const said of event.events) this.#sandboxReported(event.sandbox, said);
        break;
      case "tick":
        this.#watchdog.tick(nowMs, event.rssMiB);
        break;
      default:
        unreachable(event);
    }
    return this.#effects;
  }

  /** Every attempt in this host. */
  attempts(): readonly HostedAttempt[] {
    return this.#attempts.values();
  }

  /** Adds an effect. */
  emit(effect: SchedulerEffect): void {
    this.#effects.push(effect);
  }

  /** Ends `attempt` (executor.G1) and lets its sandbox go on. */
  end(attempt: HostedAttempt, outcome: AttemptOutcome): void {
    if (!this.#attempts.delete(attempt.order.ticket)) return;
    const sandbox = attempt.place?.sandbox;
    sandbox?.release(attempt, this.#nowMs);
    this.#report(attempt, { kind: "ended", outcome: explained(attempt, outcome) });
    const group = this.groups.get(attempt.order.profile);
    if (sandbox?.retiring && sandbox.attempts.size === 0) this.terminate(sandbox);
    if (group && group.waiting > 0) this.fill(group);
    else if (group) this.#endReplaced(group);
  }

  /** Asks `attempt` to stop; one that has not begun ends at once. */
  stop(attempt: HostedAttempt, reason: StopReason): void {
    const place = attempt.place;
    if (place === null || place.sandbox.table.revoke(place.slot, place.sequence)) {
      this.#dequeue(attempt);
      this.end(attempt, stoppedBefore(reason, attempt.order));
      return;
    }
    if (attempt.stopping) return;
    attempt.stopping = { reason, sinceMs: this.#nowMs };
    const { slot, sequence } = place;
    this.#post(place.sandbox, { kind: "abort", slot, sequence, reason });
  }

  /** Ends `attempt` so that its job waits in its queue, unless it has just begun (executor.G5). */
  sendBack(attempt: HostedAttempt): void {
    const { place } = attempt;
    if (place !== null && !place.sandbox.table.revoke(place.slot, place.sequence)) return;
    this.#dequeue(attempt);
    this.end(attempt, NO_SANDBOX);
  }

  /** Ends `attempt`, which ignored its signal: together with its sandbox if there is no other attempt, else alone (executor.G4). */
  abandon(attempt: HostedAttempt): void {
    const { order, place, stopping } = attempt;
    if (place === null || stopping === null) return;
    const { sandbox, slot, sequence } = place;
    if (sandbox.attempts.size === 1) return this.kill(sandbox, { to: attempt });
    if (!this.#attempts.delete(order.ticket)) return;
    sandbox.abandon(attempt);
    this.#post(sandbox, { kind: "abandon", slot, sequence });
    const outcome = explained(attempt, stopped(stopping.reason, order));
    this.emit({ kind: "tell", event: { kind: "abandoned", ticket: order.ticket, outcome } });
  }

  /** Takes back the attempts that `sandbox` has not begun and places them elsewhere (executor.G2). Returns how many there were. */
  takeBack(sandbox: SandboxRecord, offers = sandbox.unclaimed()): number {
    const group = this.groups.get(sandbox.profile.id);
    const revoked = offers.filter((attempt) =>
      attempt.place && sandbox.table.revoke(attempt.place.slot, attempt.place.sequence)
    );
    for (const attempt of revoked) sandbox.release(attempt, this.#nowMs);
    if (!group || revoked.length === 0) return 0;
    group.exclusiveQueue.unshift(...revoked.filter((attempt) => attempt.order.exclusive));
    group.sharedQueue.unshift(...revoked.filter((attempt) => !attempt.order.exclusive));
    return revoked.length;
  }

  /** Terminates `sandbox`. `to` ends as its stop requires; the others as `interrupted` (executor.E3), because of `why`. */
  kill(
    sandbox: SandboxRecord,
    { to, why = "another attempt in its sandbox had to be terminated" }: {
      to: HostedAttempt | null;
      why?: string;
    },
  ): void {
    this.takeBack(sandbox);
    const attempts = sandbox.attempts.values();
    this.terminate(sandbox);
    for (const attempt of attempts) {
      // An attempt that was cancelled or drained meanwhile ends so, whatever the reason for the sandbox's end.
      const { stopping, order } = attempt;
      const outcome = stopping && stopped(stopping.reason, order);
      const own = outcome !== null && (attempt === to || outcome.kind !== "timeout");
      this.end(attempt, own ? outcome : interrupted(why));
    }
    this.refill(sandbox);
  }

  /** Terminates `sandbox` after passing on its pending lines; the caller ends its attempts. */
  terminate(sandbox: SandboxRecord): void {
    if (!this.sandboxes.delete(sandbox.id)) return;
    for (const [attempt, lines] of sandbox.unsentLines()) {
      this.#report(attempt, { kind: "log", lines });
    }
    const group = this.groups.get(sandbox.profile.id);
    group?.sandboxes.splice(group.sandboxes.indexOf(sandbox), 1);
    const idle = sandbox.attempts.size + sandbox.abandoned.size === 0;
    this.emit({ kind: "terminate", sandbox: sandbox.id, idle });
    this.#reportGone([...sandbox.abandoned.values()]);
  }

  /** Lets `sandbox` take no new attempts, and replaces it. */
  retire(sandbox: SandboxRecord): void {
    sandbox.retiring = true;
    if (sandbox.attempts.size === 0) this.terminate(sandbox);
    this.refill(sandbox);
  }

  /** Places attempts that wait for the profile of `sandbox`, which can take fewer than before. */
  refill(sandbox: SandboxRecord): void {
    const group = this.groups.get(sandbox.profile.id);
    if (group) this.fill(group);
  }

  /** Places waiting attempts, and starts the sandboxes that are missing. */
  fill(group: SandboxGroup): void {
    while (group.exclusiveQueue.length > 0) {
      const sandbox = group.emptySandbox();
      if (!sandbox) break;
      this.#offer(sandbox, group.exclusiveQueue.shift());
    }
    while (group.sharedQueue.length > 0) {
      const sandbox = group.sandboxForShared();
      if (!sandbox) break;
      this.#offer(sandbox, group.sharedQueue.shift());
    }
    if (group.wanted > 0 && (group.ready >= group.wanted || group.cannotStart)) group.wanted = 0;
    if (group.cannotStart && group.waiting === 0) return;
    for (let missing = group.missing(); missing > 0 && this.#haveRoom(group); missing--) {
      this.#spawn(group);
    }
  }

  /** Starts sandboxes for `profiles`, in addition to those of others. */
  #load(profiles: readonly Profile[]): void {
    this.#warmReported = false;
    for (const profile of profiles) {
      const known = this.groups.get(profile.id);
      if (known) known.replaced = false;
      if (known) continue;
      const warmNow = [...this.groups.values()].filter(({ warm }) => warm).length;
      const warm = profile.partOf === undefined && warmNow < this.limits.warmProfilesMax;
      const group = new SandboxGroup(profile, { size: this.limits.size, warm });
      this.groups.set(profile.id, group);
      this.fill(group);
    }
    this.#reportWarm();
  }

  #unload(id: string): void {
    const group = this.groups.get(id);
    if (!group) return;
    group.replaced = true;
    group.warm = false;
    this.#endReplaced(group);
  }

  /** Ends the idle sandboxes of a group whose code was replaced, and the group with its last sandbox. */
  #endReplaced(group: SandboxGroup): void {
    if (!group.replaced || group.waiting > 0) return;
    for (const sandbox of [...group.sandboxes]) {
      if (sandbox.attempts.size === 0) this.terminate(sandbox);
    }
    if (group.sandboxes.length === 0) this.groups.delete(group.profile.id);
  }

  /** Queues `orders`, and then places them together. */
  #run(orders: readonly WireOrder[], wallMs: number): void {
    const groups = new Set<SandboxGroup>();
    for (const order of orders) {
      const group = this.groups.get(order.profile);
      this.#accept(order, group, (order.beginByMs ?? Infinity) - wallMs);
      if (group) groups.add(group);
    }
    for (const group of groups) this.fill(group);
  }

  /** Accepts an attempt: from here on it must end (executor.G1). */
  #accept(order: WireOrder, group: SandboxGroup | undefined, beginWithinMs: number): void {
    // Where sandboxes fail to start, it stays for the next try: that gives its job the reason.
    const waitMsMax = group?.cannotStart ? Infinity : BEGIN_MS_MAX + unpackMsOf(order);
    const waitMs = Math.min(beginWithinMs, waitMsMax);
    const attempt: HostedAttempt = {
      order,
      place: null,
      offeredAtMs: this.#nowMs,
      beginByMs: this.#nowMs + waitMs,
      startedAtMs: null,
      progressAtMs: -Infinity,
      stopping: null,
      suspected: null,
    };
    this.#attempts.set(order.ticket, attempt);
    if (!group) return this.end(attempt, neverBegan("its handler was reloaded"));
    if (waitMs <= 0) return this.end(attempt, NO_SANDBOX);
    group.take(attempt);
  }

  /** Offers an attempt to a sandbox; it has begun only when the sandbox has claimed it. */
  #offer(sandbox: SandboxRecord, attempt: HostedAttempt | undefined): void {
    if (!attempt) return;
    const { slot, sequence } = sandbox.offer(attempt, this.#nowMs);
    this.#post(sandbox, { kind: "start", slot, sequence, order: attempt.order });
  }

  /** Starts a sandbox; it takes attempts once it is up. */
  #spawn(group: SandboxGroup): void {
    const { profile } = group;
    const sandbox = new SandboxRecord(this.#nextSandbox++, { profile, nowMs: this.#nowMs });
    // Many start at once, and their memory must not be put down to an attempt that computes meanwhile.
    const startingMiB = profile.exclusive ? STARTING_HEAP_SHARE * this.limits.heapMiB : 0;
    for (const other of this.sandboxes.values()) other.freeRssMiB += startingMiB;
    this.sandboxes.set(sandbox.id, sandbox);
    group.sandboxes.push(sandbox);
    this.emit({ kind: "spawn", sandbox });
  }

  /** Makes room for one more sandbox (executor.G3), if need be by ending an idle one of another profile. */
  #haveRoom(wanting: SandboxGroup): boolean {
    const serving = [...this.sandboxes.values()].filter((sandbox) => !sandbox.retiring);
    if (serving.length < this.limits.sandboxesMax) return true;
    const isNeeded = wanting.needed() > 0;
    if (!isNeeded && wanting.sandboxes.some((sandbox) => sandbox.healthy)) return false;
    let idlest: SandboxRecord | null = null;
    for (const sandbox of serving) {
      const group = this.groups.get(sandbox.profile.id);
      // An attempt or the node may be waiting for one that is starting.
      const isAwaited = group !== undefined && group.waiting + group.wanted > 0;
      const idle = sandbox.attempts.size === 0 && group !== wanting && !isAwaited;
      if (idle && (idlest === null || sandbox.idleSinceMs < idlest.idleSinceMs)) idlest = sandbox;
    }
    if (!idlest) return isNeeded;
    this.terminate(idlest);
    return true;
  }

  /** A sandbox has loaded its handlers. */
  #sandboxUp(id: number): void {
    const sandbox = this.sandboxes.get(id);
    const group = sandbox && this.groups.get(sandbox.profile.id);
    if (!group) return;
    sandbox.up = true;
    sandbox.idleSinceMs = this.#nowMs;
    group.failedStarts = 0;
    this.fill(group);
    this.#reportWarm();
  }

  /** `sandbox` has ended, or never started. */
  sandboxFailed(sandbox: SandboxRecord | undefined, problem: string): void {
    const group = sandbox && this.groups.get(sandbox.profile.id);
    if (!group) return;
    this.takeBack(sandbox);
    const attempts = sandbox.attempts.values();
    const alone = attempts.length + sandbox.abandoned.size === 1;
    if (!alone && attempts.length > 0) {
      const tickets = attempts.map(({ order }) => order.ticket);
      this.emit({ kind: "tell", event: { kind: "suspects", tickets, why: "crash" } });
    }
    this.terminate(sandbox);
    for (const attempt of attempts) {
      this.end(attempt, alone ? broke("WorkerDied", problem) : { ...lost(problem), shared: true });
    }
    if (!sandbox.up && group.startFailed()) {
      const why = `no sandbox could be started for it: ${problem}`;
      for (const attempt of [...group.exclusiveQueue.splice(0), ...group.sharedQueue.splice(0)]) {
        this.end(attempt, broke("WorkerStartError", why));
      }
    }
    this.fill(group);
    this.#reportWarm();
  }

  /** Passes on an attempt's report; reports that belong to no present offer are late or forged, and dropped. */
  #sandboxReported(id: number, [slot, sequence, report]: SandboxEvent): void {
    const sandbox = this.sandboxes.get(id);
    const abandoned = sandbox?.abandoned.get(slot);
    if (abandoned?.place?.sequence === sequence && report.kind === "ended") {
      sandbox?.release(abandoned, this.#nowMs);
      return this.#reportGone([abandoned]);
    }
    const attempt = sandbox?.attempts.get(slot);
    if (!attempt || attempt.place?.sequence !== sequence) return;
    if (isProgress(report.kind === "wait" ? report.asked : report)) {
      attempt.progressAtMs = this.#nowMs;
    }
    if (report.kind === "silent-fetch") return void (attempt.hasSilentFetch = true);
    if (report.kind !== "ended") return this.#report(attempt, report);
    const { stopping, order } = attempt;
    this.end(attempt, endOf(report.outcome, { reason: stopping?.reason, limits: order }));
  }

  /** Removes an attempt from the queues. Cost: O(waiting). */
  #dequeue(attempt: HostedAttempt): void {
    const group = this.groups.get(attempt.order.profile);
    for (const queue of group ? [group.sharedQueue, group.exclusiveQueue] : []) {
      const at = queue.indexOf(attempt);
      if (at >= 0) queue.splice(at, 1);
    }
  }

  /** Once per load: every warm group has a sandbox, or cannot have one. */
  #reportWarm(): void {
    if (this.#warmReported) return;
    for (const group of this.groups.values()) {
      // A group without any sandbox had no room for one.
      if (!group.warm || group.cannotStart) continue;
      if (group.sandboxes.some((sandbox) => !sandbox.up)) return;
    }
    this.#warmReported = true;
    this.emit({ kind: "tell", event: { kind: "warm" } });
  }

  /** The code of abandoned attempts has stopped. */
  #reportGone(abandoned: readonly HostedAttempt[]): void {
    if (abandoned.length === 0) return;
    const tickets = abandoned.map((attempt) => attempt.order.ticket);
    this.emit({ kind: "tell", event: { kind: "gone", tickets } });
  }

  #post(sandbox: SandboxRecord, command: SandboxCommand): void {
    this.emit({ kind: "post", sandbox: sandbox.id, command });
  }

  #report(attempt: HostedAttempt, report: AttemptReport): void {
    const { ticket } = attempt.order;
    this.emit({ kind: "tell", event: { kind: "said", ticket, report } });
  }
}

function explained({ hasSilentFetch }: HostedAttempt, outcome: AttemptOutcome): AttemptOutcome {
  return hasSilentFetch ? withSilenceAdvice(outcome) : outcome;
}
