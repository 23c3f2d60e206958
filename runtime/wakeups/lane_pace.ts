/**
 * LanePace: how fast the lanes are being emptied.
 * @module
 */
export class LanePace {
  /** Entries taken in this period, by lane. */
  readonly #lanes = new Map<string, number>();
  #total = 0;

  /** Entries taken of all lanes in the period before. */
  get total(): number {
    return this.#total;
  }

  taken(lane: string): void {
    this.#lanes.set(lane, this.of(lane) + 1);
  }

  /** Entries taken of a lane in this period. */
  of(lane: string): number {
    return this.#lanes.get(lane) ?? 0;
  }

  /** Begins the next period. */
  tick(): void {
    this.#total = [...this.#lanes.values()].reduce((sum, count) => sum + count, 0);
    this.#lanes.clear();
  }
}
