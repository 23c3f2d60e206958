/**
 * DueTransitions: commits the writes of a round together with the wake-ups of the actors that they make due.
 *
 * Intuition: a transition can make its own actor due, or insert actors that are. Those that get capacity at once handle
 * their wake-up before it is sent (early_wakeups.ts). The actor's own is stored by the same write (system.C8). That of a
 * new actor is a transition that follows in the same batch, and finds no actor unless the insert was applied.
 * One whose id may exist only takes its turn, so that no later one overtakes it, and is woken after the commit.
 *
 * Invariants: system.DT1. The writes of a round keep their order, and go before all wake-ups, whose capacity they may
 * have freed. system.DT2. Each provisional entry is settled once, by the first answer to its transition.
 * @module
 */
import type { Clock } from "../../clock.ts";
import { Fault } from "../../fault.ts";
import { filtered, pushed } from "../../memory/short_lists.ts";
import type { ShardOwnership } from "../../shards/shard_ownership_driver.ts";
import type { Draft, DueEntry } from "../../snapshot.ts";
import { type GroupCommit, isApplied } from "../../store/group_commit.ts";
import type { Transition, WriteOutcome } from "../../store/port.ts";
import type { WakeupsDriver } from "../../wakeups/wakeups_driver.ts";
import type { DueTransition, FirstWrite } from "../cell_host.ts";
import type { Directory } from "../directory.ts";
import type { RoundMember, Rounds } from "../rounds.ts";
import type { EarlyWakeups } from "./early_wakeups.ts";
import type { SnapshotLoader } from "./snapshot_loader.ts";

export interface DueTransitionsOptions {
  readonly clock: Pick<Clock, "wallMs">;
  readonly commits: Pick<GroupCommit, "submitAll">;
  readonly loader: Pick<SnapshotLoader, "forget">;
  readonly directory: Pick<Directory, "activateUnstored"> & {
    readonly rounds: Pick<Rounds, "run" | "commit" | "applied">;
  };
  readonly ownership: Pick<ShardOwnership, "fenced">;
  readonly early: EarlyWakeups;
  readonly wakeups: Pick<WakeupsDriver, "proposeChange" | "scheduled" | "inserted" | "settle">;
}

/** An actor with a provisional entry. */
interface Proposed {
  readonly entry: DueEntry;
  readonly cause: DueTransition;
  /** Absent: it is the actor of the transition. */
  readonly draft: Draft | undefined;
  /** What the transition's first answer has said; undefined: that hasn't come. */
  isStored: boolean | undefined;
}

/** The wake-up of a new actor, on its way to the store. */
interface Woken extends FirstWrite {
  readonly proposed: Proposed;
}

/** One per node. */
export class DueTransitions {
  /** Those of the round under way. */
  #proposed: Proposed[] = [];

  constructor(private readonly options: DueTransitionsOptions) {}

  /** Lets the actors that this transition makes due take their turns. The result must be called with its answers. */
  propose(cause: DueTransition): (isApplied: boolean) => void {
    const { clock, early, wakeups } = this.options;
    const own: Proposed[] = [];
    if (cause.entry !== undefined && wakeups.proposeChange(cause.entry)) {
      own.push({ entry: cause.entry, cause, draft: undefined, isStored: undefined });
    }
    const nowMs = clock.wallMs();
    for (const draft of cause.inserts) {
      const entry = early.propose(draft, nowMs);
      if (entry !== undefined) own.push({ entry, cause, draft, isStored: undefined });
    }
    for (const one of own) this.#proposed = pushed(this.#proposed, one);
    return (isApplied) => own.splice(0).forEach((one) => this.#settle(one, isApplied)); // (system.DT2)
  }

  /** Sends the writes of a round (system.DT1). */
  commit(members: readonly RoundMember[], writes: readonly Transition[]): void {
    const { directory: { rounds }, early } = this.options;
    const proposed = this.#proposed;
    if (proposed.length === 0) return rounds.commit(members, writes);
    this.#proposed = [];
    const admitted = early.admit(proposed, ({ entry }) => entry.id);
    const joined = new Map<RoundMember, Transition>();
    for (const { entry: { id }, cause, draft } of admitted) {
      const write = draft === undefined ? cause.wakeAhead(() => early.wake(id)) : undefined;
      if (write !== undefined) joined.set(cause.member, write);
    }
    rounds.commit(
      [...members.filter((member) => !joined.has(member)), ...joined.keys()],
      [...writes.filter((_, at) => !joined.has(members[at]!)), ...joined.values()],
    );
    this.#wakeNew(admitted.filter(({ cause, draft }) => draft !== undefined && cause.isNew(draft)));
  }

  #wakeNew(admitted: readonly Proposed[]): void {
    const { commits, directory, early, loader } = this.options;
    const woken: Woken[] = [];
    for (const proposed of admitted) {
      if (proposed.isStored !== undefined) continue; // Too many writes were waiting.
      const { id, shard, kind, createdAtMs, index, head, body } = proposed.draft!;
      const snapshot = { id, shard, kind, version: 1, createdAtMs, index, head, body };
      const onWrite = (write: FirstWrite) => woken.push({ ...write, proposed });
      if (directory.activateUnstored(snapshot, onWrite)) early.wake(id);
    }
    directory.rounds.run();
    for (const { transition } of woken) loader.forget(transition.id);
    commits.submitAll(woken, woken.map(({ transition }) => transition), this.#answered);
  }

  #settle(proposed: Proposed, isStored: boolean): void {
    const { wakeups } = this.options;
    proposed.isStored = isStored;
    // This replaces the entry that the actor had before.
    if (isStored && proposed.draft === undefined) wakeups.scheduled([proposed.entry]);
    wakeups.settle(proposed.entry, isStored);
  }

  readonly #answered = (
    woken: readonly Woken[],
    outcomes: readonly (WriteOutcome | Fault)[],
  ): void => {
    const { directory, ownership, wakeups } = this.options;
    const applied = filtered(woken, (_, at) => isApplied(outcomes[at]!));
    directory.rounds.applied(applied.map(({ member }) => member));
    woken.forEach(({ notApplied, proposed, transition: { shard, epoch } }, at) => {
      const outcome = outcomes[at]!;
      if (isApplied(outcome)) return;
      const isFault = outcome instanceof Fault;
      notApplied(isFault && outcome.ambiguous ? "unknown" : "refused");
      if (proposed.isStored) wakeups.inserted([proposed.entry]);
      if (!isFault && outcome.kind === "fenced") ownership.fenced(shard, epoch);
    });
  };
}
