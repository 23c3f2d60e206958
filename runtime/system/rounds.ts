/**
 * Rounds: handles the messages of a node's actors a batch at a time.
 *
 * Intuition: every actor that has a message joins the next round, which begins when the running code has ended. A round
 * takes all its actors through one step before the next: decode, decide, encode, commit; and when the store has
 * answered: wake-ups, effects, replies. So whoever is called gets a list, and each piece of code runs many times in a
 * row. An actor still handles one message at a time, and one that fails only leaves its round.
 *
 * Invariants: system.R1. Actors take each step in the order in which they joined. system.R2. The effects of all actors
 * whose writes are answered together are performed before the first of their replies, and before a refused write among
 * them can drop any actor.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { Fault } from "../fault.ts";
import type { ActorId } from "../ids.ts";
import { filtered, pushed } from "../memory/short_lists.ts";
import type { Draft, Snapshot } from "../snapshot.ts";
import { type GroupCommit, isApplied } from "../store/group_commit.ts";
import type { Transition, WriteOutcome } from "../store/port.ts";

/** A committed transition, and the actors that it has inserted unless they existed. */
export interface Move {
  readonly before: Snapshot;
  readonly after: Snapshot;
  readonly inserted: readonly Draft[] | undefined;
}

/** Why the store did not apply a write. */
export type Refusal = Exclude<WriteOutcome, { readonly kind: "applied" }>;

/** The steps of an actor in a round, in their order. None throws. */
export interface RoundMember {
  readonly id: ActorId;
  /** Reads its state, unless it has it. */
  decode(): void;
  /** Passes its next message through its reducer; false: it leaves the round. */
  decide(nowMs: number): boolean;
  /** The write of what was decided; undefined: it leaves the round. */
  encode(): Transition | "unchanged" | undefined;
  /** The store has applied its write; undefined: it leaves the round. */
  applied(): Move | undefined;
  /** Instead, and it leaves the round. */
  refused(outcome: Refusal | Fault): void;
  perform(): void;
  /** `applied`: the same write has stored its next change, with which it goes on at that step (system.C8). */
  reply(): "applied" | void;
}

export interface RoundsOptions {
  readonly clock: Pick<Clock, "wallMs">;
  readonly commits: Pick<GroupCommit, "submitAll">;
  /** Takes the writes of a round, and passes them to `Rounds.commit`. */
  readonly decided: (members: readonly RoundMember[], writes: readonly Transition[]) => void;
  readonly moved: (moves: readonly Move[]) => void;
  /** The effects of a batch, of which this actor is the first, have been performed. It must not throw. */
  readonly performed: (first: ActorId) => void;
}

/** One per node. */
export class Rounds {
  #next: RoundMember[] = [];

  constructor(private readonly options: RoundsOptions) {}

  /** True while an actor waits for the next round. */
  get isPending(): boolean {
    return this.#next.length > 0;
  }

  /** Lets an actor join the next round. */
  add(member: RoundMember): void {
    this.#next = pushed(this.#next, member);
    if (this.#next.length > 1) return;
    // Wake-ups go first, so that the jobs which take freed slots share a commit with those that have freed them.
    queueMicrotask(this.#runSoon);
  }

  readonly #runSoon = (): void => queueMicrotask(this.run);

  /** Begins the next round now. */
  readonly run = (): void => {
    const members = this.#next;
    if (members.length === 0) return;
    this.#next = [];
    for (const member of members) member.decode();
    const nowMs = this.options.clock.wallMs();
    const decided = filtered(members, (member) => member.decide(nowMs));
    const writes = decided.map((member) => member.encode());
    const writers = filtered(decided, (_, at) => isWrite(writes[at]));
    this.options.decided(writers, filtered(writes, isWrite));
    this.#conclude(filtered(decided, (_, at) => writes[at] === "unchanged"));
  };

  /** Sends each member's write to the store. */
  commit(members: readonly RoundMember[], writes: readonly Transition[]): void {
    this.options.commits.submitAll(members, writes, this.#answered);
  }

  /** The store has the writes of these members. */
  applied(members: readonly RoundMember[]): void {
    const moves = members.map((member) => member.applied());
    this.options.moved(filtered(moves, (move) => move !== undefined));
    this.#conclude(filtered(members, (_, at) => moves[at] !== undefined));
  }

  /** (system.R2) */
  readonly #answered = (
    members: readonly RoundMember[],
    outcomes: readonly (WriteOutcome | Fault)[],
  ): void => {
    const applied = filtered(members, (_, at) => isApplied(outcomes[at]!));
    this.applied(applied);
    if (applied.length === members.length) return;
    outcomes.forEach((outcome, at) => isApplied(outcome) || members[at]!.refused(outcome));
  };

  #conclude(members: readonly RoundMember[]): void {
    if (members.length === 0) return;
    for (const member of members) member.perform();
    this.options.performed(members[0]!.id);
    let goOn: RoundMember[] | undefined;
    for (const member of members) if (member.reply() === "applied") (goOn ??= []).push(member);
    if (goOn !== undefined) this.applied(goOn);
  }
}

function isWrite(encoded: ReturnType<RoundMember["encode"]>): encoded is Transition {
  return typeof encoded === "object";
}
