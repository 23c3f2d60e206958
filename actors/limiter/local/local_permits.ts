/**
 * LocalPermits: the cluster-wide limits of this node's jobs, and the permits and starts that the node holds.
 *
 * Intuition: every start of a job needs an immediate answer, which depends on what the node holds. Missing permits are
 * claimed from the limiters afterwards, with one claim at a time to each limiter for all its limits.
 *
 * A limit: idle (until `claimAtMs`) → due to claim → claiming → idle.
 * Invariants: limiter.PG1–limiter.PG3, limiter.HS1, limiter.HS2, and limiter.PB1. A job is admitted if its queue and
 * its key both allow it; otherwise neither is used. limiter.PB2. At most one claim of this node to a limiter is under
 * way; each has a higher turn than those before.
 * limiter.PB3. Keys without permits and requests are dropped; there are at most `PERMIT_GATES_MAX` limits.
 * limiter.PB4. Returned permits are reported until the limiter has confirmed it.
 * Not here: messages to limiters, and timers (permits_driver.ts).
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import {
  CLAIM_GATES_MAX,
  PERMIT_DEMAND_MS,
  PERMIT_GATES_MAX,
  PERMIT_IDLE_WANTED_MS,
  PERMIT_TRUST_MS,
} from "../../../runtime/limits.ts";
import { laneWithoutKey } from "../../../runtime/snapshot.ts";
import type { AdmissionResult } from "../../../runtime/wakeups/wake_admission.ts";
import { HeldPermits } from "./held_permits.ts";
import { HeldStarts } from "./held_starts.ts";
import { limiterId } from "../ids.ts";
import {
  hasAnyLimit,
  isLimited,
  type KeyLimits,
  limitsOfKey,
  type QueueLimits,
  type Refusal,
  type RunLimits,
} from "../limits.ts";
import type { PermitClaim, PermitGrant } from "../messages.ts";

/** The cluster-wide limits of a queue, and the version of its settings. */
export interface SharedLimits extends QueueLimits {
  readonly queue: string;
  readonly version: number;
}

/** A claim to be sent. */
export interface Claim {
  readonly limiter: ActorId;
  readonly queue: string;
  readonly turn: number;
  readonly version: number;
  readonly limits: RunLimits;
  /** Those of the limiter's keys that have their own. */
  readonly keys?: KeyLimits;
  readonly gates: readonly PermitClaim[];
}

interface LocalLimit {
  /** The queue, or the key's lane. */
  readonly name: string;
  readonly line: string;
  readonly limiter: ActorId;
  /** The key; empty: the queue itself. */
  readonly key: string;
  readonly permits: HeldPermits | null;
  readonly starts: HeldStarts | null;
  claimAtMs: number;
  /** Its last claim had no answer: the limiter may still count returned permits as held. */
  unconfirmed: boolean;
  refusal: { readonly why: Refusal; readonly atMs: number } | null;
}

/** Permits requested at first, for a queue and for a key. */
const FIRST_WISH = { queue: 8, key: 2 } as const;

/** All times are of the node's monotonic clock. */
export class LocalPermits {
  readonly #lines = new Map<string, SharedLimits>();
  readonly #limits = new Map<string, LocalLimit>();
  /** The limits of single keys, by their limiter. */
  readonly #keys = new WeakMap<SharedLimits, ReadonlyMap<ActorId, KeyLimits>>();
  /** Limits that have to claim now. */
  readonly #due = new Set<LocalLimit>();
  /** Limits of the claim under way, by limiter (limiter.PB2). */
  readonly #asking = new Map<ActorId, readonly LocalLimit[]>();
  /** Lanes and queues that wait for the time of a start. */
  readonly #wakes = new Map<string, number>();
  #turn = 0;
  #trustedMs = -Infinity;

  /** `taken`: running attempts on this node, of a queue or of a key's lane. */
  constructor(private readonly taken: (name: string) => number) {}

  /** Tells whether a queue's jobs need permits. */
  isShared(line: string): boolean {
    return this.#lines.has(line);
  }

