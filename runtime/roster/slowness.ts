/**
 * Slowness: whether this node is so much slower than its peers that the cluster does better without it.
 *
 * Intuition: a worker's request waits for each node that it involves, so one slow node slows all workers. But handing
 * over helps only if the others are fast, and would stay so with its work.
 *
 * Invariants: roster.S1. A node becomes slow only if its usual delay is far beyond the worst of at least half of the
 * nodes, and those are not much less busy. So a slow store, overload and a burst of requests exclude nobody.
 * roster.S2. Slow links count against a node only if they all end at it, and neither end is held up itself.
 * roster.S3. It stays slow until that delay is below its limit and has halved, and then for a probation.
 * Not here: links that lose packets, which also make a node slow (lossy_links.ts).
 * @module
 */
import { LossyLinks, remainsLossy } from "./lossy_links.ts";
import { nextProbationMs, PROBATION_MS_MAX } from "./probation.ts";
import { canTakeOver, lineUp } from "./roster.ts";
import {
  type Delays,
  isMeasured,
  type ListedNode,
  type Measured,
  type Slow,
} from "./session_notes.ts";

/** A shorter delay makes no node slow, ms. Zones of one region are a few ms apart. */
export const SLOW_MS = 100;
const FAR_TIMES = 3;
/** A node may use twice as much of the processor as a peer, and this share of a core more. */
const BUSY_SLACK = 0.1;
/** From this share of a core on, messages may wait at a node whose link is fast. */
const SATURATED = 0.7;

/** Pauses come first, because they show in the others too. */
const OWN_CAUSES = ["pauses", "store", "outages", "workers"] as const;

/** One per node. */
export class Slowness {
  readonly #lossyLinks = new LossyLinks();
  #slow: Slow | undefined;
  #probationMs = 0;
  /** Monotonic, ms. */
  #untilMs = -Infinity;

  get slow(): Slow | undefined {
    return this.#slow;
  }

  judge(own: ListedNode, others: readonly ListedNode[], nowMs: number): void {
    if (!isMeasured(own)) return;
    const nodes = others.filter(({ isStandby, notes }) =>
      !isStandby || notes?.admittedMs !== undefined
    );
    const peers = nodes.filter(canTakeOver).filter(isMeasured);
    // One that is out for a link may have gone in this node's place.
    const witnesses = [
      ...peers,
      ...nodes.filter(isMeasured).filter(({ notes }) => notes.slow?.cause === "links"),
    ];
    const lossy = this.#lossyLinks.judge(own, { peers, nodes: nodes.length + 1 }, nowMs);
    const found = ownDelay(own, witnesses, nodes.length + 1) ?? slowLinks(own, nodes) ?? lossy;
    if (this.#slow === undefined) {
      this.#slow = found;
      if (this.#slow === undefined) return;
      // No worker calls an excluded node, so only its return can show that their link is mended.
      this.#probationMs = this.#slow.cause === "workers"
        ? PROBATION_MS_MAX
        : nextProbationMs(this.#probationMs, nowMs - this.#untilMs);
    } else if (!remains(this.#slow, own, peers) && !remainsLossy(own, peers)) {
      if (found !== undefined || nowMs >= this.#untilMs) this.#slow = found;
      return;
    }
    this.#untilMs = nowMs + this.#probationMs;
  }
}

/** A timer sees only the rest of a pause, and each message of a request meets one. */
function slowMsOf(cause: Slow["cause"]): number {
  return cause === "pauses" ? SLOW_MS / 2 : SLOW_MS;
}

/** (roster.S1) */
function ownDelay(
  { notes: { delays } }: Measured,
  peers: readonly Measured[],
  nodes: number,
): Slow | undefined {
  const alike = peers.map(({ notes }) => notes.delays).filter(({ busy }) =>
    delays.busy <= 2 * busy + BUSY_SLACK
  );
  const cause = OWN_CAUSES.find((cause) => {
    const { usualMs } = delays[cause];
    const isFaster = (peer: Delays) => usualMs >= FAR_TIMES * peer[cause].worstMs;
    // Requests also wait while this node is held up.
    if (cause === "workers" && usualMs < FAR_TIMES * delays.pauses.worstMs) return false;
    // Half of the nodes may have no workers, and so look fast.
    if (cause === "workers" && peers.some(({ notes }) => !isFaster(notes.delays))) return false;
    return usualMs >= slowMsOf(cause) && 2 * alike.filter(isFaster).length >= nodes;
  });
  return cause && { cause, ms: delays[cause].usualMs };
}

/** (roster.S2) */
function slowLinks(own: Measured, nodes: readonly ListedNode[]): Slow | undefined {
  const members = nodes.filter((one) => !one.isStandby && !one.notes?.slow);
  if (!members.every(isMeasured)) return undefined;
  const [worst] = members.filter((one) => isForLink(own, one))
    .sort((one, other) => linkMs(own, other) - linkMs(own, one));
  if (worst === undefined) return undefined;
  const areOthersFast = members.every((one) =>
    members.every(({ boot }) => !one.notes.delays.links[boot])
  );
  const line = lineUp([own, ...members]);
  if (!areOthersFast || line.indexOf(own) < line.indexOf(worst)) return undefined;
  return { cause: "links", ms: linkMs(own, worst) };
}

/** Tells whether the two are slow to answer each other, and nothing but their link explains that. */
function isForLink(one: Measured, other: Measured): boolean {
  const [a, b] = [one.notes.delays, other.notes.delays];
  const ms = Math.min(linkMs(one, other), linkMs(other, one));
  const explainedMs = Math.max(
    a.pauses.worstMs,
    b.pauses.worstMs,
    Math.min(a.store.worstMs, b.store.worstMs),
  );
  return ms >= SLOW_MS && ms >= FAR_TIMES * explainedMs && Math.max(a.busy, b.busy) < SATURATED;
}

function linkMs(from: Measured, to: ListedNode): number {
  return from.notes.delays.links[to.boot]?.usualMs ?? 0;
}

/** (roster.S3) */
function remains({ cause, ms }: Slow, own: Measured, peers: readonly Measured[]): boolean {
  const limitMs = Math.min(slowMsOf(cause), ms / 2);
  return peers.some((peer) =>
    cause === "links"
      ? Math.min(linkMs(own, peer), linkMs(peer, own)) >= limitMs
      : own.notes.delays[cause].usualMs >=
        Math.max(limitMs, FAR_TIMES / 2 * peer.notes.delays[cause].usualMs)
  );
}
