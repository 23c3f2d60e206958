/**
 * Links: which of the other processes on the store answer this node's pings, and how soon.
 *
 * Intuition: silence alone says nothing, because either node may be paused or overloaded. It counts only while this
 * node sees the other renew its session: then both run, and the fault is between them.
 *
 * Invariants: roster.K1. A node that is dead, paused or without the store never becomes unreachable. roster.K2. A link
 * that broke counts as broken until it has worked for a while, and that doubles each time, so no node flaps.
 * roster.K3. A slow node sees few renewals, and would take long to count them. So it goes by the time without an answer.
 * roster.K4. A link that loses large messages is broken, however well pings pass.
 * @module
 */
import type { InstanceId } from "../ids.ts";
import { SESSION_RENEW_MS, SESSION_TTL_MS } from "../limits.ts";
import { PacketLoss } from "./packet_loss.ts";
import { nextProbationMs } from "./probation.ts";
import { RoundTrips } from "./round_trips.ts";
import type { Delays, ListedNode, Loss } from "./session_notes.ts";
import { SizeChecks } from "./size_checks.ts";
import { SLOW_MS } from "./slowness.ts";

/**
 * Renewals without an answer after which a node is silent, gets a new connection, and is unreachable: about 1.5, 3 and
 * 4.5 s. TCP backs off, so a connection stays silent for up to twice as long as its link was down.
 */
const SILENT_MISSES = 2;
const RECONNECT_MISSES = 4;
const UNREACHABLE_MISSES = 6;
/** Large messages in a row whose loss breaks a link (roster.K4). */
const LARGE_FAILURES = 2;
/** Renewals follow each other at once while shards move; those within this time count as one, ms. */
const MISS_MS = 500;

/** Times are monotonic, ms. */
interface Link {
  readonly pings: RoundTrips;
  readonly loss: PacketLoss;
  readonly sizes: SizeChecks;
  /** Large messages were lost since it last counted as sound. */
  wasSmallOnly: boolean;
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
      loss: new PacketLoss(),
      sizes: new SizeChecks(),
      wasSmallOnly: false,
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
    if (askedMs !== undefined) {
      link.pings.note(askedMs, nowMs);
      link.loss.note(askedMs, nowMs);
    }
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

  /** Undefined if that node isn't listed. */
  measuresOf(boot: InstanceId): Pick<Link, "loss" | "sizes"> | undefined {
    return this.#links.get(boot);
  }

  /** Tells whether a check of the link's sizes should begin. A broken one must keep passing them (roster.K2). */
  needsCheck(boot: InstanceId, nowMs: number): boolean {
    const link = this.#links.get(boot);
    return link !== undefined && (link.sizes.isDue(nowMs) || isBroken(link, nowMs));
  }

  /** Another link is in trouble. Whether this node's are too decides which node has to go. */
  hurryChecks(): void {
    for (const { sizes } of this.#links.values()) sizes.hurry();
  }

  /** The large message of a check was answered, or lost (roster.K4). */
  largeEnded(boot: InstanceId, { hasPassed, nowMs }: { hasPassed: boolean; nowMs: number }): void {
    const link = this.#links.get(boot);
    if (link === undefined) return;
    const [wasBroken, failures] = [isBroken(link, nowMs), link.sizes.failures];
    link.sizes.largeEnded(hasPassed, nowMs);
    link.wasSmallOnly &&= wasBroken;
    if (link.sizes.failures === failures || !wasBroken && !isBroken(link, nowMs)) return;
    if (!wasBroken) {
      link.probationMs = nextProbationMs(link.probationMs, nowMs - link.brokenUntilMs);
    }
    link.wasSmallOnly = true;
    link.brokenUntilMs = nowMs + link.probationMs;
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
      if (nowMs < link.brokenUntilMs || link.sizes.failures >= LARGE_FAILURES) {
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

  /** `needsAnswer`: also those that have never answered a ping, or a large message. */
  silent(nowMs: number, { needsAnswer }: { readonly needsAnswer: boolean }): InstanceId[] {
    return this.#where(({ misses, answeredMs, sizes }) =>
      misses >= SILENT_MISSES || sizes.isInDoubt(nowMs) ||
      needsAnswer && (answeredMs === -Infinity || !sizes.hasPassed)
    );
  }

  smallOnly(nowMs: number): InstanceId[] {
    return this.#where((link) =>
      link.sizes.isInDoubt(nowMs) || link.wasSmallOnly && isBroken(link, nowMs)
    );
  }

  /** Of the links that have lost packets. */
  losses(nowMs: number): [InstanceId, Loss][] {
    return Array.from(
      this.#links,
      ([boot, { loss }]): [InstanceId, Loss] => [boot, loss.lossAt(nowMs)],
    )
      .filter(([, { lost }]) => lost > 0);
  }

  unreachable(nowMs: number): InstanceId[] {
    return this.#where((link) => isBroken(link, nowMs));
  }

  get delays(): Delays["links"] {
    return Object.fromEntries(
      Array.from(
        this.#links,
        ([boot, { pings, loss }]) => [boot, loss.withoutChance(pings.delay)] as const,
      )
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

function isBroken({ misses, sizes, brokenUntilMs }: Link, nowMs: number): boolean {
  return misses >= UNREACHABLE_MISSES || sizes.failures >= LARGE_FAILURES || nowMs < brokenUntilMs;
}
