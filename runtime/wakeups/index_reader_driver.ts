/**
 * IndexReader: answers the reads of the near window from the store's due index.
 *
 * Invariant: wakeups.IR1. Answers about lanes leave out the actors that are in memory, whose own state may be newer, and
 * those that could not be reached.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { ActorId, ShardId } from "../ids.ts";
import { ARM_AHEAD_MS, LANE_AWAKE_MAX, LARGE_LANE_AWAKE_MAX } from "../limits.ts";
import { type DueEntry, isLargeLane } from "../snapshot.ts";
import type { DueFilter, LanesPage, Store } from "../store/port.ts";
import type {
  LaneAnswer,
  LanePart,
  WindowBounds,
  WindowEvent,
  WindowRead,
} from "./window_events.ts";

export interface IndexReaderOptions {
  readonly clock: Pick<Clock, "wallMs">;
  readonly store: Pick<Store, "lanes" | "keyedLanes" | "dueInLane" | "dueInLanes" | "dueBetween">;
  readonly bounds: WindowBounds;
  /** The shards whose actors this node wakes; absent: all. */
  readonly owned?: () => readonly ShardId[];
  /** True while an actor is in memory. */
  readonly isActive: (id: ActorId) => boolean;
  /** Actors in memory. */
  readonly activeCount: () => number;
  readonly isWaking: (id: ActorId) => boolean;
  readonly unreached: ReadonlySet<ActorId>;
  /** Called with each entry of a lane that is left out. */
  readonly passOver: (entry: DueEntry) => void;
  /** True while many actors with keys are known to be due. */
  readonly hasManyKeyed: () => boolean;
}

export class IndexReader {
  constructor(private readonly options: IndexReaderOptions) {}

  /** Null if a lane begins only with actors that are left out: a repeated read would return the same. */
  async answer(read: WindowRead): Promise<WindowEvent | null> {
    const { store, clock, owned, bounds: { laneReadyMax: limit } } = this.options;
    const shards = owned?.();
    const due = { untilMs: clock.wallMs() + ARM_AHEAD_MS, ...shards && { shards } };
    switch (read.kind) {
      case "read-lanes":
        return { kind: "lanes-read", after: read.after, ...await this.#lanes(read.after, due) };
      case "read-group": {
        const { group, after, most: limit, dueAtMs = clock.wallMs() } = read;
        const query = { ...due, group, after, limit, untilMs: dueAtMs + ARM_AHEAD_MS };
        return { kind: "group-read", read, ...await store.keyedLanes(query) };
      }
      case "read-lane": {
        const query = queryOf(read, this.#awakeIn(read.lane));
        const answer = this.#answerOf(query, await store.dueInLane({ ...query, ...due }));
        return answer.whole || answer.entries.length > 0 ? { kind: "lane-read", ...answer } : null;
      }
      case "read-keyed":
        return { kind: "keyed-read", ...await this.#keyed(read.lanes, due) };
      case "read-recent": {
        const span = { fromMs: read.fromMs, untilMs: clock.wallMs(), limit };
        const { entries } = await store.dueBetween({ ...due, ...span, keyed: true });
        return { kind: "recent-read", entries: entries.filter(({ id }) => this.isWanted(id)) };
      }
      case "read-ahead": {
        const { fromMs, untilMs } = read;
        // Includes actors in memory: the window knows whether their announced entries are newer (wakeups.W6).
        return {
          kind: "ahead-read",
          ...await store.dueBetween({ ...due, fromMs, untilMs, limit }),
        };
      }
    }
  }

  /** (wakeups.IR1) */
  isWanted(id: ActorId): boolean {
    return !this.options.isActive(id) && !this.options.unreached.has(id);
  }

  /** The best entries may all be awake, with uncommitted starts, or unreachable: a read needs as many more. */
  #awakeIn(lane: string): number {
    const { activeCount, unreached } = this.options;
    return Math.min(activeCount(), isLargeLane(lane) ? LARGE_LANE_AWAKE_MAX : Infinity) +
      unreached.size;
  }

  #answerOf(
    { lane, limit }: { lane: string; limit: number },
    found: readonly DueEntry[],
  ): LaneAnswer {
    const entries: DueEntry[] = [];
    for (const entry of found) {
      if (this.isWanted(entry.id)) entries.push(entry);
      else this.options.passOver(entry);
    }
    const passedOver = found.find((entry, at) => entry !== entries[at]);
    return { lane, entries, whole: found.length < limit, ...passedOver && { passedOver } };
  }

  /** Few lanes have more than one actor awake. Only those are read again, for more. */
  async #keyed(
    parts: readonly LanePart[],
    due: DueFilter,
  ): Promise<{ answers: LaneAnswer[]; stuck: readonly LanePart[] }> {
    const { store, isWaking } = this.options;
    const answers: LaneAnswer[] = [];
    const read = async (some: readonly LanePart[], awakeIn: (lane: string) => number) => {
      const lanes = some.map((part) => queryOf(part, awakeIn(part.lane)));
      const found = some.length === 0 ? [] : await store.dueInLanes({ lanes, ...due });
      return some.filter((_, at) => {
        const answer = this.#answerOf(lanes[at]!, found[at]!);
        const isStuck = !answer.whole && answer.entries.every(({ id }) => isWaking(id));
        if (!isStuck) answers.push(answer);
        return isStuck;
      });
    };
    const busy = await read(parts, () => 1);
    const stuck = await read(
      busy,
      (lane) => isLargeLane(lane) ? LARGE_LANE_AWAKE_MAX : LANE_AWAKE_MAX,
    );
    return { answers, stuck };
  }

  /** A page of the lanes that may have something due. The first has those with keys, too, if few actors of theirs are. */
  async #lanes(after: string | null, due: DueFilter): Promise<LanesPage> {
    const { store, bounds: { pageMax: limit }, hasManyKeyed } = this.options;
    const page = await store.lanes({ after, limit, due });
    if (after !== null || page.next === null || hasManyKeyed()) return page;
    const span = { fromMs: 0, untilMs: due.untilMs + 1, limit };
    const { entries, completeToMs } = await store.dueBetween({ ...due, ...span, keyed: true });
    if (completeToMs < span.untilMs) return page;
    return { lanes: [...new Set([...page.lanes, ...entries.map(({ lane }) => lane)])], next: null };
  }
}

function queryOf({ lane, most, from }: LanePart, awake: number) {
  return { lane, limit: most + awake, ...from && { from } };
}
