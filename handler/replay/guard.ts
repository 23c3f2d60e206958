/**
 * ReplayGuard: holds a job before its replay does new work on another way than its history took.
 *
 * A strict handler must come to every entry that no checkpoint skips. Any handler must come to the one that followed a stored
 * error, because it gets only a copy of that error. Each key is a sequence of its own, so items may change their order.
 *
 * Invariant: handler.RG1. No step runs, no wait is reported and the job doesn't end while such an entry is unreached,
 * unless an operator has accepted that.
 * @module
 */
import { behavesAs, compatHint } from "../../runtime/compat_driver.ts";
import { waitId } from "../../actors/job/attempt/waits.ts";
import type { Promise } from "../attempt/primordials.ts";
import { ChangedCode, type ChangedCodeParts } from "../guesses/changed_code.ts";
import { isNextItem } from "../guesses/next_item.ts";
import { never } from "../waits/watched.ts";
import { Acceptance } from "./acceptance.ts";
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
import { Patience, type PatienceParts } from "./patience.ts";

export interface GuardParts extends ChangedCodeParts, PatienceParts {
  readonly signal: () => AbortSignal;
  /** Absent: the job has no marker that new work could void. */
  readonly patches?: { readonly hasDoubts: boolean; voidUnasked(): Promise<void> } | undefined;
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
  readonly #acceptance: Acceptance | undefined;
  #patience: Patience | undefined;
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
    const accepted = parts.waits?.accepted;
    if (accepted?.length) this.#acceptance = new Acceptance(this, accepted, parts.deliveries);
  }

  get entries(): readonly Entry[] {
    return this.#entries ??= entriesOf(this.#parts.tries, this.#parts.waits);
  }

  /** The ids of the steps and waits that the handler has called. */
  get reached(): ReadonlySet<string> {
    return this.#reached;
  }

  /** Tells whether an earlier attempt has come further than this one so far. */
  get isBehind(): boolean {
    return this.entries.some((entry) => this.#lacks(entry));
  }

  /** Tells whether the handler has yet to get a stored result, so that an earlier attempt has run the present code. */
  get isRepeating(): boolean {
    const last = this.entries.findLast(({ isOptional, position, key }) =>
      !isOptional && position < Infinity && !(this.hasResumed && key !== undefined)
    );
    return last !== undefined && this.#parts.deliveries.isBefore(last.position);
  }

  hasReached({ id }: Entry): boolean {
    return this.#reached.has(id);
  }

  isAccepted(use: Use): boolean {
    return this.#parts.waits?.accepted?.includes(changeOf(use)) === true;
  }

  /** The handler calls a step or wait. Returns the rule that this breaks, if any. */
  reach(use: Use, { isInStep = false } = {}): ReplayMismatchError | undefined {
    const id = waitId(use);
    this.#reached.add(id);
    this.#acceptance?.called(use);
    if (this.#patience && this.entries.some((entry) => entry.id === id)) this.#patience.renew();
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
    const mayVoid = "name" in work && this.#parts.patches?.hasDoubts;
    return this.#mismatchOf(work) || mayVoid ? this.#afterReplay(work) : undefined; // (handler.RG1)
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
    const { deliveries, signal, hold, patches } = this.#parts;
    const isMoot = () =>
      deliveries.isOver ||
      work.kind !== "end" && deliveries.isClosed || work.kind === "step" && this.#hasEnded;
    const mismatch = () => signal().aborted || isMoot() ? undefined : this.#mismatchOf(work);
    const patience = this.#patience ??= new Patience(this.#parts);
    let error: ReplayMismatchError | undefined;
    deliveries.working++;
    for (;;) {
      await deliveries.replayed();
      error = mismatch();
      const look = error && patience.awaitEntry(error.change!);
      if (look === undefined) break;
      await look;
    }
    deliveries.working--;
    deliveries.schedule();
    if (isMoot()) return await never();
    if (error === undefined) return "name" in work ? await patches?.voidUnasked() : undefined;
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
    if (entry === undefined) return undefined;
    const isAccepted = work.kind !== "end" &&
      this.#acceptance?.letsPass("name" in work ? work : undefined, entry);
    return isAccepted ? undefined : unreached(entry);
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
