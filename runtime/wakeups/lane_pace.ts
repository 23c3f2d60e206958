/**
 * LanePace: how fast the lanes are being emptied.
 * @module
 */
import { baseLane, hasKey, laneWithoutKey } from "../snapshot.ts";

export class LanePace {
  /** Entries taken in this period, by lane. */
  readonly #lanes = new Map<string, number>();
  /** Those with keys, by queue. */
  readonly #queues = new Map<string, number>();
  #total = 0;

  /** Entries taken of all lanes in the period before. */
  get total(): number {
    return this.#total;
  }

  taken(lane: string): void {
    this.#lanes.set(lane, this.of(lane) + 1);
    if (hasKey(lane)) this.#queues.set(baseLane(laneWithoutKey(lane)), this.ofKeys(lane) + 1);
  }

  /** Entries taken in this period of all keys of the lane's queue; 0 if it has no key. */
  ofKeys(lane: string): number {
    return hasKey(lane) ? this.#queues.get(baseLane(laneWithoutKey(lane))) ?? 0 : 0;
  }

  /** Entries taken of a lane in this period. */
  of(lane: string): number {
    return this.#lanes.get(lane) ?? 0;
  }

  /** Begins the next period. */
  tick(): void {
    this.#total = [...this.#lanes.values()].reduce((sum, count) => sum + count, 0);
    this.#lanes.clear();
    this.#queues.clear();
  }
}
