/**
 * Slots: how many attempts may run on this node, in all, of each queue and of each of its keys.
 *
 * Intuition: a slot is reserved before a job is woken, becomes a running attempt when the start was committed, and is
 * free again when the attempt ends or when the wake-up did not lead to one. Queues may have a common limit, as those of
 * a namespace do: a slot taken in one of them also counts in their group, which is a queue without jobs. In the
 * same way, a slot of a key counts in the lanes of its tenant (actors/tenant/lanes.ts).
 *
 * Invariants: dispatch.Q1. Reserved and running never exceed the node's slots, nor a queue's or a key's concurrency. A
 * queue with slots of its own takes none of the node's, and waits for none.
 * dispatch.Q2. Every reservation ends once: in a run, or by `settled`. dispatch.Q3. A paused queue gets no new reservation.
 *   dispatch.Q4. A queue with a cluster-wide limit gets only the slots that its permits allow, and returns permits that
 *       it does not use.
 *   dispatch.Q5. A job whose permit is being claimed keeps its slot, and its room under all other limits, until the
 *       answer: otherwise jobs that need no claim would take every turn of its key and queue.
 *   dispatch.Q6. Where queues have weights, several jobs of a queue may do so, and each waits for as many more answers as
 *       there are jobs before it: otherwise the queue would get only one of the slots that become free together.
 *   dispatch.Q7. No job starts while its tenant's limits aren't known. The first keeps its slot as for a claim.
 * @module
 */
import { keyOfLane, queueOfLane } from "../actors/job/codec.ts";
import type { Refusal, RunLimits } from "../actors/limiter/limits.ts";
import type { Admission, JobsAhead, LimitReached } from "../actors/limiter/local/admission.ts";
import { patternOver } from "../actors/queue/pauses.ts";
import { isTenantLane, tenantLane } from "../actors/tenant/lanes.ts";
import type { Peer } from "../runtime/cluster/peer.ts";
import { ChurnMap } from "../runtime/memory/churn_map.ts";
import { hasKey, laneWithoutKey } from "../runtime/snapshot.ts";
import { TenantTurns } from "./tenant_turns.ts";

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
  /** Its turns for each turn of a queue of weight 1; absent: 1. */
  readonly weight?: number | undefined;
}

const OPEN: QueueSlotLimits = { paused: false, concurrency: null };

/** The groups of a queue. */
export type GroupsOf = (line: string) => readonly string[];
const NONE: readonly string[] = [];
const NO_GROUPS: GroupsOf = () => NONE;
const NONE_AHEAD: JobsAhead = () => 0;
/** Answers that a job waits for: one may be to an earlier claim, and each of its limits has its own limiter. */
const CLAIMS_MAX = 4;
/** Jobs that may wait for the claims of one limit where queues have weights (dispatch.Q6). */
const WEIGHTED_WAITERS_MAX = 16;

/** The limits of tenants, which are named by their lanes. */
export interface Tenants {
  /** Those in which the jobs of this lane count, the widest first. */
  lanesOf(lane: string): readonly string[];
  /** As last read; undefined: never. */
  limitsOf(name: string): RunLimits | undefined;
  needsPermits(name: string): boolean;
  /** Reads the limits if need be, and then frees the tenant's lane. `soon`: a job may keep its slot for that. */
  need(name: string): "known" | "soon" | "late";
  /** Resolves when those that are `soon` are no longer; undefined: all are known. */
  arrivalOf(names: readonly string[]): Promise<unknown> | undefined;
}

/** A limit on the attempts of a lane. */
export interface LaneLimit {
  /** The key's lane, its tenant's, the queue, or its group. */
  readonly name: string;
  /** Infinity: it is only a rate. */
  readonly concurrency: number;
  /** How many more attempts it allows this node now. */
  readonly room: number;
}

