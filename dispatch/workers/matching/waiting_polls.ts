/**
 * WaitingPolls: the polls at this node that have no take under way, by fleet and by worker.
 * @module
 */
import { invariant } from "../../../runtime/fault.ts";
import { ChurnMap, ChurnSet } from "../../../runtime/memory/churn_map.ts";
import type { WorkerInfo } from "../protocol.ts";
import type { Fleet } from "../worker_pools.ts";

interface Place<Poll> {
  readonly poll: Poll;
  readonly fleet: Fleet | undefined;
  readonly turn: number;
}

/** The next place of a fleet, and those behind it. */
interface Head<Poll> {
  place: Place<Poll> | undefined;
  readonly rest: Iterator<Place<Poll>, undefined> | undefined;
}

export class WaitingPolls<Poll extends { readonly worker: WorkerInfo }> {
  readonly #places = new ChurnMap<Poll, Place<Poll>>();
  /** The longest waiting first. */
  readonly #byFleet = new ChurnMap<Fleet | undefined, ChurnSet<Place<Poll>>>();
  /** Most workers have one. */
  readonly #byWorker = new ChurnMap<string, Poll[]>();
  #turns = 0;

  has(poll: Poll): boolean {
    return this.#places.has(poll);
  }

  /** Without a fleet, it gets no jobs. */
  add(poll: Poll, fleet: Fleet | undefined): void {
    invariant(!this.has(poll), "a poll waits once");
    const place = { poll, fleet, turn: ++this.#turns };
    this.#places.set(poll, place);
    let ofFleet = this.#byFleet.get(fleet);
    if (ofFleet === undefined) this.#byFleet.set(fleet, ofFleet = new ChurnSet());
    ofFleet.add(place);
    const ofWorker = this.#byWorker.get(poll.worker.id);
    if (ofWorker === undefined) this.#byWorker.set(poll.worker.id, [poll]);
    else ofWorker.push(poll);
  }

  delete(poll: Poll): boolean {
    const place = this.#places.get(poll);
    if (place === undefined) return false;
    const ofFleet = this.#byFleet.get(place.fleet)!;
    ofFleet.delete(place);
    if (ofFleet.size === 0) this.#byFleet.delete(place.fleet);
    const ofWorker = this.#byWorker.get(poll.worker.id)!;
    if (ofWorker.length === 1) this.#byWorker.delete(poll.worker.id);
    else ofWorker.splice(ofWorker.indexOf(poll), 1);
    return this.#places.delete(poll);
  }

  all(): Poll[] {
    return this.#places.keys();
  }

  ofWorker(id: string): Poll[] {
    return this.#byWorker.get(id)?.slice() ?? [];
  }

  /** Those that have waiting polls. */
  fleets(): Fleet[] {
    return this.#byFleet.keys().filter((fleet) => fleet !== undefined);
  }

  /**
   * Their polls, the longest waiting first. Polls may be deleted meanwhile; those that are added may be left out.
   * Cost: O(fleets) for each.
   */
  *ofFleets(fleets: readonly Fleet[]): Generator<Poll> {
    const heads = fleets.map(this.#headOf);
    while (heads.length > 0) {
      const head = heads.reduce(earlier);
      const { place } = head;
      if (place === undefined) return;
      if (this.#places.get(place.poll) === place) yield place.poll;
      head.place = head.rest?.next().value;
    }
  }

  readonly #headOf = (fleet: Fleet): Head<Poll> => {
    const rest = this.#byFleet.get(fleet)?.[Symbol.iterator]();
    return { place: rest?.next().value, rest };
  };
}

function earlier<Poll>(one: Head<Poll>, other: Head<Poll>): Head<Poll> {
  return (other.place?.turn ?? Infinity) < (one.place?.turn ?? Infinity) ? other : one;
}
