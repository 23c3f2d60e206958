/**
 * Unanswered: what became of a request that got no reply from its actor.
 * @module
 */
import type { AskOutcome } from "./behaviour.ts";

/** What became of a request that its actor did not answer. */
export type Unanswered =
  | { readonly kind: "missing" }
  /** Full or draining: nothing happened. `isFull`: it is the store that is full, or refuses for its `risk`. */
  | { readonly kind: "busy"; readonly isFull?: true; readonly risk?: string }
  /** Its record can't be read: nothing happened. */
  | { readonly kind: "unreadable-record"; readonly actor: string }
  /** No answer in time: it may still happen. */
  | { readonly kind: "unknown" };

/** The outcome of an `ask` without a reply. A crashed actor is restarted, and may get the message again. */
export function unanswered(outcome: AskOutcome<unknown>): Unanswered {
  const { kind } = outcome;
  if (kind === "crashed" && outcome.unreadable !== undefined) {
    return { kind: "unreadable-record", actor: outcome.unreadable };
  }
  return { kind: kind === "missing" || kind === "busy" ? kind : "unknown" };
}
