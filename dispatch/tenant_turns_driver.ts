/**
 * TenantTurns: the order in which the queues of a tenant get the room under its limit.
 *
 * Intuition: the queues' own turns can't decide that. A queue that also serves other tenants has always just had one.
 * And if others keep a queue or its workers busy, it never has room at the same moment as the tenant. So one of the two
 * must wait for the other: the tenant, because then nobody else pays for it.
 *
 * A lane: ──only the tenant refuses it──▶ missed ──the tenant has room──▶ passed ──missed again──▶ starving ──the
 * tenant has room──▶ that is kept for it ──it starts──▶ as at first, or ──its time is over──▶ passed.
 *
 * Invariants: tenant.TT1. A lane that the limit has refused goes before those that it has refused later or not at all,
 * for as many starts as its queue's weight.
 * tenant.TT2. Room for one job is kept for a starving lane, while it has due jobs, and for as long at most as it has
 * waited since its first miss. That grows, so it outlasts any gap between the queue's starts.
 * tenant.TT3. Afterwards none is kept for so long that all nodes together keep room for `KEPT_SHARE` of the time at most.
 * @module
 */
import type { Clock, Timer } from "../runtime/clock.ts";
import { RecentMap } from "../runtime/memory/recent_map.ts";
import type { Turns } from "./slots.ts";

/** Tenants whose order is remembered, ~15 MB: twice the keys that a node serves at a time. */
const TENANTS_MAX = 65_536;
/** (tenant.TT3) */
const KEPT_SHARE = 1 / 4;
/** How often it is checked that a lane still needs the room that is kept for it, ms. */
const LOOK_EVERY_MS = 100;

export interface TenantTurnsOptions {
  readonly clock: Clock;
  readonly nodeCount: () => number;
  /** Tells whether the lane has due jobs that count for this tenant, and that a node or a worker may run. */
  readonly isWaiting: (tenant: string, lane: string) => boolean;
  /** Tells whether this node has room of the tenant at hand, and needs no claim for it. */
  readonly hasRoom: (tenant: string) => boolean;
  /** Room of this tenant is kept from now on, or no longer. */
  readonly onKept: (tenant: string, isKept: boolean) => void;
  /** The room that was kept is free for the tenant's other lanes. */
  readonly onUnused: (tenant: string) => void;
}

interface Waiting {
  readonly lane: string;
  starts: number;
  /** Absent: it has missed no turn since its last start. */
  miss?: { readonly firstMs: number; state: "missed" | "passed" | "starving" } | undefined;
}

interface Order {
  readonly waiting: Waiting[];
  /** (tenant.TT3) */
  noneKeptBeforeMs: number;
}

interface Kept {
  readonly order: Order;
  readonly waiter: Waiting;
  /** Undefined: the room has yet to be claimed, so none is idle. */
  sinceMs?: number;
  timer?: Timer;
}

/** Tenants are named by their lanes. Times are monotonic. */
export class TenantTurns implements Turns {
  readonly #orders = new RecentMap<string, Order>(TENANTS_MAX);
  readonly #kept = new Map<string, Kept>();

  constructor(private readonly options: TenantTurnsOptions) {}

  refused(tenant: string, lane: string, { isMiss }: { isMiss: boolean }): void {
    const order = this.#orders.get(tenant) ?? { waiting: [], noneKeptBeforeMs: -Infinity };
    this.#orders.set(tenant, order);
    let own = order.waiting.find((one) => one.lane === lane);
    if (own === undefined) order.waiting.push(own = { lane, starts: 0 });
    if (!isMiss) return;
    own.miss ??= { firstMs: this.#nowMs, state: "missed" };
    if (own.miss.state === "passed") own.miss.state = "starving";
  }

  /** (tenant.TT2) */
  opened(tenant: string): void {
    const order = this.#orders.get(tenant);
    if (order === undefined) return;
    const known = this.#kept.get(tenant);
    if (known && this.options.hasRoom(tenant)) known.sinceMs ??= this.#nowMs;
    for (const one of order.waiting) {
      if (one.miss && !this.options.isWaiting(tenant, one.lane)) one.miss = undefined;
      if (one.miss?.state === "missed") one.miss.state = "passed";
    }
    const waiter = order.waiting.find(({ miss }) => miss?.state === "starving");
    if (!waiter || known || this.#nowMs < order.noneKeptBeforeMs) return;
    const kept: Kept = { order, waiter };
    this.#kept.set(tenant, kept);
    this.options.onKept(tenant, true);
    this.#look(tenant, kept);
  }

  started(
    tenant: string,
    lane: string,
    { count, weight }: { count: number; weight: number },
  ): void {
    if (this.keeperOf(tenant) === lane) this.#release(tenant);
    const order = this.#orders.get(tenant);
    const at = order?.waiting.findIndex((one) => one.lane === lane) ?? -1;
    if (order === undefined || at < 0) return;
    const { waiting, noneKeptBeforeMs } = order;
    // It wasn't their turn yet.
    for (const { miss } of waiting.slice(at)) if (miss?.state === "passed") miss.state = "missed";
    waiting[at]!.miss = undefined;
    if ((waiting[at]!.starts += count) >= weight) waiting.splice(at, 1);
    if (waiting.length === 0 && noneKeptBeforeMs <= this.#nowMs) this.#orders.delete(tenant);
  }

  keeperOf(tenant: string): string | undefined {
    return this.#kept.get(tenant)?.waiter.lane;
  }

  before(tenant: string, lane: string): string[] {
    if (this.keeperOf(tenant) === lane) return [];
    const lanes = this.#orders.get(tenant)?.waiting.map((one) => one.lane) ?? [];
    const at = lanes.indexOf(lane);
    return at < 0 ? lanes : lanes.slice(0, at);
  }

  get #nowMs(): number {
    return this.options.clock.monotonicMs();
  }

  /** (tenant.TT2) */
  #look(tenant: string, kept: Kept): void {
    const { clock, isWaiting, hasRoom, onUnused } = this.options;
    const { waiter } = kept;
    if (hasRoom(tenant)) kept.sinceMs ??= this.#nowMs;
    const { sinceMs = Infinity } = kept;
    const untilMs = sinceMs + (sinceMs - waiter.miss!.firstMs);
    kept.timer = clock.after(Math.ceil(Math.min(LOOK_EVERY_MS, untilMs - this.#nowMs)), () => {
      if (!isWaiting(tenant, waiter.lane)) waiter.miss = undefined;
      if (waiter.miss && this.#nowMs < untilMs) return this.#look(tenant, kept);
      if (waiter.miss) waiter.miss.state = "passed";
      this.#release(tenant);
      onUnused(tenant);
    });
  }

  /** (tenant.TT3) */
  #release(tenant: string): void {
    const { nodeCount, onKept } = this.options;
    const { order, sinceMs = this.#nowMs, timer } = this.#kept.get(tenant)!;
    timer?.cancel();
    this.#kept.delete(tenant);
    order.noneKeptBeforeMs = sinceMs + (this.#nowMs - sinceMs) * nodeCount() / KEPT_SHARE;
    onKept(tenant, false);
  }
}
