/**
 * ReplayGuard: holds a job before its replay does new work on another way than its history took.
 *
 * A handler must come to every entry that no checkpoint skips, and to the one that followed a stored error, because it
 * gets only a copy of that error. Each key is a sequence of its own, so items may change their order.
 *
 * Invariant: handler.RG1. No step runs, no wait is reported and the job doesn't end while such an entry is unreached,
 * unless an operator has accepted that.
 * @module
 */
import { type StoredWaits, waitId } from "../../actors/job/attempt/waits.ts";
import type { Promise } from "../attempt/primordials.ts";
import type { StoredTry } from "../steps/step_history.ts";
import type { DeliveryQueue } from "../waits/delivery_queue.ts";
import { never } from "../waits/watched.ts";
import { Acceptance } from "./acceptance.ts";
import { changeOf, entriesOf, type Entry, type Use } from "./entries.ts";
import { keyOf } from "../../actors/job/attempt/keys.ts";
import {
  addedKey,
  keyAfterCheckpoint,
  otherWay,
  repeatedKey,
  repeatedName,
  type ReplayMismatchError,
  unreached,
} from "./mismatches.ts";
import { Patience, type PatienceParts } from "./patience.ts";

export interface GuardParts extends PatienceParts {
  readonly tries: readonly StoredTry[];
  readonly waits: StoredWaits | undefined;
  readonly deliveries: DeliveryQueue;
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
  /** The handler has read its checkpoint outside of steps. */
  needsKeys = false;
  /** It has read a checkpoint of an earlier attempt, and may skip anything. */
  hasResumed = false;
  readonly #parts: GuardParts;
  readonly #reached = new Set<string>();
  /** The kinds and names that the handler has used with a key. */
  readonly #keyed = new Set<string>();
  readonly #acceptance: Acceptance | undefined;
  #patience: Patience | undefined;
  #entries: readonly Entry[] | undefined;
  #required: Entry[] | undefined;
  #forks: Fork[] = [];
  #hasEnded = false;
  /** An item's error may have ended its loop, before items that came earlier in another attempt. */
  #hasItemFailed = false;

  constructor(parts: GuardParts) {
    this.#parts = parts;
    const accepted = parts.waits?.accepted;
    if (accepted?.length) this.#acceptance = new Acceptance(this, accepted);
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

  /** Tells whether the job's history shows that a handler which wasn't strict may have begun it. */
  get #isLoose(): boolean {
    return this.#parts.waits?.isLoose ?? this.#parts.tries.some(({ turn }) => turn > 1);
  }

  /** The handler gets the result at this position. */
  onGiven(position: number): void {
    this.#acceptance?.onGiven(position);
  }

  hasReached({ id }: Entry): boolean {
    return this.#reached.has(id);
  }

  isAccepted(use: Use): boolean {
    return this.#parts.waits?.accepted?.includes(changeOf(use)) === true;
  }

  accepts({ change }: ReplayMismatchError): boolean {
    return this.#parts.waits?.accepted?.includes(change!) === true;
  }

  /** The handler calls a step or wait. Returns the rule that this breaks, if any. */
  reach(use: Use, { isInStep = false } = {}): ReplayMismatchError | undefined {
    const id = waitId(use);
    this.#reached.add(id);
    this.#acceptance?.called(use);
    if (this.#patience && this.entries.some((entry) => entry.id === id)) this.#patience.renew();
    if (keyOf(use.name) === undefined) {
      if (this.needsKeys && !isInStep) return keyAfterCheckpoint(use);
      if (use.kind !== "step" || use.turn === 1) return undefined;
      if (this.#parts.waits?.accepted?.includes(`repeated:${use.name}`)) return undefined;
      return repeatedName(use, this.#isLoose);
    }
    this.#keyed.add(changeOf(use));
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
    if (failed === undefined) return;
    const { key } = failed;
    const later = this.entries.filter((entry) => entry.position > position);
    const next = later.find((entry) => key === undefined || entry.key === key) ??
      later.find((entry) => entry.key === undefined);
    if (next !== undefined) this.#forks.push({ failed, next });
  }

  /** Undefined: `work` may begin now. Otherwise it waits for the promise, which never settles if the job is held. */
  before(work: Work): Promise<void> | undefined {
    if (work.kind === "end") this.#hasEnded = true;
    const mayVoid = "name" in work && this.#parts.patches?.hasDoubts;
    return this.#mismatchOf(work) || mayVoid ? this.#afterReplay(work) : undefined; // (handler.RG1)
  }

  /** The handler can only wait for these ids. False: the guard ends the attempt, or lets it look again. */
  maySuspend(_awaited: readonly string[]): boolean {
    return true;
  }

  /** What speaks against work that breaks no rule. A real attempt goes on with it. */
  protected doubtAbout(_work: Work): ReplayMismatchError | undefined {
    return undefined;
  }

  /** The entries that the replay has yet to reach, and that no checkpoint may skip. */
  #unreached(): readonly Entry[] {
    return this.#required = (this.#required ?? this.entries)
      .filter((entry) => this.#lacks(entry) && !(this.hasResumed && entry.key !== undefined));
  }

  /** The first of them that should have come before `work`. */
  #passedOver(work: Work): Entry | undefined {
    const key = keyOfWork(work);
    return this.#unreached().find(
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
    this.#forks = this.#forks.filter(({ next }) => this.#lacks(next));
    const fork = this.#forks.find(({ failed, next }) =>
      this.hasResumed || failed.key !== undefined && next.key === undefined
        ? key !== undefined && key === failed.key
        : blockerOf(work)(next)
    );
    if (fork !== undefined) return otherWay(fork.failed, fork.next);
    const entry = this.#passedOver(work);
    if (entry === undefined) return this.doubtAbout(work);
    const isAccepted = work.kind !== "end" &&
      this.#acceptance?.letsPass("name" in work ? work : undefined, entry);
    if (isAccepted) return undefined;
    if (this.#hasGotKey(entry)) return addedKey(entry);
    return unreached(entry, "name" in work ? work : undefined);
  }

  /** Tells whether the handler uses this entry's name with a key, as no earlier attempt has. */
  #hasGotKey(entry: Entry): boolean {
    const change = changeOf(entry);
    return entry.key === undefined && this.#keyed.has(change) &&
      !this.entries.some((one) => one.key !== undefined && changeOf(one) === change);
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