/** The queues' limits and counts, which attempts on the node and on remote workers have in common. */
class QueueCounts {
  readonly limits = new Map<string, QueueSlotLimits>();
  /** Slots taken in each queue, and in each lane of a key. */
  readonly taken = new ChurnMap<string, number>();
  /** In the same way, the jobs that wait for a claim. They are not in `taken`, which limiters are told of. */
  readonly claiming = new ChurnMap<string, number>();
  /** The queues whose weight isn't 1. */
  readonly weighted = new Set<string>();
  /** The queues that each group has refused, and the lanes that each tenant has. */
  readonly refused = new Map<string, Set<string>>();
  /** Null: no tenant has a limit. */
  tenants: Tenants | null = null;
  readonly turns = new TenantTurns();
  admission: Admission | null = null;
  onFreed: (lane: string) => void = () => {};
  isPausedWithOthers: (line: string) => boolean = () => false;
  isKeyPaused: (lane: string) => boolean = () => false;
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
    readonly groupsOf: GroupsOf = NO_GROUPS,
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

  /** Applies tenants' limits, and counts the slots that are taken already. Also called when `lanesOf` has other answers. */
  countTenants(tenants: Tenants | null): void {
    const { taken, claiming, refused } = this.#queues;
    this.#queues.tenants = tenants;
    for (const name of refused.keys()) if (isTenantLane(name)) this.freed(name);
    for (const counts of [taken, claiming]) {
      for (const name of counts.keys()) if (isTenantLane(name)) counts.delete(name);
      for (const [lane, count] of [...counts]) {
        for (const name of this.tenantsOf(lane)) add(counts, name, count);
      }
    }
  }

  /** The lanes of the tenants in which the jobs of this lane count, the widest first. */
  tenantsOf(lane: string): readonly string[] {
    return this.#queues.tenants?.lanesOf(lane) ?? NONE;
  }

  /** The lanes of the tenants in which slots are taken. */
  busyTenants(): string[] {
    return this.#queues.taken.keys().filter(isTenantLane);
  }

  /** The queue and the lanes of its keys, as far as slots are taken in them. Cost: O(slots). */
  busyIn(line: string): string[] {
    if (this.takenIn(line) === 0) return [];
    return this.#queues.taken.keys().filter((name) => laneWithoutKey(name) === line);
  }

