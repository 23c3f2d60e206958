/**
 * KeptReads: snapshots that a caller has read for itself, and that spare the load of the actors which it then asks.
 *
 * Intuition: only an actor's cell changes it. So a snapshot is still the committed one if the actor had no cell at any
 * time since before the read was sent (system.L2). Which actors a search finds isn't known beforehand, so all that have
 * had a cell meanwhile are noted.
 *
 * Invariant: system.L5. Anybody deletes an actor that has expired, and its id may then be used again. So the snapshot of
 * one that expires soon is not used.
 * @module
 */
import type { ActorId } from "../../ids.ts";
import { FRESH_CHARS_MAX } from "../../limits.ts";
import type { Snapshot } from "../../snapshot.ts";
import type { KeptReads } from "../actor_system.ts";
import { charsOf } from "./snapshot_cache.ts";

/** More than the clocks of nodes differ by, ms. */
const EXPIRY_MARGIN_MS = 60_000;

/** What one caller has kept. */
interface Keeping {
  readonly snapshots: Map<ActorId, Snapshot>;
  readonly outdated: Set<ActorId>;
  chars: number;
}

/** One per node. */
export class ReadKeeper {
  readonly #open = new Set<Keeping>();

  constructor(
    private readonly node: {
      readonly wallMs: () => number;
      readonly hasCell: (id: ActorId) => boolean;
    },
  ) {}

  open(): KeptReads {
    const keeping: Keeping = { snapshots: new Map(), outdated: new Set(), chars: 0 };
    this.#open.add(keeping);
    return {
      keep: (snapshot) => {
        if (keeping.outdated.has(snapshot.id) || this.node.hasCell(snapshot.id)) return;
        keeping.chars += charsOf(snapshot);
        if (keeping.chars <= FRESH_CHARS_MAX) keeping.snapshots.set(snapshot.id, snapshot);
      },
      close: () => void this.#open.delete(keeping),
    };
  }

  /** For a cell that loads its actor, or leaves: nothing that is kept of that actor is used afterwards. */
  take(id: ActorId): Snapshot | undefined {
    if (this.#open.size === 0) return undefined;
    let kept: Snapshot | undefined;
    for (const { snapshots, outdated } of this.#open) {
      kept ??= snapshots.get(id);
      snapshots.delete(id);
      outdated.add(id);
    }
    const expireAtMs = kept?.index.expireAtMs ?? Infinity;
    return expireAtMs > this.node.wallMs() + EXPIRY_MARGIN_MS ? kept : undefined; // (system.L5)
  }

  /** Other nodes may have changed any actor. */
  clear(): void {
    this.#open.clear();
  }
}
