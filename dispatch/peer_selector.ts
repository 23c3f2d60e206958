/**
 * PeerSelector: selects another node for an attempt when this one is full.
 *
 * Intuition: every node's load is known, but a second old; if all nodes chose the least loaded one it would be
 * overloaded. So two are drawn and the less loaded of them is chosen, and attempts sent lately are added to a node's
 * last reported load.
 *
 * Invariant: dispatch.PC1. A node that has no free slot left, as far as is known, is not chosen, nor one that refused
 * within `PEER_FULL_MS`. A reserved slot is not free: an attempt that is refused has cost two commits and its queue's turn.
 * Source: Mitzenmacher, The Power of Two Choices in Randomized Load Balancing (2001).
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import type { Peer } from "../runtime/cluster/peer.ts";
import type { InstanceId } from "../runtime/ids.ts";
import { LOAD_KNOWN_MS, PEER_FULL_MS } from "../runtime/limits.ts";
import type { ExecutorPlace } from "../actors/job/messages.ts";

/** One per node: it remembers the attempts that this node sent to others. */
export class PeerSelector {
  /** When attempts were sent to each node, ms, oldest first. */
  readonly #sent = new Map<InstanceId, number[]>();
  readonly #fullUntilMs = new Map<InstanceId, number>();

  /** `chance` draws from [0, 1). */
  constructor(
    private readonly clock: Pick<Clock, "monotonicMs">,
    private readonly chance: () => number,
  ) {}

  /** The less loaded of two of `peers` that have room (dispatch.PC1); undefined when none has. */
  pick(peers: readonly Peer[]): ExecutorPlace | undefined {
    const nowMs = this.clock.monotonicMs();
    const open = peers.filter((peer) => this.#hasRoom(peer, nowMs));
    if (open.length === 0) return undefined;
    const draw = () => open[Math.floor(this.chance() * open.length)] as Peer;
    const [one, other] = [draw(), draw()];
    const chosen = this.#share(one, nowMs) <= this.#share(other, nowMs) ? one : other;
    this.#sentTo(chosen.boot, nowMs).push(nowMs);
    return { node: chosen.name, boot: chosen.boot };
  }

  /** That node was full: it is not chosen for a while (dispatch.PC1). */
  markFull(boot: InstanceId): void {
    this.#fullUntilMs.set(boot, this.clock.monotonicMs() + PEER_FULL_MS);
  }

  #hasRoom(peer: Peer, nowMs: number): boolean {
    const { boot, state, meta } = peer;
    if (state !== "alive" || !meta.roles.includes("worker")) return false;
    if ((this.#fullUntilMs.get(boot) ?? 0) > nowMs) return false;
    return this.#taken(peer, nowMs) < meta.slots;
  }

  #share(peer: Peer, nowMs: number): number {
    return this.#taken(peer, nowMs) / peer.meta.slots;
  }

  #taken({ boot, load }: Peer, nowMs: number): number {
    return (load?.running ?? 0) + (load?.waiting ?? 0) + this.#sentTo(boot, nowMs).length;
  }

  /** When attempts were sent that the node's last load may not include. */
  #sentTo(boot: InstanceId, nowMs: number): number[] {
    const sent = this.#sent.get(boot) ?? [];
    while (sent[0] !== undefined && sent[0] <= nowMs - LOAD_KNOWN_MS) sent.shift();
    this.#sent.set(boot, sent);
    return sent;
  }
}
