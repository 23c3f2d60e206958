/**
 * LocalPermits: the cluster-wide limits of this node's jobs, and the permits and starts that the node holds.
 *
 * Intuition: every start of a job needs an immediate answer, which depends on what the node holds. Missing permits are
 * claimed from the limiters afterwards, with one claim at a time to each limiter for all its limits.
 *
 * A limit: idle (until `claimAtMs`) → due to claim → claiming → idle.
 * Invariants: limiter.PG1–limiter.PG3, limiter.HS1, limiter.HS2, and limiter.PB1. A job is admitted if all of its
 * limits allow it; otherwise none is used. limiter.PB2. At most one claim of this node to a limiter is under
 * way; each has a higher turn than those before.
 * limiter.PB3. Keys without permits and requests are dropped. Others are bounded by the jobs that run or
 * have a slot, except while a limiter is slow: beyond `PERMIT_GATES_MAX` limits, the queue then waits for it.
 * limiter.PB4. Returned permits are reported until the limiter has confirmed it.
 * limiter.PB5. A queue or key whose job was refused is reported when it has room, or a claim may bring some. Of one that
 * waits for its rate, only the time of its next start is kept.
 * limiter.PB6. On a slow store a job gets its permits from the narrowest limit to the widest (key, tenant, queue,
 * namespace), then its starts, and keeps what it has meanwhile. Otherwise each node would hold a part of what a job
 * needs, and return it before the rest has come. On a fast store it claims all at once, and when one is denied, keeps
 * only those of narrower limits, for a moment.
 * limiter.PB7. The only node of a cluster keeps the unused permits of a key that has come back soon after it was dropped.
 * Those of other keys would only enlarge the limiter's commits.
 * limiter.PB8. After a tenant's limits have changed, its permits are used again only when a claim with the new ones is
 * answered. The same holds for the starts of a queue or a key whose rate has changed.
 * Not here: messages to limiters, and timers (permits_driver.ts).
 * @module
 */
import { type ActorId, fnv1a } from "../../../runtime/ids.ts";
import {
  CLAIM_GATES_MAX,
  CLAIM_WAIT_MS,
  PERMIT_GATES_MAX,
  PERMIT_IDLE_MS,
  PERMIT_IDLE_WANTED_MS,
  PERMIT_TRUST_MS,
  RATE_LEAD_MS,
} from "../../../runtime/limits.ts";
import { laneWithoutKey } from "../../../runtime/snapshot.ts";
import type { JobsAhead, PermitAnswer } from "./admission.ts";
import { HeldPermits } from "./held_permits.ts";
import { HeldStarts } from "./held_starts.ts";
import { NextStarts } from "./next_starts.ts";
import { limiterId } from "../ids.ts";
import {
  hasAnyLimit,
  isLimited,
  type KeyLimits,
  limitsOfKey,
  type QueueLimits,
  type Refusal,
  type RunLimits,
  sameLimits,
  UNLIMITED,
} from "../limits.ts";
import type { PermitClaim, PermitGrant } from "../messages.ts";

