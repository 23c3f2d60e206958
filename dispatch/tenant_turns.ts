/**
 * TenantTurns: the order in which the queues of a tenant get the room under its limit.
 *
 * Intuition: the queues' own turns can't decide that. A queue that also serves other tenants has always just had one.
 *
 * Invariant: tenant.TT1. A lane that the limit has refused goes before those that it has refused later or not at all,
 * for as many starts as its queue's weight.
 * @module
 */
import { RecentMap } from "../runtime/memory/recent_map.ts";

/** Tenants whose order is remembered, ~10 MB: twice the keys that a node serves at a time. */
const TENANTS_MAX = 65_536;

interface Waiting {
  readonly lane: string;
  starts: number;
}

export class TenantTurns {
  /** By the tenant's lane. */
  readonly #waiting = new RecentMap<string, Waiting[]>(TENANTS_MAX);

  refused(tenant: string, lane: string): void {
    const waiting = this.#waiting.get(tenant) ?? [];
    if (waiting.some((one) => one.lane === lane)) return;
    this.#waiting.set(tenant, [...waiting, { lane, starts: 0 }]);
  }

  started(
    tenant: string,
    lane: string,
    { count, weight }: { count: number; weight: number },
  ): void {
    const waiting = this.#waiting.get(tenant);
    const own = waiting?.find((one) => one.lane === lane);
    if (own === undefined || (own.starts += count) < weight) return;
    waiting!.splice(waiting!.indexOf(own), 1);
    if (waiting!.length === 0) this.#waiting.delete(tenant);
  }

  /** The lanes that go before this one, in their order. They may have no jobs any more. */
  before(tenant: string, lane: string): string[] {
    const lanes = this.#waiting.get(tenant)?.map((one) => one.lane) ?? [];
    const at = lanes.indexOf(lane);
    return at < 0 ? lanes : lanes.slice(0, at);
  }
}
