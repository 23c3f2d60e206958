/**
 * WaitingPolls: the polls at this node that have no take under way, by fleet and by worker.
 * @module
 */
import { invariant } from "../../../runtime/fault.ts";
import type { WorkerInfo } from "../protocol.ts";
import type { Fleet } from "../worker_pools.ts";

export class WaitingPolls<Poll extends { readonly worker: WorkerInfo }> {
  readonly #places = new Map<Poll, { readonly fleet: Fleet | undefined; readonly turn: number }>();
  /** The longest waiting first. */
  readonly #byFleet = new Map<Fleet | undefined, Set<Poll>>();
  readonly #byWorker = new Map<string, Set<Poll>>();
  #turns = 0;

  has(poll: Poll): boolean {
    return this.#places.has(poll);
  }

  /** Without a fleet, it gets no jobs. */
  add(poll: Poll, fleet: Fleet | undefined): void {
    invariant(!this.has(poll), "a poll waits once");
    this.#places.set(poll, { fleet, turn: ++this.#turns });
    addTo(this.#byFleet, fleet, poll);
    addTo(this.#byWorker, poll.worker.id, poll);
  }

  delete(poll: Poll): boolean {
    const place = this.#places.get(poll);
    if (place === undefined) return false;
    deleteFrom(this.#byFleet, place.fleet, poll);
    deleteFrom(this.#byWorker, poll.worker.id, poll);
    return this.#places.delete(poll);
  }

  all(): Poll[] {
    return [...this.#places.keys()];
  }

  ofWorker(id: string): Poll[] {
    return [...this.#byWorker.get(id) ?? []];
  }

  /** Those that have waiting polls. */
  fleets(): Fleet[] {
    return [...this.#byFleet.keys()].filter((fleet) => fleet !== undefined);
  }

  /** Their polls, the longest waiting first. Polls may be deleted meanwhile. Cost: O(fleets) for each. */
  *ofFleets(fleets: Iterable<Fleet>): Generator<Poll> {
    const heads = [];
    for (const fleet of fleets) {
      const rest = this.#byFleet.get(fleet)?.values();
      if (rest !== undefined) heads.push({ rest, poll: rest.next().value });
    }
    const turnOf = ({ poll }: { poll: Poll | undefined }) =>
      poll === undefined ? Infinity : this.#places.get(poll)?.turn ?? 0;
    while (heads.length > 0) {
      const head = heads.reduce((one, other) => turnOf(other) < turnOf(one) ? other : one);
      if (head.poll === undefined) return;
      if (this.has(head.poll)) yield head.poll;
      head.poll = head.rest.next().value;
    }
  }
}

function addTo<Key, Item>(sets: Map<Key, Set<Item>>, key: Key, item: Item): void {
  sets.set(key, (sets.get(key) ?? new Set<Item>()).add(item));
}

function deleteFrom<Key, Item>(sets: Map<Key, Set<Item>>, key: Key, item: Item): void {
  const set = sets.get(key);
  if (set?.delete(item) && set.size === 0) sets.delete(key);
}
