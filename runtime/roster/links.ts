/**
 * Links: which of the other processes on the store answer this node's pings.
 *
 * Intuition: silence alone says nothing, because either node may be paused or overloaded. It counts only while this
 * node sees the other renew its session: then both run, and the fault is between them.
 *
 * Invariants: roster.K1. A node that is dead, paused or without the store never becomes unreachable. roster.K2. A link
 * that broke counts as broken until it has worked for a while, and that doubles each time, so no node flaps.
 * @module
 */
import type { InstanceId } from "../ids.ts";
import type { ListedNode } from "./session_notes.ts";

/**
 * Renewals without an answer after which a node is silent, gets a new connection, and is unreachable: about 1.5, 3 and
 * 4.5 s. TCP backs off, so a connection stays silent for up to twice as long as its link was down.
 */
const SILENT_MISSES = 2;
const RECONNECT_MISSES = 4;
const UNREACHABLE_MISSES = 6;
/** Renewals follow each other at once while shards move; those within this time count as one, ms. */
const MISS_MS = 500;
/** How long a link must work after its first break, and at most, ms. */
const PROBATION_MS = 10_000;
const PROBATION_MS_MAX = 160_000;
/** A link that has worked for this long begins with the shortest probation again, ms. */
const FORGIVEN_MS = 300_000;

/** Times are monotonic, ms. */
interface Link {
  answeredMs: number;
  /** The first ping without an answer, or the last miss since; Infinity: none is open. */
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
      answeredMs: -Infinity,
      waitingSinceMs: Infinity,
      misses: 0,
      leaseUntilMs,
      probationMs: 0,
      brokenUntilMs: -Infinity,
    };
    link.waitingSinceMs = Math.min(link.waitingSinceMs, nowMs);
    this.#links.set(boot, link);
  }

  /** Returns true for a node's first answer. */
  answered(boot: InstanceId, nowMs: number): boolean {
    const link = this.#links.get(boot);
    if (link === undefined) return false;
    const isFirst = link.answeredMs === -Infinity;
    if (!isFirst && link.misses >= SILENT_MISSES && isBroken(link, nowMs)) {
      link.brokenUntilMs = nowMs + link.probationMs; // (roster.K2)
    }
    Object.assign(link, { answeredMs: nowMs, waitingSinceMs: Infinity, misses: 0 });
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
        const isAgain = nowMs - link.brokenUntilMs < FORGIVEN_MS;
        link.probationMs = Math.min(
          PROBATION_MS_MAX,
          isAgain ? 2 * link.probationMs : PROBATION_MS,
        );
      }
      return link.misses % RECONNECT_MISSES === 0;
    });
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
