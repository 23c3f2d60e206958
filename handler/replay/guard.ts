/**
 * ReplayGuard: holds a job before its replay does new work on another way than its history took.
 *
 * A strict handler must come to every entry that no checkpoint skips. Any handler must come to the one that followed a stored
 * error, because it gets only a copy of that error. Each key is a sequence of its own, so items may change their order.
 *
 * Invariant: executor.RG1. No step runs, no wait is reported and the job doesn't end while such an entry is unreached.
 * @module
 */
import { type StoredWaits, waitId } from "../../actors/job/attempt/waits.ts";
import { Promise } from "../attempt/primordials.ts";
import { neverReached, notInHistory, outOfOrder, type Warn } from "../guesses/warnings.ts";
import type { StoredTry } from "../steps/ledger.ts";
import type { Timeline } from "../waits/timeline.ts";
import { never } from "../waits/watched.ts";
import { changeOf, entriesOf, type Entry, type Use } from "./entries.ts";
import { keyOf } from "../../actors/job/attempt/keys.ts";
import {
  keyAfterCheckpoint,
  otherWay,
  repeatedKey,
  repeatedName,
  type ReplayMismatchError,
  unreached,
} from "./mismatches.ts";

/** The time for a parallel branch that does I/O outside of steps, which strict handlers don't. */
const PATIENCE = { looks: 20, everyMs: 100 } as const;

export interface GuardParts {
  readonly tries: readonly StoredTry[];
  readonly waits: StoredWaits | undefined;
  readonly timeline: Timeline;
  readonly signal: () => AbortSignal;
  readonly after: (ms: number, run: () => void) => unknown;
  readonly hold: (error: ReplayMismatchError) => void;
  readonly warn: Warn;
}

/** A new step or wait, waiting for stored waits, or the handler's end with what it has thrown. */
export type Work = Pick<Use, "kind" | "name"> | { readonly kind: "waiting" } | {
  readonly kind: "end";
  readonly cause?: unknown;
};

/** A stored error that the handler has got again. */
interface Fork {
  readonly failed: Entry;
  readonly next: Entry;
}

export class ReplayGuard {
  /** The handler is strict, and has read its checkpoint outside of steps. */
  needsKeys = false;
  /** It has read a checkpoint of an earlier attempt, and may skip anything. */
  hasResumed = false;
  readonly #parts: GuardParts;
  readonly #reached = new Set<string>();
  #all: readonly Entry[] | undefined;
  #byId: ReadonlyMap<string, Entry> | undefined;
  #stored: ReadonlySet<string> | undefined;
  #required: Entry[] | undefined;
  #forks: Fork[] = [];
  #hasEnded = false;
  #hasNewWork = false;
  #hasWarnedOfOrder = false;
  /** An item's error may have ended its loop, before items that came earlier in another attempt. */
  #hasItemFailed = false;

  constructor(parts: GuardParts) {
    this.#parts = parts;
  }

  /** Tells whether an earlier attempt has come further than this one so far. */
  get isBehind(): boolean {
    return this.#entries.some((entry) => this.#lacks(entry));
  }

  isAccepted(use: Use): boolean {
    return this.#parts.waits?.accepted?.includes(changeOf(use)) === true;
  }

