/**
 * ChangedCode: warns when a handler that isn't strict adds, moves or passes over a step or wait of its job's history.
 * @module
 */
import { type StoredWaits, waitId } from "../../actors/job/attempt/waits.ts";
import { Map } from "../attempt/primordials.ts";
import type { Entry, Use } from "../replay/entries.ts";
import type { StoredTry } from "../steps/step_history.ts";
import type { DeliveryQueue } from "../waits/delivery_queue.ts";
import { neverReached, notInHistory, outOfOrder, type Warn } from "./warnings.ts";

export interface ChangedCodeParts {
  readonly tries: readonly StoredTry[];
  readonly waits: StoredWaits | undefined;
  readonly deliveries: DeliveryQueue;
  readonly warn: Warn;
}

/** How far the replay has come, as its guard knows it. */
interface Replay {
  readonly entries: readonly Entry[];
  readonly isBehind: boolean;
  readonly hasResumed: boolean;
  hasReached(entry: Entry): boolean;
  isAccepted(use: Use): boolean;
}

export class ChangedCode {
  readonly #replay: Replay;
  readonly #parts: ChangedCodeParts;
  readonly #historyLength: number;
  #byId: ReadonlyMap<string, Entry> | undefined;
  #hasWarnedOfOrder = false;

  constructor(replay: Replay, parts: ChangedCodeParts) {
    this.#replay = replay;
    this.#parts = parts;
    this.#historyLength = parts.tries.length + (parts.waits?.ended.length ?? 0);
  }

  /** The handler calls a step or wait without a key, outside of steps. */
  warnOfOrder(use: Use): void {
    if (this.#hasWarnedOfOrder || this.#replay.hasResumed) return;
    this.#byId ??= new Map(this.#replay.entries.map((entry) => [entry.id, entry]));
    const entry = this.#byId.get(waitId(use));
    this.#hasWarnedOfOrder = entry ? this.#isLate(entry) : this.#isAdded(use);
    if (this.#hasWarnedOfOrder) this.#parts.warn(entry ? outOfOrder(use) : notInHistory(use));
  }

  /** Until the job's end, an item with a key may still come, and so may what followed an error. */
  warnOfUnreached({ isComplete }: { readonly isComplete: boolean }): void {
    const replay = this.#replay;
    const passed = replay.entries.find((entry) =>
      !replay.hasReached(entry) && !replay.isAccepted(entry) &&
      (entry.key === undefined || isComplete && !replay.hasResumed) &&
      (!entry.isOptional || isComplete && entry.isDone)
    );
    if (passed !== undefined) this.#parts.warn(neverReached(passed, replay));
  }

  /** Unchanged code comes to an entry before it gets any later result. That matters if the result is new, or a sleep has no name. */
  #isLate({ isOptional, position }: Entry): boolean {
    const { deliveries } = this.#parts;
    if (isOptional || deliveries.isBefore(position + 1)) return false;
    return !deliveries.isBefore(this.#historyLength) ||
      this.#replay.entries.some((one) =>
        one.kind === "sleep" && one.name === "sleep" && this.#replay.hasReached(one) &&
        one.position >= position && !deliveries.isBefore(one.position)
      );
  }

  /** Before the place where the job was suspended, unchanged code uses nothing new. */
  #isAdded({ kind, name, turn }: Use): boolean {
    const { deliveries, tries, waits } = this.#parts;
    if (!deliveries.isReplaying) return false;
    if (waits?.notBegun?.includes(waitId({ kind, name, turn }))) return false;
    // Older versions stored no fan-out without items.
    if (kind === "each" && waits?.emptyBelow !== undefined) return false;
    const wasTried = kind === "step" && tries.some((one) => one.name === name && one.turn === turn);
    return !wasTried && this.#replay.isBehind;
  }
}
