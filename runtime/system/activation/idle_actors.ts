/**
 * IdleActors: the states of actors that were in use lately and are dear to read, as they were committed.
 *
 * Invariant: system.L4. A state is handed out once, so a cell that reads again reads the store. Only its shard's owner
 * changes an actor, but anybody deletes those that have expired: actors with an expiry are not kept.
 * @module
 */
import type { ActorId } from "../../ids.ts";
import { IDLE_CHARS_MAX } from "../../limits.ts";
import type { IdleActor } from "../cell_host.ts";

/** What the objects of the smallest state take, in characters. */
const OVERHEAD_CHARS = 2_048;

/** Up to `IDLE_CHARS_MAX`; those that were idle longest go first. */
export class IdleActors {
  readonly #actors = new Map<ActorId, IdleActor>();
  #chars = 0;

  keep(actor: IdleActor): void {
    this.take(actor.snapshot.id);
    if (actor.snapshot.index.expireAtMs !== null) return;
    this.#actors.set(actor.snapshot.id, actor);
    this.#chars += charsOf(actor);
    while (this.#chars > IDLE_CHARS_MAX) this.take(this.#actors.keys().next().value!);
  }

  take(id: ActorId): IdleActor | undefined {
    const actor = this.#actors.get(id);
    if (actor === undefined) return undefined;
    this.#actors.delete(id);
    this.#chars -= charsOf(actor);
    return actor;
  }

  clear(): void {
    this.#actors.clear();
    this.#chars = 0;
  }
}

function charsOf({ snapshot: { head, body } }: IdleActor): number {
  return head.length + body.length + OVERHEAD_CHARS;
}