  /** The handler calls a step or wait. Returns the rule that this breaks, if any. */
  reach(use: Use, { isInStep = false } = {}): ReplayMismatchError | undefined {
    this.#reached.add(waitId(use));
    if (keyOf(use.name) === undefined) {
      if (this.needsKeys && !isInStep) return keyAfterCheckpoint(use);
      if (!isInStep) {
        this.#warnIfNew(use);
        this.#warnIfLate(use);
      }
      const isRepeated = this.#parts.timeline.isStrict && use.kind === "step" && use.turn > 1;
      return isRepeated ? repeatedName(use) : undefined;
    }
    // A loop that followed an error may begin with another item now.
    this.#forks = this.#forks.filter(({ failed, next }) =>
      failed.key !== undefined || changeOf(next) !== changeOf(use)
    );
    return use.turn > 1 ? repeatedKey(use) : undefined;
  }

  /** The handler gets an error, new or stored, from the step or call of this name. */
  thrown(name: string): void {
    this.#hasItemFailed ||= keyOf(name) !== undefined;
  }

  /** The handler gets the stored error at this position. */
  thrownAgain(position: number): void {
    const failed = this.#entries.find((entry) => entry.position === position);
    if (failed === undefined) return;
    const { key } = failed;
    const later = this.#entries.filter((entry) => entry.position > position);
    const next = later.find((entry) => key === undefined || entry.key === key) ??
      later.find((entry) => entry.key === undefined);
    if (next !== undefined) this.#forks.push({ failed, next });
  }

  /** Undefined: `work` may begin now. Otherwise it waits for the promise, which never settles if the job is held. */
  before(work: Work): Promise<void> | undefined {
    if (work.kind === "end") this.#hasEnded = true;
    else this.#hasNewWork = true;
    return this.#mismatchOf(work) && this.#afterReplay(work); // (executor.RG1)
  }

  /** The handler can only wait for these ids. False: the guard ends the attempt, or lets it look again. */
  maySuspend(_awaited: readonly string[]): boolean {
    this.warnOfUnreached({ isComplete: false });
    return true;
  }

  /** The attempt ends. Warns of the first entry that a handler which isn't strict has passed over. */
  warnOfUnreached({ isComplete }: { readonly isComplete: boolean }): void {
    const { timeline, warn } = this.#parts;
    if (timeline.isStrict || !isComplete && !this.#hasNewWork) return;
    // Until the job's end, an item with a key may still come, and so may what followed an error.
    const passed = this.#entries.find((entry) =>
      !this.#reached.has(entry.id) && !this.isAccepted(entry) &&
      (entry.key === undefined || isComplete && !this.hasResumed) &&
      (!entry.isOptional || isComplete && entry.isDone)
    );
    if (passed !== undefined) warn(neverReached(passed, this));
  }

  /** Unchanged code comes to an entry before it gets any later result. That matters if the result is new, or a sleep has no name. */
  #warnIfLate(use: Use): void {
    const { timeline, tries, waits, warn } = this.#parts;
    const length = tries.length + (waits?.ended.length ?? 0);
    if (length === 0 || timeline.isStrict || this.hasResumed || this.#hasWarnedOfOrder) {
      return;
    }
    this.#byId ??= new Map(this.#entries.map((entry) => [entry.id, entry]));
    const late = this.#byId.get(waitId(use));
    if (late === undefined || late.isOptional || timeline.isBefore(late.position + 1)) return;
    this.#hasWarnedOfOrder = !timeline.isBefore(length) ||
      this.#entries.some(({ id, kind, name, position }) =>
        kind === "sleep" && name === "sleep" && this.#reached.has(id) &&
        position >= late.position && !timeline.isBefore(position)
      );
    if (this.#hasWarnedOfOrder) warn(outOfOrder(use));
  }

  /** Before the place where the job was suspended, unchanged code uses nothing new. */
  #warnIfNew(use: Use): void {
    const { timeline, tries, waits, warn } = this.#parts;
    if (timeline.isStrict || !timeline.isReplaying || this.hasResumed) return;
    // Older versions stored no fan-out without items.
    if (this.#hasWarnedOfOrder || use.kind === "each" && waits?.emptyBelow !== undefined) return;
    this.#stored ??= new Set([
      ...tries.map((one) => waitId({ ...one, kind: "step" })),
      ...this.#entries.map(({ id }) => id),
    ]);
    if (this.#stored.has(waitId(use)) || !this.isBehind) return;
    this.#hasWarnedOfOrder = true;
    warn(notInHistory(use));
  }

  get #entries(): readonly Entry[] {
    return this.#all ??= entriesOf(this.#parts.tries, this.#parts.waits);
  }

  /** A parallel branch may yet reach the entry. */
  async #afterReplay(work: Work): Promise<void> {
    const { timeline, after, signal, hold } = this.#parts;
    const mismatch = () => signal().aborted ? undefined : this.#mismatchOf(work);
    timeline.working++;
    await timeline.replayed();
    for (let look = 0; look < PATIENCE.looks && !timeline.isStrict && mismatch(); look++) {
      await new Promise<void>((resume) => after(PATIENCE.everyMs, resume));
      await timeline.replayed();
    }
    timeline.working--;
    timeline.schedule();
    if (this.#hasEnded && work.kind === "step") return await never();
    const error = mismatch();
    if (error === undefined) return;
    if ("cause" in work) error.cause = work.cause;
    hold(error);
    await never();
  }

  #mismatchOf(work: Work): ReplayMismatchError | undefined {
    const { isStrict } = this.#parts.timeline;
    const key = "name" in work ? keyOf(work.name) : undefined;
    this.#forks = this.#forks.filter(({ next }) => this.#lacks(next));
    const blocks = ({ key: own }: Entry) =>
      own === undefined || own === key ||
      key === undefined && work.kind !== "waiting";
    const fork = this.#forks.find(({ failed, next }) =>
      this.hasResumed || failed.key !== undefined && next.key === undefined
        ? key !== undefined && key === failed.key
        : blocks(next)
    );
    if (fork !== undefined) return otherWay(fork.failed, fork.next);
    if (!isStrict && !this.#parts.waits?.isTrial) return undefined;
    this.#required = (this.#required ?? this.#entries)
      .filter((entry) => this.#lacks(entry) && !(this.hasResumed && entry.key !== undefined));
    // On trial: a loop that isn't strict may have entries without keys between its items.
    const isOtherItem = !isStrict && key !== undefined && "name" in work &&
      this.#entries.some((one) => one.key !== undefined && changeOf(one) === changeOf(work));
    const entry = this.#required.find((one) => {
      if (isOtherItem) return one.key === key;
      return this.#hasItemFailed ? (one.key ?? key) === key : blocks(one);
    });
    return entry && unreached(entry);
  }

  #lacks(entry: Entry): boolean {
    return !entry.isOptional && !this.#reached.has(entry.id);
  }
}
