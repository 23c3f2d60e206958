/**
 * ReadsUnderWay: the actors whose changes were announced while the due index was being read.
 *
 * Intuition: a read may return entries that have changed since it was sent. Believing them would wake actors needlessly.
 *
 * Invariant: wakeups.U1. Only announcements since the oldest read under way are kept: none without one.
 * Cost: O(1) for each announcement.
 * @module
 */
import type { ActorId } from "../ids.ts";
import { ChurnMap } from "../memory/churn_map.ts";

/** The reads of one window, each with a name of its own. */
export class ReadsUnderWay {
  /** Announcements so far. */
  #announced = 0;
  /** Their number when each read was sent, the oldest read first. */
  readonly #sentAt = new Map<string, number>();
  /** The number of each actor's last announcement, the oldest first. */
  readonly #announcedAt = new ChurnMap<ActorId, number>();

  /** Notes that `read` is sent. */
  begin(read: string): void {
    this.#sentAt.set(read, this.#announced);
  }

  /** Notes that a change of an actor was announced. */
  announce(id: ActorId): void {
    if (this.#sentAt.size === 0) return;
    this.#announcedAt.delete(id);
    this.#announcedAt.set(id, ++this.#announced);
  }

  /** True when a change of the actor was announced since `read` was sent, which is under way. */
  hasAnnounced(read: string, id: ActorId): boolean {
    return (this.#announcedAt.get(id) ?? 0) > (this.#sentAt.get(read) ?? Infinity);
  }

  /** Notes that `read` was answered or failed (wakeups.U1). */
  end(read: string): void {
    this.#sentAt.delete(read);
    const [oldest = Infinity] = this.#sentAt.values();
    for (const [id, at] of this.#announcedAt) {
      if (at > oldest) return;
      this.#announcedAt.delete(id);
    }
  }
}