/** The cluster-wide limits of a queue, and the version of its settings. */
export interface SharedLimits extends QueueLimits {
  readonly queue: string;
  readonly version: number;
  /** Present: its keys are tenants, whose limits go with each claim. Undefined: they aren't known. */
  readonly ofKey?: (key: string) => RunLimits | undefined;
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

export interface LocalPermitsOptions {
  /** Absent: `PERMIT_GATES_MAX`. */
  readonly gatesMax?: number | undefined;
  /** True while no other node is known or expected. */
  readonly isOnlyNode: () => boolean;
}

interface LocalLimit {
  /** The queue, or the key's lane. */
  readonly name: string;
  readonly line: string;
  readonly limiter: ActorId;
  /** The key; empty: the queue itself. */
  readonly key: string;
  /** Of its latest settings. */
  shared: SharedLimits;
  /** Present: it is a tenant's. */
  own?: RunLimits;
  /** The claim under way has earlier limits (limiter.PB8). */
  isOutdated?: boolean;
  permits: HeldPermits | null;
  starts: HeldStarts | null;
  claimAtMs: number;
  /** Its last claim had no answer: the limiter may still count returned permits as held. */
  unconfirmed: boolean;
  /** It is part of the claim under way. */
  isAsking: boolean;
  /** A job was refused, and waits to hear of room (limiter.PB5). */
  isAwaited: boolean;
}

/** Permits requested at first, for a queue and for a key. */
const FIRST_WISH = { queue: 8, key: 2 } as const;
/** Beyond this many, a next start is kept only if a job waits for it: ~4 MB. */
const NEXT_STARTS_MAX = 32_768;
const NONE_AHEAD: JobsAhead = () => 0;

/** All times are of the node's monotonic clock. */
export class LocalPermits {
  readonly #lines = new Map<string, SharedLimits>();
  readonly #limits = new Map<string, LocalLimit>();
  /** The limits of single keys, by their limiter. */
  readonly #keys = new WeakMap<SharedLimits, ReadonlyMap<ActorId, KeyLimits>>();
  /** Limits that have to claim now. */
  readonly #due = new Set<LocalLimit>();
  /** Limits of the claim under way, by limiter (limiter.PB2). */
  readonly #asking = new Map<ActorId, { gates: readonly LocalLimit[]; sinceMs: number }>();
  /** Limiters whose last claim had no answer. */
  readonly #silent = new Set<ActorId>();
  readonly #nextStarts = new NextStarts();
  /** Queues that were refused because there are too many limits (limiter.PB3). */
  readonly #surplus = new Set<string>();
  /** Of each limiter whose last answer had one (../lag.ts). */
  readonly #lagsMs = new Map<ActorId, number>();
  /** Keys that were dropped in this period of `PERMIT_IDLE_MS`, and in the one before (limiter.PB7). */
  #dropped = { sinceMs: -Infinity, now: new Set<string>(), before: new Set<string>() };
  #turn = 0;
  #trustedMs = -Infinity;

  /** `taken`: running attempts on this node, of a queue or of a key's lane. */
  constructor(
    private readonly taken: (name: string) => number,
    private readonly options: LocalPermitsOptions,
  ) {}

  /** Tells whether a queue's jobs need permits. */
  isShared(line: string): boolean {
    return this.#lines.has(line);
  }