  /** Slots taken in the queues of a pattern, by tenants' lanes, whether it has limits or not. Cost: O(slots). */
  takenByTenant(pattern: string): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const [lane, count] of this.#queues.taken) {
      if (!hasKey(lane) || patternOver([pattern], queueOfLane(lane) ?? "") === undefined) continue;
      const name = tenantLane({ pattern, key: keyOfLane(lane)! });
      counts.set(name, (counts.get(name) ?? 0) + count);
    }
    return counts;
  }

  /** The lanes in other queues that get the room under the limits of this lane's tenant first (tenant.TT1). */
  rivalsOf(lane: string): readonly string[] {
    const tenants = this.tenantsOf(lane);
    return tenants.length === 0
      ? NONE
      : tenants.flatMap((name) => this.#queues.turns.before(name, lane));
  }

  /** The tenant of this lane whose limit is known to be reached; undefined: none. */
  reachedTenantOf(lane: string): { name: string; kind: Refusal; limits: RunLimits } | undefined {
    const { tenants, admission } = this.#queues;
    for (const name of this.tenantsOf(lane)) {
      const limits = tenants!.limitsOf(name);
      const kind = this.#leftIn(name) <= 0 ? "concurrency" : admission?.refusalOf(name);
      if (kind && limits) return { name, kind, limits };
    }
    return undefined;
  }

  /** `listener` is called with each lane or queue whose limits may have room again. */
  onFreed(listener: (lane: string) => void): void {
    this.#queues.onFreed = listener;
  }

  /** There may be room under the limits of this lane, queue or group. */
  freed(name: string): void {
    const { onFreed, refused } = this.#queues;
    onFreed(name);
    if (refused.size === 0) return;
    for (const group of [name, ...this.groupsOf(laneWithoutKey(name)), ...this.tenantsOf(name)]) {
      refused.get(group)?.forEach((line) => onFreed(line));
      refused.delete(group);
    }
  }

  /** Attempts under way. */
  get running(): number {
    return this.#running;
  }

  /** Slots taken: running attempts, and wake-ups that may become one. */
  get taken(): number {
    return this.#reserved + this.#running;
  }

  /** What the other nodes are told (dispatch.PC1). */
  get load(): NonNullable<Peer["load"]> {
    return { running: this.#running, waiting: this.#reserved };
  }

  /** No slot is taken, also none of a remote worker's that this node supervises. */
  get isIdle(): boolean {
    return this.#queues.taken.size === 0;
  }

  /** Sets a queue's limits; attempts already running are not affected. */
  limit(line: string, limits: QueueSlotLimits): void {
    this.#queues.limits.set(line, limits);
    if ((limits.weight ?? 1) === 1) this.#queues.weighted.delete(line);
    else this.#queues.weighted.add(line);
  }

  weightOf(line: string): number {
    return this.#queues.limits.get(line)?.weight ?? 1;
  }

  /** Refuses the lanes of keys for which `isPaused` is true, as if they were at their limit. */
  pauseKeysWhere(isPaused: (lane: string) => boolean): void {
    this.#queues.isKeyPaused = isPaused;
  }

  /** Also treats those queues as paused for which `isPaused` is true, whatever their own limits say. */
  pauseWhere(isPaused: (line: string) => boolean): void {
    this.#queues.isPausedWithOthers = isPaused;
  }

  /** Slots taken in a queue, in a key's lane, or in a group. */
  takenIn(name: string): number {
    return this.#queues.taken.get(name) ?? 0;
  }

  /** Tells whether the queue has slots of its own. */
  isDedicated(line: string): boolean {
    return this.#dedicated.has(line);
  }

  /** Reserves up to `wanted` slots for jobs of a lane, and returns how many (dispatch.Q1, dispatch.Q3). */
  reserve(lane: string, wanted = 1): number | LimitReached | "no-slot" | "claiming" {
    const free = this.freeFor(laneWithoutKey(lane));
    if (free <= 0) return "no-slot";
    const room = this.#admit(lane, { wanted: Math.min(wanted, free), ahead: this.#ahead });
    if (typeof room === "number") this.#take(lane, room);
    return room;
  }

  /**
   * After `claiming`: keeps one slot until the answer (dispatch.Q5). With a permit it is then reserved like any other;
   * without one, {@link denied} must follow.
   */
  claim(
    lane: string,
    done: (isReserved: boolean) => void,
    claimsLeft = this.#claimsFor(lane),
  ): void {
    const { admission, claiming, tenants } = this.#queues;
    this.#reserved++;
    this.#countIn(lane, 1, claiming);
    const arrival = tenants?.arrivalOf(this.tenantsOf(lane)); // (dispatch.Q7)
    const resume = () => {
      this.#reserved--;
      this.#countIn(lane, -1, claiming);
      const room = this.#admit(lane, { wanted: 1, ahead: NONE_AHEAD });
      if (room === "claiming" && claimsLeft > 1) return this.claim(lane, done, claimsLeft - 1);
      if (room === 1) this.#take(lane, 1);
      else this.#reserved++;
      done(room === 1);
      this.freed(lane);
    };
    if (arrival === undefined) admission?.afterClaims(this.sharedOf(lane), resume);
    else void arrival.then(resume);
  }

  #take(lane: string, count: number): void {
    this.force(lane, count);
    for (const name of this.tenantsOf(lane)) {
      this.#queues.turns.started(name, lane, {
        count,
        weight: this.weightOf(laneWithoutKey(lane)),
      });
    }
  }

  /** (dispatch.Q6) */
  #claimsFor(lane: string): number {
    return CLAIMS_MAX + Math.min(this.#waitersMax - 1, this.#ahead(laneWithoutKey(lane)));
  }

  get #waitersMax(): number {
    return this.#queues.weighted.size === 0 ? 1 : WEIGHTED_WAITERS_MAX;
  }

  /** A job that got no permit gives up its slot. */
  denied(lane: string): void {
    this.#reserved--;
    this.freed(lane);
  }

  /** The limit that is known to keep jobs of this lane from starting now; null: none. It changes nothing. */
  refusalOf(lane: string): Refusal | null {
    if (this.#namesOf(lane).some((name) => this.#leftIn(name) <= 0)) return "concurrency";
    return this.sharedOf(lane).map((name) => this.#queues.admission?.refusalOf(name))
      .find(Boolean) ?? null;
  }

  /** Refuses the lane if it is paused or known to be at a limit, but reserves and claims nothing. */
  check(lane: string): LimitReached | undefined {
    if (this.isPaused(laneWithoutKey(lane))) return "no-queue";
    if (this.#queues.isKeyPaused(lane)) return "no-key";
    if (!this.countsAttempts(lane) || this.refusalOf(lane) === null) return undefined;
    const room = this.#admit(lane, { wanted: 1, ahead: NONE_AHEAD });
    // Its next start has come in this very moment.
    if (typeof room === "number") this.#returnPermits(lane);
    return room === "no-key" || room === "no-queue" ? room : undefined;
  }

  /** The lane's limit that has the least room, and of such the widest; undefined: it has none. */
  tightestOf(lane: string): LaneLimit | undefined {
    if (!this.countsAttempts(lane)) return undefined;
    let tightest: LaneLimit | undefined;
    for (const name of this.#namesOf(lane)) {
      const room = Math.min(this.#leftIn(name), this.#queues.admission?.roomIn(name) ?? Infinity);
      if (Math.max(1, room) >= (tightest?.room ?? Infinity)) continue;
      tightest = { name, room, concurrency: this.#concurrencyOf(name) };
    }
    return tightest;
  }

  /** The limits on how many attempts of the lane run at once: those of its groups, its queue, its tenant and its key. */
  limitsOf(lane: string): Pick<LaneLimit, "name" | "concurrency">[] {
    return this.#namesOf(lane).map((name) => ({ name, concurrency: this.#concurrencyOf(name) }))
      .filter(({ concurrency }) => concurrency < Infinity);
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

  /** Tells whether only the slots of its namespaces could refuse this lane. */
  isLimitedOnlyByGroups(lane: string): boolean {
    const line = laneWithoutKey(lane);
    const { concurrency, shared } = this.#queues.limits.get(line) ?? OPEN;
    return line === lane && concurrency === null && !shared && !this.isPaused(line) &&
      this.groupsOf(line).length > 0;
  }

  /** Tells whether a limit counts the attempts of this lane: its queue's, its key's, its tenant's or its group's. */
  countsAttempts(lane: string): boolean {
    const line = laneWithoutKey(lane);
    const limits = this.#queues.limits.get(line) ?? OPEN;
    return this.#isLimited(line) ||
      line !== lane && (concurrencyOf(lane, limits) !== null || this.tenantsOf(lane).length > 0);
  }

  /** A reserved slot has not led to an attempt (dispatch.Q2). */
  settled(lane: string): void {
    this.#reserved--;
    this.#countIn(lane, -1);
    this.#returnPermits(lane);
    this.freed(lane);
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
    this.freed(lane);
  }

  /** The node's free slots, or those that the queue has instead. */
  freeFor(line: string): number {
    const own = this.#dedicated.get(line);
    if (own !== undefined) return own - this.takenIn(line);
    let takenApart = 0;
    for (const apart of this.#dedicated.keys()) takenApart += this.takenIn(apart);
    return this.total - this.taken + takenApart;
  }

  readonly #ahead: JobsAhead = (name) => this.#queues.claiming.get(name) ?? 0;

  /** How many jobs of the lane its limits allow. Their permits are taken, one at a time (dispatch.Q4). */
  #admit(
    lane: string,
    { wanted, ahead }: { readonly wanted: number; readonly ahead: JobsAhead },
  ): number | LimitReached | "claiming" {
    if (this.isPaused(laneWithoutKey(lane))) return "no-queue";
    if (this.#queues.isKeyPaused(lane)) return "no-key";
    if (!this.countsAttempts(lane)) return wanted;
    const { admission, tenants } = this.#queues;
    const names = this.#namesOf(lane);
    let room = wanted;
    for (const name of names) {
      const state = tenants !== null && isTenantLane(name) ? tenants.need(name) : "known";
      if (state === "soon" && ahead(name) === 0) return "claiming"; // (dispatch.Q7)
      room = state === "known" ? Math.min(room, this.#leftIn(name) - ahead(name)) : 0;
      if (room <= 0) return this.#refusedBy(name, lane);
    }
    if (this.sharedOf(lane).length === 0) return room;
    const permit = admission?.admit(names, ahead, this.#waitersMax) ?? "held";
    if (typeof permit === "object") return this.#refusedBy(permit.refusedBy, lane);
    return permit === "held" ? 1 : permit;
  }

  #refusedBy(name: string, lane: string): LimitReached {
    const { refused, turns } = this.#queues;
    const line = laneWithoutKey(lane);
    if (name === line) return "no-queue";
    if (name === lane) return "no-key";
    const isTenant = isTenantLane(name);
    if (isTenant) turns.refused(name, lane);
    refused.set(name, (refused.get(name) ?? new Set<string>()).add(isTenant ? lane : line));
    return isTenant ? "no-key" : "no-queue";
  }

  #returnPermits(lane: string): void {
    for (const name of this.sharedOf(lane)) this.#queues.admission?.returned(name);
  }

  /** Tells whether a queue is paused, by itself or with others. */
  isPaused(line: string): boolean {
    return this.#queues.limits.get(line)?.paused || this.#queues.isPausedWithOthers(line);
  }

  /** The groups of the lane's queue, that queue, its tenants, and its key. */
  #namesOf(lane: string): string[] {
    const line = laneWithoutKey(lane);
    return line === lane
      ? [...this.groupsOf(line), line]
      : [...this.groupsOf(line), line, ...this.tenantsOf(lane), lane];
  }

  #concurrencyOf(name: string): number {
    const { tenants } = this.#queues;
    if (tenants !== null && isTenantLane(name)) {
      return tenants.limitsOf(name)?.concurrency ?? Infinity;
    }
    const line = laneWithoutKey(name);
    const limits = this.#queues.limits.get(line) ?? OPEN;
    return (name === line ? limits.concurrency : concurrencyOf(name, limits)) ?? Infinity;
  }

  #leftIn(name: string): number {
    return this.#concurrencyOf(name) - this.takenIn(name);
  }

  /** This lane, the groups of its queue, and its tenants, as far as their limits need permits. */
  sharedOf(lane: string): readonly string[] {
    const [shared, { tenants }] = [this.#sharedByQueue(lane), this.#queues];
    if (tenants === null) return shared;
    return [...shared, ...tenants.lanesOf(lane).filter((name) => tenants.needsPermits(name))];
  }

  #sharedByQueue(lane: string): readonly string[] {
    if (this.#queues.limits.size === 0) return NONE;
    const line = laneWithoutKey(lane);
    const groups = this.groupsOf(line);
    const shared = groups.length === 0 ? NONE : groups.filter(this.#isShared);
    return this.#isShared(line) ? [lane, ...shared] : shared;
  }

  readonly #isShared = (name: string) => this.#queues.limits.get(name)?.shared === true;

  #countIn(lane: string, by: number, counts = this.#queues.taken): void {
    add(counts, lane, by);
    const line = laneWithoutKey(lane);
    if (line !== lane) add(counts, line, by);
    for (const group of this.groupsOf(line)) add(counts, group, by);
    for (const tenant of this.tenantsOf(lane)) add(counts, tenant, by);
  }
}

function add(counts: ChurnMap<string, number>, name: string, by: number): void {
  const count = (counts.get(name) ?? 0) + by;
  if (count > 0) counts.set(name, count);
  else counts.delete(name);
}

function concurrencyOf(lane: string, limits: QueueSlotLimits): number | null {
  return limits.laneConcurrency?.get(lane) ?? limits.keyConcurrency ?? null;
}
