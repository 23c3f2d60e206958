/**
 * Links: which of the other processes on the store answer this node's pings, and how soon.
 *
 * Intuition: silence alone says nothing, because either node may be paused or overloaded. It counts only while this
 * node sees the other renew its session: then both run, and the fault is between them.
 *
 * Invariants: roster.K1. A node that is dead, paused or without the store never becomes unreachable. roster.K2. A link
 * that broke counts as broken until it has worked for a while, and that doubles each time, so no node flaps.
 * roster.K3. A slow node sees few renewals, and would take long to count them. So it goes by the time without an answer.
 * @module
 */
import type { InstanceId } from "../ids.ts";
import { SESSION_RENEW_MS, SESSION_TTL_MS } from "../limits.ts";
import { nextProbationMs } from "./probation.ts";
import { RoundTrips } from "./round_trips.ts";
import type { Delays, ListedNode } from "./session_notes.ts";
import { SLOW_MS } from "./slowness.ts";

/**
 * Renewals without an answer after which a node is silent, gets a new connection, and is unreachable: about 1.5, 3 and
 * 4.5 s. TCP backs off, so a connection stays silent for up to twice as long as its link was down.
 */
const SILENT_MISSES = 2;
const RECONNECT_MISSES = 4;
const UNREACHABLE_MISSES = 6;
/** Renewals follow each other at once while shards move; those within this time count as one, ms. */
const MISS_MS = 500;

/** Times are monotonic, ms. */
interface Link {
  readonly pings: RoundTrips;
  answeredMs: number;
  /** The first ping without an answer; Infinity: none is open. */
  unansweredMs: number;
  /** The same, or the last miss since. */
  waitingSinceMs: number;
  misses: number;
  /** Of its session at the last miss, by the store's clock. */
  leaseUntilMs: number;
  probationMs: number;
  brokenUntilMs: number;
}

export class Links {
  readonly #links = new Map<InstanceId, Link>();

  has(boot: InstanceId): boolean {
    return this.#links.has(boot);
  }

  /** A ping was sent, or would be if that node could get it. */
  asked({ boot, leaseUntilMs }: ListedNode, nowMs: number): void {
    const link = this.#links.get(boot) ?? {
      pings: new RoundTrips(),
      answeredMs: -Infinity,
      unansweredMs: Infinity,
      waitingSinceMs: Infinity,
      misses: 0,
      leaseUntilMs,
      probationMs: 0,
      brokenUntilMs: -Infinity,
    };
    link.unansweredMs = Math.min(link.unansweredMs, nowMs);
    link.waitingSinceMs = Math.min(link.waitingSinceMs, nowMs);
    this.#links.set(boot, link);
  }

  /** Returns true for a node's first answer. `askedMs` is absent if it has answered gossip. */
  answered(boot: InstanceId, nowMs: number, askedMs?: number): boolean {
    const link = this.#links.get(boot);
    if (link === undefined) return false;
    if (askedMs !== undefined) link.pings.note(askedMs, nowMs);
    const isFirst = link.answeredMs === -Infinity;
    if (!isFirst && link.misses >= SILENT_MISSES && isBroken(link, nowMs)) {
      link.brokenUntilMs = nowMs + link.probationMs; // (roster.K2)
    }
    Object.assign(link, {
      answeredMs: nowMs,
      unansweredMs: Infinity,
      waitingSinceMs: Infinity,
      misses: 0,
    });
    return isFirst;
  }

  /** Takes in the listed nodes, and forgets the others. Returns those for which a new connection should be tried. */
  observe(nodes: readonly ListedNode[], nowMs: number): ListedNode[] {
    const listed = new Set(nodes.map(({ boot }) => boot));
    for (const boot of this.#links.keys()) if (!listed.has(boot)) this.#links.delete(boot);
    return nodes.filter(({ boot, leaseUntilMs }) => {
      const link = this.#links.get(boot);
      if (link === undefined || nowMs - link.waitingSinceMs < MISS_MS) return false;
      if (leaseUntilMs === link.leaseUntilMs) return false; // (roster.K1)
      Object.assign(link, { leaseUntilMs, waitingSinceMs: nowMs, misses: link.misses + 1 });
      if (nowMs < link.brokenUntilMs) {
        if (link.misses >= SILENT_MISSES) link.brokenUntilMs = nowMs + link.probationMs;
      } else if (link.misses === UNREACHABLE_MISSES) {
        link.probationMs = nextProbationMs(link.probationMs, nowMs - link.brokenUntilMs);
      }
      return link.misses % RECONNECT_MISSES === 0;
    });
  }

  /** One end finds this link silent, and this node is slow (roster.K3). */
  judgeByTime(
    { boot, leaseUntilMs }: ListedNode,
    { nowMs, storeNowMs }: { nowMs: number; storeNowMs: number },
  ): void {
    const link = this.#links.get(boot);
    if (link === undefined || link.answeredMs === -Infinity || isBroken(link, nowMs)) return;
    if (nowMs - link.answeredMs < UNREACHABLE_MISSES * SESSION_RENEW_MS) return;
    // The sessions may be old, and that node dead by now. It must have run for long enough to answer (roster.K1).
    const renewedMs = leaseUntilMs - SESSION_TTL_MS - storeNowMs + nowMs;
    if (renewedMs - link.unansweredMs < SILENT_MISSES * SESSION_RENEW_MS) return;
    link.misses = UNREACHABLE_MISSES;
    link.probationMs = nextProbationMs(link.probationMs, nowMs - link.brokenUntilMs);
  }

  /** `needsAnswer`: also those that have never answered. */
  silent({ needsAnswer }: { readonly needsAnswer: boolean }): InstanceId[] {
    return this.#where(({ misses, answeredMs }) =>
      misses >= SILENT_MISSES || needsAnswer && answeredMs === -Infinity
    );
  }

  unreachable(nowMs: number): InstanceId[] {
    return this.#where((link) => isBroken(link, nowMs));
  }

  get delays(): Delays["links"] {
    return Object.fromEntries(
      Array.from(this.#links, ([boot, { pings }]) => [boot, pings.delay] as const)
        .filter(([, { usualMs, worstMs }]) => worstMs >= SLOW_MS || usualMs >= SLOW_MS / 2),
    );
  }

  /** When it last answered; -Infinity: never. */
  answeredMs(boot: InstanceId): number {
    return this.#links.get(boot)?.answeredMs ?? -Infinity;
  }

  #where(holds: (link: Link) => boolean): InstanceId[] {
    return [...this.#links].filter(([, link]) => holds(link)).map(([boot]) => boot);
  }
}

function isBroken({ misses, brokenUntilMs }: Link, nowMs: number): boolean {
  return misses >= UNREACHABLE_MISSES || nowMs < brokenUntilMs;
}