  /** Sets a queue's limits; null: none. Held permits stay. */
  limit(line: string, limits: SharedLimits | null, nowMs: number): void {
    if (limits !== null && (limits.ofKey || hasAnyLimit(limits))) {
      this.#lines.set(line, limits);
      this.#keys.set(limits, keysByLimiter(limits));
    } else this.#lines.delete(line);
    for (const name of this.#nextStarts.names()) {
      if (laneWithoutKey(name) === line) this.#nextStarts.delete(name);
    }
    for (const gate of [...this.#limits.values()]) {
      if (gate.line !== line) continue;
      if (limits !== null) gate.shared = limits;
      if (gate.own !== undefined) {
        this.#renew(
          gate,
          limits === null ? UNLIMITED : limits.ofKey?.(gate.key) ?? gate.own,
          nowMs,
        );
        continue;
      }
      const { concurrency = null, rate = null } = limitsOf(gate.key, limits) ?? {};
      const same = (concurrency === null) === (gate.permits === null) &&
        (rate === null) === (gate.starts === null);
      if (rate !== null && gate.starts?.hasRate(rate) === false) this.#outdateStarts(gate);
      if (rate !== null) gate.starts?.reset(rate);
      if (same && this.#lines.has(line)) this.#claimBy(gate, nowMs, nowMs);
      else this.#forget(gate);
    }
  }

  /** `ofKey` has a new answer for this lane, which may be the same as before unless it `isChanged` (limiter.PB8). */
  keyLimitsRead(lane: string, { isChanged, nowMs }: { isChanged: boolean; nowMs: number }): void {
    if (isChanged) this.#nextStarts.delete(lane);
    const [gate, own] = [this.#limits.get(lane), this.#limitsNamed(lane)];
    if (own === undefined) return;
    if (gate === undefined) {
      if (this.taken(lane) > 0) this.recount(lane, nowMs);
    } else if (isChanged || !sameLimits(gate.own!, own)) this.#renew(gate, own, nowMs);
  }

  has(name: string): boolean {
    return this.#limits.has(name);
  }

  lanesIn(line: string): string[] {
    return [...this.#limits.values()].filter((gate) => gate.line === line).map(({ name }) => name);
  }

  /** As in `Admission` (limiter.PB1). */
  admit(all: readonly string[], nowMs: number, ahead = NONE_AHEAD, waitersMax = 1): PermitAnswer {
    const names = all.filter((name) => this.#isLimited(name));
    if (names.length === 0) return "held";
    this.#distrust(nowMs);
    // Nothing is claimed for a job that another limit is known to refuse.
    const reached = names.find((name) => this.#refusalBy(name, nowMs) !== null);
    let answer: PermitAnswer = "held";
    const first = this.#gather(names, nowMs);
    const only = reached ?? first;
    for (const name of only === undefined ? names : [only]) {
      const limits = this.#lines.get(laneWithoutKey(name))!;
      if (name !== reached && this.#isSurplus(name, { limits, nowMs })) {
        const line = laneWithoutKey(all.at(-1)!);
        this.#surplus.add(line);
        return { refusedBy: line };
      }
      const gate = name === reached ? this.#limits.get(name) : this.#limitOf(name, limits);
      if (gate === undefined) return { refusedBy: name };
      if (!this.#refuses(gate, { ahead: ahead(name), nowMs })) continue;
      if (gate.permits?.isDenied) this.#keepPermits(names.slice(names.indexOf(name) + 1), nowMs);
      if (name === reached || ahead(name) >= waitersMax || !this.#isClaiming(gate, nowMs)) {
        return { refusedBy: name };
      }
      answer = "claiming";
    }
    for (const name of answer === "held" ? names : []) {
      const { permits, starts } = this.#limits.get(name)!;
      permits?.admitted(this.taken(name) + 1);
      starts?.admitted(nowMs);
    }
    return answer;
  }

  /** Tells whether a job of this lane lacks a permit about which a limiter will answer in a moment. */
  isClaiming(lane: string, nowMs: number): boolean {
    return this.refusalOf(lane, nowMs) === null &&
      this.#limitsOfLane(lane)
        .some((gate) => this.#roomOf(gate, nowMs) === 0 && this.#isClaiming(gate, nowMs));
  }

  /** As in `Admission`. */
  roomIn(name: string, nowMs: number): number {
    const gate = this.#limits.get(name);
    if (gate === undefined) return this.#isLimited(name) ? 0 : Infinity;
    return Math.min(this.#roomOf(gate, nowMs), gate.starts?.isLow ? 1 : Infinity);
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

  /** The limit of this lane that is known to be reached; null: none. */
  refusalOf(lane: string, nowMs: number): Refusal | null {
    return this.#refusalBy(laneWithoutKey(lane), nowMs) ?? this.#refusalBy(lane, nowMs);
  }

  /** The limit of this lane for which a job lacks a permit, and the limiter's answer; null: none. */
  unansweredOf(lane: string, nowMs: number): Refusal | null {
    const isReached = this.refusalOf(lane, nowMs) !== null;
    // What a limiter said before it fell silent may be out of date.
    const gate = this.#limitsOfLane(lane).find((gate) =>
      this.#roomOf(gate, nowMs) === 0 &&
      (gate.unconfirmed || !isReached && gate.isAwaited && !this.#isConfirmed(gate))
    );
    if (gate === undefined) return null;
    return gate.permits?.room(this.taken(gate.name)) === 0 ? "concurrency" : "rate";
  }

  /**
   * Checks all limits, and gives up unneeded permits. `trusted`: this node's lease is valid. Returns the queues and
   * lanes that may have capacity now.
   */
  review(nowMs: number, { trusted }: { trusted: boolean }): string[] {
    const opened: string[] = [];
    if (trusted) {
      this.#distrust(nowMs);
      this.#trustedMs = nowMs;
    }
    for (const gate of [...this.#limits.values()]) {
      if (this.#opens(gate, nowMs)) opened.push(gate.name);
      if (this.#isIdle(gate, nowMs)) {
        this.#forget(gate);
        this.#keepNextStart(gate, nowMs);
        if (gate.key !== "") this.#dropped.now.add(gate.name);
      } else this.#check(gate, nowMs);
    }
    if (nowMs - this.#dropped.sinceMs >= PERMIT_IDLE_MS) {
      this.#dropped = { sinceMs: nowMs, now: new Set(), before: this.#dropped.now };
    }
    opened.push(...this.#surplus);
    this.#surplus.clear();
    return opened;
  }

  /** A limiter has permits for these limits of a queue, or asks what this node holds. */
  called(line: string, keys: readonly string[], nowMs: number): void {
    const limits = this.#lines.get(line);
    if (limits === undefined) return;
    for (const key of keys) {
      const name = key === "" ? line : `${line}/${key}`;
      if (!this.#limits.has(name) && limitsOf(key, limits) === undefined) continue;
      this.#claimBy(this.#limitOf(name, limits), nowMs, nowMs);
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
      const gates = byLimiter.getOrInsertComputed(gate.limiter, () => []);
      if (gates.length < CLAIM_GATES_MAX) gates.push(gate);
    }
    return [...byLimiter].map(([limiter, gates]) => this.#claim(limiter, gates, nowMs));
  }

  /** Takes a limiter's answer; returns the queues and lanes that may have capacity now. */
  answered(limiter: ActorId, grants: readonly PermitGrant[], nowMs: number): string[] {
    const gates = this.#asking.get(limiter)?.gates ?? [];
    this.#asking.delete(limiter);
    this.#silent.delete(limiter);
    const lagMs = grants[0]?.lagMs;
    if (lagMs) this.#lagsMs.set(limiter, lagMs);
    else this.#lagsMs.delete(limiter);
    const byKey = new Map(grants.map((grant) => [grant.gate, grant]));
    const opened: string[] = [];
    for (const gate of gates) {
      gate.unconfirmed = gate.isAsking = false;
      const grant = byKey.get(gate.key);
      if (grant === undefined || this.#limits.get(gate.name) !== gate) continue;
      gate.permits?.granted(grant);
      gate.starts?.granted(grant, nowMs);
      if (gate.isOutdated && gate.own) this.#renew(gate, gate.own, nowMs);
      else if (gate.isOutdated) this.#outdateStarts(gate);
      if (this.#opens(gate, nowMs)) opened.push(gate.name);
      this.#check(gate, nowMs);
    }
    return opened;
  }

  /** No answer came to the claim. */
  failed(limiter: ActorId, nowMs: number): void {
    const gates = this.#asking.get(limiter)?.gates ?? [];
    this.#asking.delete(limiter);
    this.#silent.add(limiter);
    for (const gate of gates) {
      gate.isAsking = false;
      if (this.#limits.get(gate.name) !== gate) continue;
      gate.unconfirmed = true;
      this.#claimBy(gate, nowMs + PERMIT_IDLE_WANTED_MS, nowMs);
    }
  }

  /** The queues and lanes whose time has come. */
  woken(nowMs: number): string[] {
    return this.#nextStarts.takeDue(nowMs);
  }

  /** What limiters have said of their next starts may be wrong; returns the queues and lanes that waited for one. */
  forgetNextStarts(): string[] {
    for (const { starts } of this.#limits.values()) starts?.reset();
    return this.#nextStarts.takeDue(Number.MAX_VALUE);
  }

  /** True when there is a claim to send. */
  get hasClaims(): boolean {
    for (const { limiter } of this.#due) if (!this.#asking.has(limiter)) return true;
    return false;
  }

  /** When `woken` returns something next, ms; Infinity: not before a job is refused. */
  get wakeAtMs(): number {
    return this.#nextStarts.firstMs;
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

  /** Keeps the permits that a job under these limits has; returns the limit whose permit is next (limiter.PB6). */
  #gather(names: readonly string[], nowMs: number): string | undefined {
    if (this.#lagsMs.size === 0) return undefined;
    const lagMs = Math.max(...names.map((name) => this.#lagOf(this.#limits.get(name))));
    if (lagMs <= 0) return undefined;
    for (const name of names.toReversed()) {
      if (this.#limitsNamed(name)!.concurrency === null) continue;
      const permits = this.#limits.get(name)?.permits;
      if (!permits?.room(this.taken(name))) return name;
      permits.keep(nowMs, lagMs);
    }
    return undefined;
  }

  /** (limiter.PB6) */
  #keepPermits(names: readonly string[], nowMs: number): void {
    for (const name of names) {
      const permits = this.#limits.get(name)?.permits;
      if (permits?.room(this.taken(name))) permits.keep(nowMs, 0);
    }
  }

  /** Gives a tenant's limit these limits, and tells its limiter, also of permits that it no longer needs (limiter.PB8). */
  #renew(gate: LocalLimit, own: RunLimits, nowMs: number): void {
    const { concurrency, rate } = gate.own = own;
    gate.permits = concurrency === null
      ? null
      : gate.permits ?? new HeldPermits(FIRST_WISH.key, () => false);
    gate.starts = rate === null ? null : gate.starts ?? new HeldStarts(rate);
    gate.permits?.suspend();
    this.#outdateStarts(gate);
    gate.starts?.reset(rate!);
    this.#claimBy(gate, nowMs, nowMs);
  }

  /** Gives up its starts, also those that the claim under way will bring (limiter.PB8). */
  #outdateStarts(gate: LocalLimit): void {
    gate.starts?.suspend();
    gate.starts?.reset();
    gate.isOutdated = gate.isAsking;
  }

  #lagOf(gate: LocalLimit | undefined): number {
    return (gate && this.#lagsMs.get(gate.limiter)) ?? 0;
  }

  #isLimited(name: string): boolean {
    return isLimited(this.#limitsNamed(name) ?? UNLIMITED);
  }

  #limitsNamed(name: string): RunLimits | undefined {
    const line = laneWithoutKey(name);
    return limitsOf(name.slice(line.length + 1), this.#lines.get(line) ?? null);
  }

  #roomOf({ name, permits, starts }: LocalLimit, nowMs: number): number {
    return Math.min(permits?.room(this.taken(name)) ?? Infinity, starts?.room(nowMs) ?? Infinity);
  }

  /** The limit of a queue, or of a key alone, for which a claim would bring nothing now. */
  #refusalBy(name: string, nowMs: number): Refusal | null {
    const gate = this.#limits.get(name);
    if (gate === undefined) return (this.#nextStarts.of(name) ?? nowMs) > nowMs ? "rate" : null;
    const { permits, starts } = gate;
    if (starts?.room(nowMs) === 0 && starts.nextMs > nowMs) return "rate";
    return permits?.isDenied && permits.room(this.taken(name)) === 0 ? "concurrency" : null;
  }

  /** Tells whether the limit has no room beyond that for the jobs `ahead`, and then asks for more. */
  #refuses(gate: LocalLimit, { ahead, nowMs }: { ahead: number; nowMs: number }): boolean {
    if (this.#roomOf(gate, nowMs) > ahead) return false;
    const { name, permits, starts } = gate;
    const why = this.#refusalBy(name, nowMs);
    const lacksPermit = why !== "rate" && permits && permits.room(this.taken(name)) <= ahead;
    const waitsForPermit = why === "concurrency" || lacksPermit && this.#lagOf(gate) > 0; // (limiter.PB6)
    const lacksStart = !waitsForPermit && starts && starts.room(nowMs) <= ahead;
    const claimAtMs = Math.min(
      lacksPermit ? permits.refused(nowMs) : Infinity,
      lacksStart ? starts.refused(nowMs) : Infinity,
    );
    gate.isAwaited = true;
    if (why === "rate") this.#nextStarts.set(name, starts!.nextMs);
    // While a claim is under way, its answer says when to claim again.
    if (!gate.isAsking) this.#claimBy(gate, claimAtMs, nowMs);
    return true;
  }

  /** True once when a refused job may try again; until then, the limit goes on asking for it (limiter.PB5). */
  #opens(gate: LocalLimit, nowMs: number): boolean {
    if (!gate.isAwaited) return false;
    const why = this.#refusalBy(gate.name, nowMs);
    if (why === "rate") this.#nextStarts.set(gate.name, gate.starts!.nextMs);
    else if (why === "concurrency") this.#refuses(gate, { ahead: 0, nowMs });
    else if (this.#isConfirmed(gate) || this.#roomOf(gate, nowMs) > 0) gate.isAwaited = false;
    return !gate.isAwaited;
  }

  /** (limiter.PB3, limiter.PB4) While a job is counted, its start may still come back. */
  #isIdle(gate: LocalLimit, nowMs: number): boolean {
    const { name, permits, starts } = gate;
    return (permits?.isIdle ?? true) && (starts?.isIdle(nowMs) ?? true) &&
      this.#isConfirmed(gate) && this.taken(name) === 0;
  }

  #isClaiming(gate: LocalLimit, nowMs: number): boolean {
    return this.#isPrompt(gate.limiter, nowMs) && (this.#due.has(gate) || gate.isAsking);
  }

  #isPrompt(limiter: ActorId, nowMs: number): boolean {
    const sinceMs = this.#asking.get(limiter)?.sinceMs ?? nowMs;
    return nowMs - sinceMs < CLAIM_WAIT_MS && !this.#silent.has(limiter);
  }

  /** (limiter.PB3) */
  #isSurplus(name: string, { limits, nowMs }: { limits: SharedLimits; nowMs: number }): boolean {
    const { gatesMax = PERMIT_GATES_MAX } = this.options;
    if (this.#limits.size < gatesMax || this.#limits.has(name)) return false;
    const key = name.slice(laneWithoutKey(name).length + 1);
    return key !== "" && !this.#isPrompt(limiterId(limits.queue, key), nowMs);
  }

  #check(gate: LocalLimit, nowMs: number): void {
    const permits = gate.permits?.review({ taken: this.taken(gate.name), nowMs }) ?? Infinity;
    this.#claimBy(gate, Math.min(permits, gate.starts?.review(nowMs) ?? Infinity), nowMs);
  }

  #claimBy(gate: LocalLimit, atMs: number, nowMs: number): void {
    gate.claimAtMs = Math.min(gate.claimAtMs, atMs);
    if (gate.claimAtMs <= nowMs) this.#due.add(gate);
  }

  #claim(limiter: ActorId, gates: readonly LocalLimit[], nowMs: number): Claim {
    const limits = gates[0]!.shared;
    const { concurrency, rate } = gates[0]!.key === "" ? limits : limits.perKey;
    const keys = this.#keys.get(limits)?.get(limiter);
    this.#asking.set(limiter, { gates, sinceMs: nowMs });
    return {
      limiter,
      queue: limits.queue,
      turn: ++this.#turn,
      version: limits.version,
      limits: { concurrency, rate },
      ...(keys && { keys }),
      gates: gates.map((gate) => {
        gate.claimAtMs = Infinity;
        gate.isAsking = true;
        if (gate.own) gate.isOutdated = false;
        this.#due.delete(gate);
        const now = { taken: this.taken(gate.name), nowMs };
        return {
          gate: gate.key,
          ...gate.permits?.claim(now) ?? { keep: 0, want: 0 },
          ...gate.starts?.claim(nowMs) ?? { starts: 0, unused: [] },
          ...(gate.own && { limits: gate.own }),
        };
      }),
    };
  }

  /** The limit of a queue or a lane. */
  #limitOf(name: string, limits: SharedLimits): LocalLimit {
    const known = this.#limits.get(name);
    if (known !== undefined) return known;
    const line = laneWithoutKey(name);
    const isQueue = line === name;
    const isBack = this.#dropped.now.has(name) || this.#dropped.before.has(name);
    const key = isQueue ? "" : name.slice(line.length + 1);
    const own = limitsOf(key, limits)!;
    const { concurrency, rate } = own;
    const gate: LocalLimit = {
      name,
      line,
      limiter: limiterId(limits.queue, isQueue ? null : key),
      key,
      shared: limits,
      ...(limits.ofKey && { own }),
      permits: concurrency === null ? null : new HeldPermits(
        isQueue ? FIRST_WISH.queue : FIRST_WISH.key,
        isBack ? this.options.isOnlyNode : () => false,
      ),
      starts: rate === null ? null : new HeldStarts(rate),
      claimAtMs: Infinity,
      unconfirmed: false,
      isAsking: false,
      isAwaited: this.#nextStarts.delete(name),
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
    return !gate.unconfirmed && !this.#due.has(gate) && !gate.isAsking;
  }

  /** (limiter.PB5) */
  #keepNextStart({ name, starts, isAwaited }: LocalLimit, nowMs: number): void {
    const nextMs = starts?.nextMs ?? nowMs;
    // The time that was noted at a refusal is wrong if a start has been returned since.
    this.#nextStarts.delete(name);
    if (nextMs <= nowMs || !isAwaited && this.#nextStarts.size >= NEXT_STARTS_MAX) return;
    // By chance a little early: otherwise the node nearest to the limiter would get every start.
    const leadMs = (fnv1a(`${name} ${nextMs} ${this.#turn}`) >>> 0) % RATE_LEAD_MS;
    this.#nextStarts.set(name, nextMs - leadMs);
  }

  #forget(gate: LocalLimit): void {
    this.#limits.delete(gate.name);
    this.#due.delete(gate);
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
  return key === "" ? limits : limits.ofKey ? limits.ofKey(key) : limitsOfKey(limits, key);
}

function keysByLimiter({ queue, keys = {} }: SharedLimits): ReadonlyMap<ActorId, KeyLimits> {
  const parts = new Map<ActorId, KeyLimits>();
  for (const [key, limits] of Object.entries(keys)) {
    const limiter = limiterId(queue, key);
    parts.set(limiter, { ...parts.get(limiter), [key]: limits });
  }
  return parts;
}
