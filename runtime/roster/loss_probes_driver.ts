/**
 * LossProbes: makes the further round trips that the measure of a link's loss asks for (packet_loss.ts).
 *
 * Invariant: roster.X4. A link has one such probe under way at most. An idle node's link to the store has none while it
 * is sound.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { PacketLoss } from "./packet_loss.ts";

/** Between two probes of a link, ms. */
const PAUSE_MS = 25;

export interface ProbedLink {
  readonly loss: PacketLoss;
  readonly needsMore: () => boolean;
  /** Makes a small round trip; false: it has failed. */
  readonly probe: () => Promise<boolean>;
}

/** One per node. */
export class LossProbes {
  /** The latest request for each link that is being probed. */
  readonly #probed = new Map<PacketLoss, ProbedLink>();
  #isClosed = false;

  constructor(private readonly clock: Clock) {}

  /** Probes the link for as long as it needs that, or until a probe fails. */
  measure(link: ProbedLink): void {
    const before = this.#probed.get(link.loss);
    if (before === undefined || link.needsMore()) this.#probed.set(link.loss, link);
    if (before === undefined) void this.#probe(link.loss);
  }

  /** Makes one probe, unless the link is being probed. */
  measureOnce({ loss, probe }: Omit<ProbedLink, "needsMore">): void {
    let left = 1;
    if (!this.#probed.has(loss)) this.measure({ loss, probe, needsMore: () => left-- > 0 });
  }

  close(): void {
    this.#isClosed = true;
  }

  async #probe(loss: PacketLoss): Promise<void> {
    const { needsMore, probe } = this.#probed.get(loss)!;
    const askedMs = this.clock.monotonicMs();
    if (this.#isClosed || !needsMore() || !await probe()) return void this.#probed.delete(loss);
    loss.note(askedMs, this.clock.monotonicMs());
    this.clock.after(PAUSE_MS, () => void this.#probe(loss));
  }
}
