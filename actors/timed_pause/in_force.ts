/**
 * TimedPausesInForce: the timed pauses that have not ended, for those who ask about every job.
 * @module
 */
import { isQueuePattern, patternOver } from "../queue/pauses.ts";
import { keyOf, type TimedPause, type TimedTarget } from "./state.ts";

type Kind = TimedTarget["kind"];

export class TimedPausesInForce {
  /** By kind, name and key. */
  readonly #pauses: Record<Kind, Map<string, Map<string, TimedPause>>> = {
    queues: new Map(),
    queue: new Map(),
    handler: new Map(),
    tenant: new Map(),
    worker: new Map(),
  };
  readonly #countByPlace = new Map<string, number>();

  hasAny(kind: Kind): boolean {
    return this.#pauses[kind].size > 0;
  }

  hasHold(queue: string): boolean {
    const pauses = this.#pauses.queue.get(queue);
    return pauses !== undefined && [...pauses.values()].some(({ hold }) => hold !== undefined);
  }

  countIn(place: string): number {
    return this.#countByPlace.get(place) ?? 0;
  }

  all(kind: Kind): TimedPause[] {
    return [...this.#pauses[kind].values()].flatMap((byKey) => [...byKey.values()]);
  }

  get(target: TimedTarget): TimedPause | undefined {
    return this.#pauses[target.kind].get(target.name)?.get(keyOf(target));
  }

  /** Returns true if the pause has begun or ended by that. */
  set(pause: TimedPause, isInForce: boolean): boolean {
    const { kind, name, place } = pause;
    const byKey = this.#pauses[kind].get(name) ?? new Map<string, TimedPause>();
    const before = byKey.size;
    if (isInForce) byKey.set(keyOf(pause), pause);
    else byKey.delete(keyOf(pause));
    if (byKey.size > 0) this.#pauses[kind].set(name, byKey);
    else this.#pauses[kind].delete(name);
    const count = this.countIn(place) + byKey.size - before;
    if (count > 0) this.#countByPlace.set(place, count);
    else this.#countByPlace.delete(place);
    return byKey.size !== before;
  }

  /** Of the target's pauses that hold in `queue`, the one that ends last. Cost: O(1) if it has none. */
  over({ kind, name }: Pick<TimedTarget, "kind" | "name">, queue: string): TimedPause | undefined {
    const pauses = this.#pauses[kind].get(name);
    if (pauses === undefined) return undefined;
    let last: TimedPause | undefined;
    for (const pause of pauses.values()) {
      const { place } = pause;
      const holds = isQueuePattern(place) ? patternOver([place], queue) : place === queue;
      if (holds) last = later(last, pause);
    }
    return last;
  }

  /** The same for the pauses that hold all jobs of `queue`. */
  overQueue(queue: string): TimedPause | undefined {
    return later(
      this.over({ kind: "queue", name: queue }, queue),
      this.over({ kind: "queues", name: "" }, queue),
    );
  }
}

/** The one that ends later; of equal ones, the first. */
export function later(one?: TimedPause, other?: TimedPause): TimedPause | undefined {
  return (other?.untilMs ?? -Infinity) > (one?.untilMs ?? -Infinity) ? other : one;
}
