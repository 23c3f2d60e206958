/**
 * ReplayGuard: holds a job before its replay does new work on another way than its history took.
 *
 * A strict handler must come to every entry that no checkpoint skips. Any handler must come to the one that followed a stored
 * error, because it gets only a copy of that error. Each key is a sequence of its own, so items may change their order.
 *
 * Invariant: handler.RG1. No step runs, no wait is reported and the job doesn't end while such an entry is unreached.
 * @module
 */
import { behavesAs, compatHint } from "../../runtime/compat_driver.ts";
import { waitId } from "../../actors/job/attempt/waits.ts";
import { Promise } from "../attempt/primordials.ts";
import { ChangedCode, type ChangedCodeParts } from "../guesses/changed_code.ts";
import { isNextItem } from "../guesses/next_item.ts";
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

export interface GuardParts extends ChangedCodeParts {
  readonly signal: () => AbortSignal;
  readonly after: (ms: number, run: () => void) => unknown;
  readonly hold: (error: ReplayMismatchError) => void;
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
  /** An entry that is passed over only gets a warning. */
  protected readonly mayPassOver: boolean;
  readonly #parts: GuardParts;
  readonly #reached = new Set<string>();
  readonly #changes: ChangedCode | undefined;
  #entries: readonly Entry[] | undefined;
  #required: Entry[] | undefined;
  #forks: Fork[] = [];
  #hasEnded = false;
  #hasNewWork = false;
  /** An item's error may have ended its loop, before items that came earlier in another attempt. */
  #hasItemFailed = false;

  constructor(parts: GuardParts) {
    this.#parts = parts;
    this.mayPassOver = !parts.deliveries.isStrict;
    if (!parts.deliveries.isStrict) this.#changes = new ChangedCode(this, parts);
  }

  get entries(): readonly Entry[] {
    return this.#entries ??= entriesOf(this.#parts.tries, this.#parts.waits);
  }

  /** Tells whether an earlier attempt has come further than this one so far. */
  get isBehind(): boolean {
    return this.entries.some((entry) => this.#lacks(entry));
  }

  hasReached({ id }: Entry): boolean {
    return this.#reached.has(id);
  }

  isAccepted(use: Use): boolean {
    return this.#parts.waits?.accepted?.includes(changeOf(use)) === true;
  }

  /** The handler calls a step or wait. Returns the rule that this breaks, if any. */
  reach(use: Use, { isInStep = false } = {}): ReplayMismatchError | undefined {
    this.#reached.add(waitId(use));
    if (keyOf(use.name) === undefined) {
      if (this.needsKeys && !isInStep) return keyAfterCheckpoint(use);
      if (!isInStep) this.#changes?.warnOfOrder(use);
      const isRepeated = this.#parts.deliveries.isStrict && use.kind === "step" && use.turn > 1;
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
    const failed = this.entries.find((entry) => entry.position === position);
    if (failed === undefined || !this.#parts.deliveries.isStrict && behavesAs("0.4")) return;
    const { key } = failed;
    const later = this.entries.filter((entry) => entry.position > position);
    const next = later.find((entry) => key === undefined || entry.key === key) ??
      later.find((entry) => entry.key === undefined);
    if (next !== undefined) this.#forks.push({ failed, next });
  }

  /** Undefined: `work` may begin now. Otherwise it waits for the promise, which never settles if the job is held. */
  before(work: Work): Promise<void> | undefined {
    if (work.kind === "end") this.#hasEnded = true;
    else this.#hasNewWork = true;
    return this.#mismatchOf(work) && this.#afterReplay(work); // (handler.RG1)
  }

  /** The handler can only wait for these ids. False: the guard ends the attempt, or lets it look again. */
  maySuspend(_awaited: readonly string[]): boolean {
    this.warnOfUnreached({ isComplete: false });
    return true;
  }

  /** The attempt ends. Warns of the first entry that a handler which isn't strict has passed over. */
  warnOfUnreached({ isComplete }: { readonly isComplete: boolean }): void {
    if (isComplete || this.#hasNewWork) this.#changes?.warnOfUnreached({ isComplete });
  }

  /** The entries that the replay has yet to reach, and that no checkpoint may skip. */
  protected required(): readonly Entry[] {
    return this.#required = (this.#required ?? this.entries)
      .filter((entry) => this.#lacks(entry) && !(this.hasResumed && entry.key !== undefined));
  }

  /** The first of them that should have come before `work`. */
  protected passedOver(work: Work): Entry | undefined {
    const key = keyOfWork(work);
    return this.required().find(
      this.#hasItemFailed ? (entry) => (entry.key ?? key) === key : blockerOf(work),
    );
  }

  /** A parallel branch may yet reach the entry. */
  async #afterReplay(work: Work): Promise<void> {
    const { deliveries, after, signal, hold } = this.#parts;
    const mismatch = () => signal().aborted ? undefined : this.#mismatchOf(work);
    deliveries.working++;
    await deliveries.replayed();
    for (let look = 0; look < PATIENCE.looks && !deliveries.isStrict && mismatch(); look++) {
      await new Promise<void>((resume) => after(PATIENCE.everyMs, resume));
      await deliveries.replayed();
    }
    deliveries.working--;
    deliveries.schedule();
    if (this.#hasEnded && work.kind === "step") return await never();
    const error = mismatch();
    if (error === undefined) return;
    if ("cause" in work) error.cause = work.cause;
    hold(error);
    await never();
  }

  #mismatchOf(work: Work): ReplayMismatchError | undefined {
    const key = keyOfWork(work);
    const { isStrict, isReplaying } = this.#parts.deliveries;
    const maySkipItems = !(isStrict || isReplaying || "cause" in work);
    this.#forks = this.#forks.filter((fork) =>
      this.#lacks(fork.next) && !(maySkipItems && isNextItem(fork, this, "name" in work))
    );
    const fork = this.#forks.find(({ failed, next }) =>
      this.hasResumed || failed.key !== undefined && next.key === undefined
        ? key !== undefined && key === failed.key
        : blockerOf(work)(next)
    );
    if (fork !== undefined) {
      return otherWay(fork.failed, fork.next, isStrict ? "" : compatHint("0.4"));
    }
    const entry = this.mayPassOver ? undefined : this.passedOver(work);
    return entry && unreached(entry);
  }

  #lacks(entry: Entry): boolean {
    return !entry.isOptional && !this.hasReached(entry);
  }
}

function keyOfWork(work: Work): string | undefined {
  return "name" in work ? keyOf(work.name) : undefined;
}

/** Tells of an unreached entry whether `work` has to come after it. */
function blockerOf(work: Work): (entry: Entry) => boolean {
  const key = keyOfWork(work);
  return ({ key: own }) =>
    own === undefined || own === key || key === undefined && work.kind !== "waiting";
}