  /** Sets a queue's limits; null: none. Held permits stay. */
  limit(line: string, limits: SharedLimits | null, nowMs: number): void {
    if (limits !== null && hasAnyLimit(limits)) {
      this.#lines.set(line, limits);
      this.#keys.set(limits, keysByLimiter(limits));
    } else this.#lines.delete(line);
    for (const gate of [...this.#limits.values()]) {
      if (gate.line !== line) continue;
      const { concurrency = null, rate = null } = limitsOf(gate.key, limits) ?? {};
      const same = (concurrency === null) === (gate.permits === null) &&
        (rate === null) === (gate.starts === null);
      if (same && this.#lines.has(line)) this.#claimBy(gate, nowMs, nowMs);
      else this.#forget(gate);
    }
  }

  /** Admits a job of this lane, if its limits allow it (limiter.PB1). */
  admit(lane: string, nowMs: number): AdmissionResult {
    const line = laneWithoutKey(lane);
    const limits = this.#lines.get(line);
    if (limits === undefined) return "held";
    this.#distrust(nowMs);
    const queue = isLimited(limits) ? this.#limitOf(line, limits) : null;
    const isKeyLimited = line !== lane &&
      isLimited(limitsOfKey(limits, lane.slice(line.length + 1)));
    const key = isKeyLimited ? this.#limitOf(lane, limits) : null;
    if (queue === undefined || (queue && this.#refuses(queue, nowMs))) return "no-queue";
    if (key === undefined || (key && this.#refuses(key, nowMs))) return "no-lane";
    for (const gate of [queue, key]) {
      gate?.permits?.admitted(this.taken(gate.name) + 1);
      gate?.starts?.admitted();
    }
    return "held";
  }

  /** An admitted job did not start. */
  returned(lane: string, nowMs: number): void {
    for (const gate of this.#limitsOfLane(lane)) gate.starts?.returned(nowMs);
    this.freed(lane, nowMs);
  }

  /** An admitted job does not count any more. */
  freed(lane: string, nowMs: number): void {
    for (const gate of this.#limitsOfLane(lane)) this.#check(gate, nowMs);
  }

  /** The limit that has lately refused jobs of this lane; null: none. */
  refusalOf(lane: string, nowMs: number): Refusal | null {
    for (const { refusal } of this.#limitsOfLane(lane)) {
      if (refusal !== null && nowMs - refusal.atMs < PERMIT_DEMAND_MS) return refusal.why;
    }
    return null;
  }

  /** Checks all limits, and returns unneeded permits. `trusted`: this node's lease is valid. */
  review(nowMs: number, { trusted }: { trusted: boolean }): void {
    if (trusted) {
      this.#distrust(nowMs);
      this.#trustedMs = nowMs;
    }
    for (const gate of [...this.#limits.values()]) {
      const idle = (gate.permits?.isIdle ?? true) && (gate.starts?.isIdle ?? true);
      if (idle && this.#isConfirmed(gate)) this.#forget(gate); // (limiter.PB4)
      else this.#check(gate, nowMs);
      if (gate.claimAtMs <= nowMs) this.#due.add(gate);
    }
  }

  /** A limiter has permits for these limits of a queue, or asks what this node holds. */
  called(line: string, keys: readonly string[], nowMs: number): void {
    const limits = this.#lines.get(line);
    if (limits === undefined) return;
    for (const key of keys) {
      const gate = this.#limitOf(key === "" ? line : `${line}/${key}`, limits);
      if (gate) this.#claimBy(gate, nowMs, nowMs);
    }
  }

  /** Attempts of this lane are counted that were not admitted here: its limiters must hear of them. */
  recount(lane: string, nowMs: number): void {
    const line = laneWithoutKey(lane);
    const limits = this.#lines.get(line);
    const keys = line === lane ? [""] : ["", lane.slice(line.length + 1)];
    const counted = keys.filter((key) => limits && limitsOf(key, limits)?.concurrency !== null);
    this.called(line, counted, nowMs);
  }

  /** Tells whether the limiters of this lane have answered every claim that was due. */
  isConfirmed(lane: string): boolean {
    return this.#limitsOfLane(lane).every((gate) => this.#isConfirmed(gate));
  }

  /** The claims to send now (limiter.PB2). Each must be followed by `answered` or `failed`. */
  claims(nowMs: number): Claim[] {
    const byLimiter = new Map<ActorId, LocalLimit[]>();
    for (const gate of this.#due) {
      if (this.#asking.has(gate.limiter)) continue;
      const gates = byLimiter.get(gate.limiter) ?? [];
      byLimiter.set(gate.limiter, gates);
      if (gates.length < CLAIM_GATES_MAX) gates.push(gate);
    }
    return [...byLimiter].map(([limiter, gates]) => this.#claim(limiter, gates, nowMs));
  }

  /** Takes a limiter's answer; returns the queues and lanes that may have capacity now. */
  answered(limiter: ActorId, grants: readonly PermitGrant[], nowMs: number): string[] {
    const gates = this.#asking.get(limiter) ?? [];
    this.#asking.delete(limiter);
    const byKey = new Map(grants.map((grant) => [grant.gate, grant]));
    const opened: string[] = [];
    for (const gate of gates) {
      gate.unconfirmed = false;
      const grant = byKey.get(gate.key);
      if (grant === undefined || this.#limits.get(gate.name) !== gate) continue;
      const more = [gate.permits?.granted(grant), gate.starts?.granted(grant, nowMs)];
      if (more.includes(true)) opened.push(gate.name);
      this.#check(gate, nowMs);
    }
    return opened;
  }

  /** No answer came to the claim. */
  failed(limiter: ActorId, nowMs: number): void {
    const gates = this.#asking.get(limiter) ?? [];
    this.#asking.delete(limiter);
    for (const gate of gates) {
      if (this.#limits.get(gate.name) !== gate) continue;
      gate.unconfirmed = true;
      this.#claimBy(gate, nowMs + PERMIT_IDLE_WANTED_MS, nowMs);
    }
  }

  /** The queues and lanes whose time has come. */
  woken(nowMs: number): string[] {
    const names = [...this.#wakes].filter(([, atMs]) => atMs <= nowMs).map(([name]) => name);
    for (const name of names) this.#wakes.delete(name);
    return names;
  }

  /** True when there is a claim to send. */
  get hasClaims(): boolean {
    for (const { limiter } of this.#due) if (!this.#asking.has(limiter)) return true;
    return false;
  }

  /** When `woken` returns something next, ms; Infinity: not before a job is refused. */
  get wakeAtMs(): number {
    return Math.min(Infinity, ...this.#wakes.values());
  }

  /** Permits held for a queue's concurrency, and for all its keys together; absent: without such a limit. */
  held(line: string): { readonly queue?: number; readonly keys?: number } {
    const found: { queue?: number; keys?: number } = {};
    if (!this.#lines.has(line)) return found;
    for (const { line: of, key, permits } of this.#limits.values()) {
      if (of !== line || permits === null) continue;
      const side = key === "" ? "queue" : "keys";
      found[side] = (found[side] ?? 0) + permits.held;
    }
    return found;
  }

  /** Number of limits. */
  get size(): number {
    return this.#limits.size;
  }

  #refuses(gate: LocalLimit, nowMs: number): boolean {
    const { permits, starts } = gate;
    if (permits && !permits.hasRoom({ taken: this.taken(gate.name), nowMs })) {
      this.#refused(gate, "concurrency", { claimAtMs: permits.refused(nowMs), nowMs });
      return true;
    }
    if (starts === null || starts.hasRoom(nowMs)) return false;
    this.#refused(gate, "rate", { claimAtMs: starts.refused(nowMs), nowMs });
    if (starts.nextMs < Infinity) this.#wakes.set(gate.name, starts.nextMs);
    return true;
  }

  /** While a claim is under way, its answer says when to claim again. */
  #refused(
    gate: LocalLimit,
    why: Refusal,
    { claimAtMs, nowMs }: { readonly claimAtMs: number; readonly nowMs: number },
  ): void {
    gate.refusal = { why, atMs: nowMs };
    if (!this.#isAsking(gate)) this.#claimBy(gate, claimAtMs, nowMs);
  }

  #check(gate: LocalLimit, nowMs: number): void {
    const permits = gate.permits?.review({ taken: this.taken(gate.name), nowMs }) ?? Infinity;
    this.#claimBy(gate, Math.min(permits, gate.starts?.review(nowMs) ?? Infinity), nowMs);
    const next = gate.starts?.nextMs ?? Infinity;
    if (next < Infinity && gate.refusal?.why === "rate") this.#wakes.set(gate.name, next);
  }

  #claimBy(gate: LocalLimit, atMs: number, nowMs: number): void {
    gate.claimAtMs = Math.min(gate.claimAtMs, atMs);
    if (gate.claimAtMs <= nowMs) this.#due.add(gate);
  }

  #claim(limiter: ActorId, gates: readonly LocalLimit[], nowMs: number): Claim {
    const limits = this.#lines.get(gates[0]!.line)!;
    const { concurrency, rate } = gates[0]!.key === "" ? limits : limits.perKey;
    const keys = this.#keys.get(limits)?.get(limiter);
    this.#asking.set(limiter, gates);
    return {
      limiter,
      queue: limits.queue,
      turn: ++this.#turn,
      version: limits.version,
      limits: { concurrency, rate },
      ...(keys && { keys }),
      gates: gates.map((gate) => {
        gate.claimAtMs = Infinity;
        this.#due.delete(gate);
        const now = { taken: this.taken(gate.name), nowMs };
        return {
          gate: gate.key,
          ...gate.permits?.claim(now) ?? { keep: 0, want: 0 },
          ...gate.starts?.claim(nowMs) ?? { starts: 0, unused: [] },
        };
      }),
    };
  }

  /** The limit of a queue or a lane; undefined when there are too many (limiter.PB3). */
  #limitOf(name: string, limits: SharedLimits): LocalLimit | undefined {
    const known = this.#limits.get(name);
    if (known !== undefined) return known;
    if (this.#limits.size >= PERMIT_GATES_MAX) return undefined;
    const line = laneWithoutKey(name);
    const isQueue = line === name;
    const key = isQueue ? "" : name.slice(line.length + 1);
    const { concurrency, rate } = limitsOf(key, limits)!;
    const gate: LocalLimit = {
      name,
      line,
      limiter: limiterId(limits.queue, isQueue ? null : key),
      key,
      permits: concurrency === null
        ? null
        : new HeldPermits(isQueue ? FIRST_WISH.queue : FIRST_WISH.key),
      starts: rate === null ? null : new HeldStarts(),
      claimAtMs: Infinity,
      unconfirmed: false,
      refusal: null,
    };
    this.#limits.set(name, gate);
    return gate;
  }

  #limitsOfLane(lane: string): LocalLimit[] {
    const line = laneWithoutKey(lane);
    const names = line === lane ? [line] : [line, lane];
    return names.flatMap((name) => this.#limits.get(name) ?? []);
  }

  #isConfirmed(gate: LocalLimit): boolean {
    return !gate.unconfirmed && !this.#due.has(gate) && !this.#isAsking(gate);
  }

  #isAsking(gate: LocalLimit): boolean {
    return this.#asking.get(gate.limiter)?.includes(gate) === true;
  }

  #forget(gate: LocalLimit): void {
    this.#limits.delete(gate.name);
    this.#due.delete(gate);
    this.#wakes.delete(gate.name);
  }

  /** A node whose lease was invalid for a while may have lost all permits (limiter.PG2). */
  #distrust(nowMs: number): void {
    if (nowMs - this.#trustedMs <= PERMIT_TRUST_MS) return;
    this.#trustedMs = nowMs;
    for (const gate of this.#limits.values()) {
      gate.permits?.suspend();
      gate.starts?.suspend();
      this.#claimBy(gate, nowMs, nowMs);
    }
  }
}

function limitsOf(key: string, limits: SharedLimits | null): RunLimits | undefined {
  if (limits === null) return undefined;
  return key === "" ? limits : limitsOfKey(limits, key);
}

function keysByLimiter({ queue, keys = {} }: SharedLimits): ReadonlyMap<ActorId, KeyLimits> {
  const parts = new Map<ActorId, KeyLimits>();
  for (const [key, limits] of Object.entries(keys)) {
    const limiter = limiterId(queue, key);
    parts.set(limiter, { ...parts.get(limiter), [key]: limits });
  }
  return parts;
}
