/**
 * LossProbes: makes the further round trips that the measure of a link's loss asks for (packet_loss.ts).
 *
 * Invariant: roster.X4. A link has one probe under way at most, and none while no link in the cluster loses packets.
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
  readonly #probed = new Set<PacketLoss>();
  #isClosed = false;

  constructor(private readonly clock: Clock) {}

  /** Probes the link for as long as it needs that, or until a probe fails. */
  measure(link: ProbedLink): void {
    if (!this.#probed.has(link.loss)) void this.#probe(link);
  }

  close(): void {
    this.#isClosed = true;
  }

  async #probe(link: ProbedLink): Promise<void> {
    const { loss, needsMore, probe } = link;
    this.#probed.add(loss);
    const askedMs = this.clock.monotonicMs();
    if (this.#isClosed || !needsMore() || !await probe()) return void this.#probed.delete(loss);
    loss.note(askedMs, this.clock.monotonicMs());
    this.clock.after(PAUSE_MS, () => void this.#probe(link));
  }
}
