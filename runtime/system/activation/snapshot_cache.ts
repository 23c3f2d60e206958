/**
 * SnapshotCache: snapshots that will soon be needed once, in two generations. The older one is dropped as a whole,
 * which costs nothing per snapshot. At least the newest half of its capacity is kept.
 * @module
 */
import type { ActorId } from "../../ids.ts";
import { ChurnMap } from "../../memory/churn_map.ts";
import type { Snapshot } from "../../snapshot.ts";

export class SnapshotCache {
  #young = new ChurnMap<ActorId, Snapshot>();
  #old = new ChurnMap<ActorId, Snapshot>();
  /** Of all that were put into the young generation. */
  #youngChars = 0;
  /** Of those that each generation still has. */
  #held = { young: 0, old: 0 };

  /** `charsMax`: of all heads and bodies. */
  constructor(private readonly charsMax: number) {}

  /** Of all that are held. */
  get chars(): number {
    return this.#held.young + this.#held.old;
  }

  has(id: ActorId): boolean {
    return this.#young.has(id) || this.#old.has(id);
  }

  put(snapshot: Snapshot): void {
    this.take(snapshot.id); // At most one per id, whatever was deleted and inserted again.
    this.#young.set(snapshot.id, snapshot);
    this.#youngChars += charsOf(snapshot);
    this.#held.young += charsOf(snapshot);
    if (this.#youngChars < this.charsMax / 2) return;
    this.#old = this.#young;
    this.#young = new ChurnMap();
    this.#youngChars = 0;
    this.#held = { young: 0, old: this.#held.young };
  }

  take(id: ActorId): Snapshot | undefined {
    const young = takeFrom(this.#young, id);
    const snapshot = young ?? takeFrom(this.#old, id);
    if (snapshot !== undefined) this.#held[young ? "young" : "old"] -= charsOf(snapshot);
    return snapshot;
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
    this.#youngChars = 0;
    this.#held = { young: 0, old: 0 };
  }
}

export function charsOf({ head, body }: Snapshot): number {
  return head.length + body.length;
}

function takeFrom(generation: ChurnMap<ActorId, Snapshot>, id: ActorId): Snapshot | undefined {
  const snapshot = generation.get(id);
  if (snapshot !== undefined) generation.delete(id);
  return snapshot;
}
