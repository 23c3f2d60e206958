/**
 * Steps: the write and the effects of a reducer's answer.
 * @module
 */
import { utf8Bytes } from "../json/text.ts";
import type { Step, Stored } from "./behaviour.ts";
import type { Envelope } from "./envelope.ts";
import { Fault } from "../fault.ts";
import type { ActorId } from "../ids.ts";
import type { Snapshot } from "../snapshot.ts";
import type { Transition, WriteOutcome } from "../store/port.ts";
import type { Directive } from "../supervision/policy.ts";

/** Performs the effects of one kind of actor. */
interface EffectHost<Effect> {
  perform(effect: Effect, snapshot: Snapshot): void;
  crashed(id: ActorId, crash: { directive: Directive; error: unknown }): void;
}

/** A provisional step whose commit is still to come (actor.B4). */
export interface OwedStep<State, Message, Reply, Effect> {
  readonly envelope: Envelope<Message, Reply>;
  /** Without the effect that was performed. */
  readonly step: Step<State, Reply, Effect>;
}

/** Smaller heads can't fill a batch. */
const LARGE_HEAD_CHARS = 4_096;

/** The write of what a step made of `snapshot`, under `epoch`. */
export function transitionOf(
  { id, shard, version, head: before }: Snapshot,
  { epoch, stored, step: { carries } }: {
    readonly epoch: number;
    readonly stored: Stored;
    readonly step: Pick<Step<unknown, unknown, unknown>, "carries">;
  },
): Transition {
  const { head, index } = stored;
  const base = { kind: "transition", id, shard, epoch, expectedVersion: version } as const;
  const write = before.length > LARGE_HEAD_CHARS
    ? { ...base, replacedBytes: utf8Bytes(before) }
    : base;
  if (carries === undefined) return { ...write, head, index };
  const { inserts, ...rest } = carries;
  if (inserts === undefined) return { ...write, head, index, carries: rest };
  const drafts = inserts.map((draft) => ({ ...draft, shard }));
  return { ...write, head, index, carries: { ...rest, inserts: drafts } };
}

/** Has `host` perform effects, in order. */
export function performAll<Effect>(
  effects: readonly Effect[],
  { id, host, snapshot }: {
    readonly id: ActorId;
    readonly host: EffectHost<Effect>;
    readonly snapshot: Snapshot;
  },
): void {
  for (const effect of effects) {
    try {
      host.perform(effect, snapshot);
    } catch (error) {
      // What is committed stays; the other effects are none the worse for it.
      host.crashed(id, { directive: { kind: "resume", setAside: false }, error });
    }
  }
}

/** What is known of a message whose actor was dropped before its commit was answered. */
export function afterDrop(outcome: WriteOutcome | Fault): { readonly kind: "busy" | "unknown" } {
  const applied = outcome instanceof Fault ? outcome.ambiguous : outcome.kind === "applied";
  return { kind: applied ? "unknown" : "busy" };
}
