/**
 * Envelope: a message on its way to one actor, and the callback for its outcome.
 * @module
 */
import type { ActorId } from "../ids.ts";
import type { Snapshot } from "../snapshot.ts";
import type { MessagePriority } from "./mailbox.ts";

/** How the handling of one message ended. Each envelope has exactly one outcome. */
export type MessageOutcome<Reply> =
  /** Handled, and committed where it changed anything. */
  | { readonly kind: "handled"; readonly reply: Reply | undefined; readonly snapshot: Snapshot }
  | { readonly kind: "missing" }
  /** Nothing happened. `isFull`: it needs room, and the store has none, or refuses it for its `risk`. */
  | { readonly kind: "busy"; readonly isFull?: true; readonly risk?: string }
  /** The shard was lost during the commit: the message may have been handled, but its effects were not performed. */
  | { readonly kind: "unknown" }
  /** `unreadable`: the actor, if its record can't be read; then nothing happened. */
  | { readonly kind: "crashed"; readonly unreadable?: ActorId };

/** A message with its priority and the callback for its outcome. */
export interface Envelope<Message, Reply> {
  readonly lane: MessagePriority;
  readonly message: Message;
  /** As in `AskOptions`. */
  readonly needsRoom?: boolean | undefined;
  /** Called once, with the outcome. */
  readonly settle: (settled: MessageOutcome<Reply>) => void;
  /** How often an actor crashed on this message. */
  crashes: number;
}
