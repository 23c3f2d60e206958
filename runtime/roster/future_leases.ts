/**
 * FutureLeases: the sessions that were last renewed before the store's clock went back.
 *
 * Intuition: a living node replaces such a lease within a second. A dead one's would last as long as the clock went
 * back, with its shards, and with notes that claim a right clock.
 * @module
 */
import type { InstanceId } from "../ids.ts";
import { SESSION_TTL_MS } from "../limits.ts";
import type { Session } from "../store/port.ts";

/** The store's time is known only roughly, ms. */
const SLACK_MS = 2_000;

/** Tells whether no renewal by the store's present clock can have given this lease. */
export function liesAhead({ leaseUntilMs }: Session, storeNowMs: number): boolean {
  return leaseUntilMs > storeNowMs + SESSION_TTL_MS + SLACK_MS;
}

export class FutureLeases {
  /** With the monotonic time at which each was first seen, ms. */
  #found: ReadonlyMap<InstanceId, Session & { readonly seenMs: number }> = new Map();

  has(boot: InstanceId): boolean {
    return this.#found.has(boot);
  }

  observe(
    sessions: readonly Session[],
    { storeNowMs, nowMs }: { storeNowMs: number; nowMs: number },
  ): void {
    this.#found = new Map(sessions.flatMap((one) => {
      const known = this.#found.get(one.boot);
      if (known?.leaseUntilMs === one.leaseUntilMs && one.leaseUntilMs > storeNowMs) {
        return [[one.boot, known]];
      }
      return liesAhead(one, storeNowMs) ? [[one.boot, { ...one, seenMs: nowMs }]] : [];
    }));
  }

  /** Those that would have lapsed by now. */
  overdue(nowMs: number): Session[] {
    return [...this.#found.values()].filter(({ seenMs }) => nowMs - seenMs >= SESSION_TTL_MS);
  }
}
