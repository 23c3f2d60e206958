/**
 * DueModel: the due index of a store as a plain map, to answer the reads of a {@link NearWindow}.
 * @module
 */
import { ARM_AHEAD_MS } from "../limits.ts";
import type { ActorId } from "../ids.ts";
import { type DueEntry, hasKey, laneWithoutKey } from "../snapshot.ts";
import type { LanesPage } from "../store/port.ts";
import {
  type AdmissionResult,
  type DueActors,
  type NoRoom,
  type Run,
  type WakeAdmission,
  type WakeLimit,
  WAKES_AT_ONCE_MAX,
} from "../wakeups/wake_admission.ts";
import type { LaneAnswer, LanePart, WindowEvent, WindowRead } from "../wakeups/window_events.ts";

/** An entry with short names: by default of rank 0 and lane `job/a`. */
export function dueEntry(
  id: string,
  wakeAtMs: number,
  place: { lane?: string; rank?: number } = {},
): DueEntry {
  return { id: id as ActorId, wakeAtMs, lane: place.lane ?? "job/a", rank: place.rank ?? 0 };
}

/** The index; `readMax` bounds each read of the time ahead, as `WINDOW_READ_MAX` does, `pageMax` each page of lanes. */
export class DueModel {
  readonly entries = new Map<string, DueEntry>();

  constructor(private readonly readMax: number, private readonly pageMax = 100) {}

  /** Inserts or moves. */
  put(...entries: readonly DueEntry[]): void {
    for (const entry of entries) this.entries.set(entry.id, entry);
  }

  /** The entries that are due at `nowMs`, best first, of one lane or of all. */
  due(nowMs: number, lane?: string): DueEntry[] {
    return [...this.entries.values()]
      .filter((entry) => entry.wakeAtMs <= nowMs && (lane === undefined || entry.lane === lane))
      .sort((left, right) => right.rank - left.rank || left.wakeAtMs - right.wakeAtMs);
  }

  /** See `Store.lanes`. */
  lanes(after: string | null): LanesPage {
    const all = [...new Set([...this.entries.values()].map(({ lane }) => lane))];
    const keyed = [...new Set(all.filter(hasKey).map(laneWithoutKey))].sort();
    if (after === null) {
      return { lanes: all.filter((lane) => !hasKey(lane)), next: keyed.length > 0 ? "" : null };
    }
    const rest = keyed.filter((lane) => lane > after);
    const lanes = rest.slice(0, this.pageMax);
    return { lanes, next: rest.length > lanes.length ? lanes.at(-1)! : null };
  }

  #answerOf({ lane, from, most }: LanePart, nowMs: number): LaneAnswer {
    const { rank, wakeAtMs } = from ?? { rank: Infinity, wakeAtMs: 0 };
    const entries = this.due(nowMs + ARM_AHEAD_MS, lane)
      .filter((entry) => entry.rank < rank || (entry.rank === rank && entry.wakeAtMs >= wakeAtMs))
      .slice(0, most);
    return { lane, entries, whole: entries.length < most };
  }

  /** The store's answer to `read` at `nowMs`. */
  answer(read: WindowRead, nowMs: number): WindowEvent {
    switch (read.kind) {
      case "read-lanes":
        return { kind: "lanes-read", after: read.after, ...this.lanes(read.after) };
      case "read-recent": {
        const due = this.due(nowMs).filter(({ wakeAtMs }) => wakeAtMs >= read.fromMs);
        return { kind: "recent-read", entries: due.slice(0, this.readMax) };
      }
      case "read-group": {
        const due = new Set(
          this.due((read.dueAtMs ?? nowMs) + ARM_AHEAD_MS).map(({ lane }) => lane),
        );
        const rest = [...due].filter((lane) =>
          lane.startsWith(`${read.group}/`) && lane > (read.after ?? "")
        );
        const lanes = rest.sort().slice(0, read.most);
        return {
          kind: "group-read",
          read,
          lanes,
          next: rest.length > read.most ? lanes.at(-1)! : null,
        };
      }
      case "read-lane":
        return { kind: "lane-read", ...this.#answerOf(read, nowMs) };
      case "read-keyed":
        return {
          kind: "keyed-read",
          answers: read.lanes.map((part) => this.#answerOf(part, nowMs)),
          stuck: [],
        };
      case "read-ahead": {
        const ahead = [...this.entries.values()]
          .filter(({ wakeAtMs }) => wakeAtMs >= read.fromMs && wakeAtMs < read.untilMs)
          .sort((left, right) => left.wakeAtMs - right.wakeAtMs);
        const completeToMs = ahead[this.readMax]?.wakeAtMs ?? read.untilMs;
        return { kind: "ahead-read", entries: ahead.slice(0, this.readMax), completeToMs };
      }
    }
  }
}

/** Takes up to `count` entries of any pool. */
export function upTo(count: number, reserve: WakeLimit["reserve"]): (due: DueActors) => void {
  return (due) => due.take({ pools: due.pools(), count, reserve });
}

/** An admission control with one capacity for all kinds of actors. */
export function forAllKinds(limit: WakeLimit): WakeAdmission {
  return { ...limit, poolOf: () => "all", match: upTo(WAKES_AT_ONCE_MAX, limit.reserve) };
}

/** An admission control that decides about the first entry of each run. */
export function firstOnly(
  decide: (entry: DueEntry) => AdmissionResult,
): (run: Run) => number | NoRoom {
  return ([entry]) => {
    const room = decide(entry);
    return room === "held" ? 1 : room;
  };
}
