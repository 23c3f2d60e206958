/**
 * HistoryDriver: stores this node's deltas; where the node owns the history's shard, adds everybody's to the records.
 *
 * Invariant: history.H3. History never stands in the way of jobs. Its inserts are commits of their own, because a full
 * store refuses a whole batch for one insert (store.S9), and what fails is tried again at the next turn.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import {
  decodeDelta,
  type Delta,
  deltaId,
  DELTAS,
  draftOfDelta,
  draftOfRecord,
  HISTORY_KIND,
  type HistoryMessage,
  recordId,
} from "./behaviour.ts";
import { RANGE_NAMES, stepExpiryMs, stepStartMs } from "./ranges.ts";
import { Recorder } from "./recorder.ts";

/** How often a node stores its counts, ms: so much a crash loses, and so late other nodes see them. */
const FLUSH_EVERY_MS = 10_000;
/** Flushes for each compaction. */
const FLUSHES_PER_COMPACTION = 6;
/** Deltas of one instance that wait in the store, as while a version without history owns the shard. */
const WAITING_MAX = 30;

/** What the driver works with. */
export interface HistoryDriverOptions {
  readonly boot: string;
  readonly clock: Clock;
  readonly store: Pick<Store, "apply" | "load">;
  readonly system: Pick<ActorSystem, "ref" | "shardOf" | "find"> & {
    ownsShardOf(id: ActorId): boolean;
  };
}

/** One node's part in keeping the history. */
export class HistoryDriver {
  readonly recorder: Recorder;
  #timer: Timer | undefined;
  #turns = 0;
  #createdAtMs = 0;

  constructor(private readonly options: HistoryDriverOptions) {
    this.recorder = new Recorder(options.boot);
  }

  start(): void {
    this.#timer = this.options.clock.after(FLUSH_EVERY_MS, async () => {
      await this.flush().catch(reportIfBug);
      if (this.#turns++ % FLUSHES_PER_COMPACTION === 0) await this.compact().catch(reportIfBug);
      if (this.#timer !== undefined) this.start();
    });
  }

  /** Stops, and stores what is left if the store takes it. */
  async close(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    await this.flush().catch(reportIfBug);
  }

  /** Stores what was counted until now, in order (history.H2). */
  async flush(): Promise<void> {
    for (let left = this.recorder.size; left > 0; left--) {
      const delta = this.recorder.next();
      if (delta === undefined || await this.#isTooFarAhead(delta)) return;
      // They are found in the order of these times, whatever the clock does.
      this.#createdAtMs = Math.max(this.#createdAtMs + 1, this.options.clock.wallMs());
      await this.#insert(draftOfDelta(delta, this.#createdAtMs));
      this.recorder.stored(delta);
    }
  }

  /** Adds the deltas that wait to their records and deletes them, if this node owns them. */
  async compact(): Promise<void> {
    const { system } = this.options;
    while (system.ownsShardOf(recordId("hour", 0))) {
      const { snapshots, cursor } = await system.find(DELTAS);
      await this.#addToRecords(snapshots.map(decodeDelta));
      await Promise.all(snapshots.map(({ id }) => this.#ask(id, { kind: "delete" })));
      if (cursor === null || snapshots.length === 0) return;
    }
  }

  async #addToRecords(all: readonly Delta[]): Promise<void> {
    for (const range of RANGE_NAMES) {
      const steps = Map.groupBy(all, ({ minuteMs }) => stepStartMs(range, minuteMs));
      for (const [startMs, deltas] of steps) {
        if (stepExpiryMs(range, startMs) <= this.options.clock.wallMs()) continue;
        await this.#insert(draftOfRecord(range, startMs));
        await this.#ask(recordId(range, startMs), { kind: "add", deltas });
      }
    }
  }

  async #isTooFarAhead({ boot, sequence }: Delta): Promise<boolean> {
    if (sequence <= WAITING_MAX) return false;
    const id = deltaId({ boot, sequence: sequence - WAITING_MAX });
    const [earlier] = await this.options.store.load([id]);
    return earlier?.version === 1;
  }

  async #insert(draft: Omit<Draft, "shard">): Promise<void> {
    const { store, system } = this.options;
    await store.apply([{ kind: "insert", draft: { ...draft, shard: system.shardOf(draft.id) } }]);
  }

  /** Only ever on this node: the next owner may be of a version without history. What crashes is logged, and left out. */
  async #ask(id: ActorId, message: HistoryMessage): Promise<void> {
    const { system } = this.options;
    const outcome = system.ownsShardOf(id) && await system.ref(HISTORY_KIND, id).ask(message);
    if (outcome && outcome.kind !== "busy" && outcome.kind !== "deadline") return;
    throw new Fault("history.compact", "unavailable", { message: `${id} did not answer` });
  }
}
