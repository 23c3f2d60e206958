/**
 * TenantLimits: what this node knows of tenants' limits: the common ones of each pattern, and the own ones of those
 * tenants whose jobs it has lately tried to start.
 *
 * Invariants: tenant.TL1. In a cluster, a tenant's own limits count as known for `TRUSTED_MS` from the start of their
 * read. So a node that has missed a change goes by it after that time. tenant.TL2. A read that began before this node
 * heard of a change is ignored. tenant.TL3. A tenant whose record can't be read starts no job.
 * @module
 */
import { keyOfLane, queueOfLane } from "../actors/job/codec.ts";
import { isLimited, type RunLimits, sameLimits } from "../actors/limiter/limits.ts";
import { patternOver } from "../actors/queue/pauses.ts";
import { decodeTenant } from "../actors/tenant/behaviour.ts";
import { tenantId } from "../actors/tenant/ids_driver.ts";
import { tenantOfLane, tenantsLine } from "../actors/tenant/lanes.ts";
import { limitsInForce, NOT_SET, type SetLimits } from "../actors/tenant/limits.ts";
import { delay } from "../runtime/async.ts";
import { reportIfBug } from "../runtime/caught_bug.ts";
import type { Clock } from "../runtime/clock.ts";
import { CLAIM_WAIT_MS, LOAD_IDS_MAX } from "../runtime/limits.ts";
import { ChurnMap } from "../runtime/memory/churn_map.ts";
import { RecentMap } from "../runtime/memory/recent_map.ts";
import { laneWithoutKey } from "../runtime/snapshot.ts";
import type { ActorSystem } from "../runtime/system/actor_system.ts";
import { ifReadable } from "../runtime/unreadable.ts";
import type { Tenants } from "./slots.ts";

/** (tenant.TL1) As long as a node goes without reading the settings of queues, ms. */
export const TRUSTED_MS = 5_000;
/** Tenants whose own limits are remembered, ~15 MB: twice the keys that a node serves at a time. */
const REMEMBERED_MAX = 65_536;
/** Queues whose patterns are remembered. */
const QUEUES_MAX = 10_000;
/** A failed read is repeated after this long, ms. */
const RETRY_MS = 500;
/** (tenant.TL3) */
const UNREADABLE: SetLimits = { concurrency: 0, rate: null };
const NONE: readonly string[] = [];

/** What the tenants of a pattern have in common. */
export interface PatternLimits {
  readonly common: RunLimits;
  readonly hasOwn: boolean;
}

export interface TenantLimitsOptions {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "readAll">;
  /** True: there are no other nodes. */
  readonly isAlone: boolean;
  /** This tenant's own limits were read. `isChanged`: others were known before. */
  readonly onRead: (name: string, isChanged: boolean) => void;
}

/** One read of the store. */
interface Read {
  readonly names: string[];
  readonly sinceMs: number;
  readonly done: Promise<void>;
  /** It is done, or takes too long for a job to keep its slot. */
  readonly promptly: Promise<void>;
}

/** One per node. Tenants are named by their lanes (actors/tenant/lanes.ts). */
export class TenantLimits implements Tenants {
  readonly #options: TenantLimitsOptions;
  /** By the tenants' line. */
  readonly #patterns = new Map<string, PatternLimits & { readonly pattern: string }>();
  /** By the line of a queue: the tenants' lines over it, the widest first. */
  readonly #linesOver = new RecentMap<string, readonly string[]>(QUEUES_MAX);
  readonly #own = new RecentMap<string, { limits: SetLimits; readAtMs: number }>(REMEMBERED_MAX);
  readonly #reading = new ChurnMap<string, Read>();
  /** The read that further tenants can still join. */
  #next: Read | undefined;

  constructor(options: TenantLimitsOptions) {
    this.#options = options;
  }

  /** False: no job has a tenant's limit. */
  get hasAny(): boolean {
    return this.#patterns.size > 0;
  }

  /** Returns false if nothing has changed. */
  setPattern(pattern: string, { common, hasOwn }: PatternLimits): boolean {
    const line = tenantsLine(pattern);
    const before = this.#patterns.get(line);
    const applies = hasOwn || isLimited(common);
    if (before ? before.hasOwn === hasOwn && sameLimits(before.common, common) : !applies) {
      return false;
    }
    if (applies) this.#patterns.set(line, { pattern, common, hasOwn });
    else this.#patterns.delete(line);
    this.#linesOver.clear();
    if (hasOwn && !before?.hasOwn) this.#own.clear();
    return true;
  }

