/**
 * KeyAudit: slowly compares the lanes with keys with the store's, for entries whose announcement was lost.
 *
 * Invariants: wakeups.KA1. A rescan lists one small page each of a few groups. The groups take turns, so a large one
 * holds up no other. wakeups.KA2. Where one entry was missed, there may be many: its whole group is listed at once.
 * @module
 */
import { WINDOW_RECENT_MS } from "../limits.ts";
import type { DueEntry } from "../snapshot.ts";
import type { GroupRead } from "./key_round.ts";

const GROUPS_MAX = 4;

export class KeyAudit {
  /** The groups in the order of their turns, each with the last lane that was listed. */
  readonly #groups = new Map<string, string | null>();
  readonly #reading = new Set<GroupRead>();
  readonly #suspects = new Set<string>();

  /** `lanesMax`: of all reads of a rescan. */
  constructor(private readonly lanesMax: number) {}

  /** The reads of a rescan that has found these groups. */
  reads(groups: readonly string[]): GroupRead[] {
    if (this.#reading.size > 0) return [];
    this.#suspects.clear();
    for (const group of groups) if (!this.#groups.has(group)) this.#groups.set(group, null);
    const next = [...this.#groups].slice(0, GROUPS_MAX);
    for (const [group, after] of next) {
      this.#groups.delete(group);
      this.#reading.add({
        kind: "read-group",
        group,
        after,
        most: Math.ceil(this.lanesMax / next.length),
      });
    }
    return [...this.#reading];
  }

  /** These lanes were listed, and had not been in memory. */
  suspect(lanes: readonly string[]): void {
    for (const lane of lanes) this.#suspects.add(lane);
  }

  /** Tells whether an entry that a read has found should have been known long since (wakeups.KA2). */
  wasMissed({ lane, wakeAtMs }: DueEntry, nowMs: number): boolean {
    return this.#suspects.delete(lane) && wakeAtMs < nowMs - WINDOW_RECENT_MS;
  }

  /** A read has ended, and its group goes on behind `next`. False: it was not an audit's. */
  ended(read: GroupRead, next: string | null): boolean {
    const isOwn = this.#reading.delete(read);
    if (isOwn && next !== null) this.#groups.set(read.group, next);
    return isOwn;
  }
}
