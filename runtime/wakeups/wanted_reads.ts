/**
 * WantedReads: the lanes that wait to be read. Their owners take turns, so that one's thousands hold up no other's few.
 * @module
 */
export class WantedReads<Lane extends { readonly owner: unknown }> {
  readonly #byOwner = new Map<unknown, Set<Lane>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(lane: Lane): void {
    const lanes = this.#byOwner.get(lane.owner) ?? new Set();
    if (!lanes.has(lane)) this.#size++;
    this.#byOwner.set(lane.owner, lanes.add(lane));
  }

  delete(lane: Lane): void {
    const lanes = this.#byOwner.get(lane.owner);
    if (lanes?.delete(lane)) this.#size--;
    if (lanes?.size === 0) this.#byOwner.delete(lane.owner);
  }

  /** Removes each lane as it comes. The first `count` are divided equally among the owners. */
  *take(count: number): Generator<Lane> {
    const share = Math.ceil(count / this.#byOwner.size);
    for (const [owner, lanes] of this.#byOwner) {
      this.#byOwner.delete(owner);
      this.#byOwner.set(owner, lanes);
      let left = share;
      for (const lane of lanes) {
        if (left-- === 0) break;
        this.delete(lane);
        yield lane;
      }
    }
  }
}