  lanesOf(lane: string): readonly string[] {
    const key = keyOfLane(lane);
    if (key === null) return NONE;
    return this.#linesOf(laneWithoutKey(lane)).map((line) => `${line}/${key}`);
  }

  limitsOf(name: string): RunLimits | undefined {
    const pattern = this.#patterns.get(laneWithoutKey(name));
    if (!pattern?.hasOwn) return pattern?.common;
    const own = this.#own.get(name);
    return own && limitsInForce(own.limits, pattern.common);
  }

  needsPermits(name: string): boolean {
    const limits = this.limitsOf(name);
    return limits === undefined ||
      (this.#options.isAlone ? limits.rate !== null : isLimited(limits));
  }

  need(name: string): "known" | "soon" | "late" {
    const leftMs = this.#trustedForMs(name);
    // In time, so that a busy tenant never waits for it.
    if (leftMs > TRUSTED_MS / 2) return "known";
    const { sinceMs } = this.#reading.get(name) ?? this.#read(name);
    if (leftMs > 0) return "known";
    return this.#options.clock.monotonicMs() - sinceMs < CLAIM_WAIT_MS ? "soon" : "late";
  }

  arrivalOf(names: readonly string[]): Promise<unknown> | undefined {
    const reads = names.filter((name) => this.#trustedForMs(name) <= 0)
      .flatMap((name) => this.#reading.get(name)?.promptly ?? []);
    return reads.length === 0 ? undefined : Promise.all(reads);
  }

  /** Resolves when the limits of these tenants are known. It waits for a store that is out of reach. */
  async know(names: readonly string[]): Promise<void> {
    for (;;) {
      const unknown = names.filter((name) => this.need(name) !== "known");
      if (unknown.length === 0) return;
      await Promise.all(unknown.map((name) => this.#reading.get(name)!.done));
    }
  }

  /** The tenant's own limits have changed (tenant.TL2). */
  forget(name: string): void {
    this.#own.delete(name);
    if (this.#reading.has(name)) this.#read(name);
  }

  #trustedForMs(name: string): number {
    if (!this.#patterns.get(laneWithoutKey(name))?.hasOwn) return Infinity;
    const { clock, isAlone } = this.#options;
    const own = this.#own.get(name);
    if (own === undefined) return 0;
    // It may be mended without a change.
    if (isAlone && own.limits !== UNREADABLE) return Infinity;
    return own.readAtMs + TRUSTED_MS - clock.monotonicMs();
  }

  #linesOf(queueLine: string): readonly string[] {
    const known = this.#linesOver.get(queueLine);
    if (known !== undefined) return known;
    const queue = queueOfLane(queueLine);
    const lines = [...this.#patterns]
      .filter(([, { pattern }]) => queue !== null && patternOver([pattern], queue) !== undefined)
      .map(([line]) => line).sort();
    this.#linesOver.set(queueLine, lines);
    return lines;
  }

  #read(name: string): Read {
    if (this.#next === undefined || this.#next.names.length >= LOAD_IDS_MAX) {
      const { clock } = this.#options;
      const prompt = Promise.withResolvers<void>();
      const timer = clock.after(CLAIM_WAIT_MS, prompt.resolve);
      const done = Promise.resolve().then(() => this.#perform(read))
        .finally(() => (timer.cancel(), prompt.resolve()));
      const read: Read = {
        names: [],
        sinceMs: clock.monotonicMs(),
        done,
        promptly: prompt.promise,
      };
      this.#next = read;
    }
    this.#next.names.push(name);
    this.#reading.set(name, this.#next);
    return this.#next;
  }

  async #perform(read: Read): Promise<void> {
    const { clock, system, onRead } = this.#options;
    if (this.#next === read) this.#next = undefined;
    const readAtMs = clock.monotonicMs();
    const ids = read.names.map((name) => tenantId(tenantOfLane(name)));
    const snapshots = await system.readAll(ids).catch(reportIfBug);
    if (snapshots === undefined) {
      // The session reports an unreachable store.
      await delay(RETRY_MS, { clock });
      return await this.#perform(read);
    }
    read.names.forEach((name, at) => {
      if (this.#reading.get(name) !== read) return;
      this.#reading.delete(name);
      const [snapshot, before] = [snapshots[at], this.limitsOf(name)];
      const limits = snapshot ? ifReadable(() => decodeTenant(snapshot).limits) : NOT_SET;
      this.#own.set(name, { limits: limits ?? UNREADABLE, readAtMs });
      onRead(name, before !== undefined && !sameLimits(before, this.limitsOf(name)!));
    });
  }
}
