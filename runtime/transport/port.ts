/**
 * Transport: the port for messages between nodes.
 *
 * Intuition: a node has one address, with named channels. A tell may be lost; an ask is answered, or fails before its
 * deadline with a code that says whether it may have been handled. Nothing here waits for a peer, and nothing grows
 * without a bound.
 *
 * Invariants, for every driver:
 *   transport.T1. `tell` and `ask` neither block nor throw; a full queue is reported at once.
 *   transport.T2. An ask settles exactly once: by the reply, a Fault of the peer, or at its deadline.
 *   transport.T3. `unavailable` and `overloaded` of the transport's own: the peer never saw the ask.
 *   transport.T4. What one node sends to another on one link arrives in the order in which it was sent.
 *   transport.T5. A message that cannot be read, is too large or comes from a stranger is counted, reported once and
 *     dropped; others are not affected.
 *   transport.T6. Bodies arrive as equal copies: plain data, `Uint8Array`s and `Date`s; what a receiver does
 *       with one is never seen by its sender.
 *
 * Delivery is at most once: a caller that needs more repeats the ask, with an id of its own.
 * Not here: who is alive (membership), who owns what (ring and store).
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";

/** The sender that a message names, bound to its CURVE key where keys are used. */
export interface Sender {
  readonly node: NodeName;
  readonly boot: InstanceId;
  /** `host:port`, as peers reach it. */
  readonly address: string;
}

/** Handles the messages of a channel. */
export type Handler = (body: unknown, from: Sender) => unknown | Promise<unknown>;

export interface AskOptions {
  readonly deadlineMs: number;
  readonly traceparent?: string;
  /**
   * It tests the link. Probes have a connection of their own, so they neither wait behind other messages nor hold them
   * up. One that fails closes that connection.
   */
  readonly isProbe?: true;
}

/** A node's transport. */
export interface Transport {
  /** The bound `host:port`, as peers reach it. */
  readonly address: string;

  /**
   * Sets the handler of a channel, whose name is 1 to 64 of `A-Z a-z 0-9 . _ / -`. The handler's result is the reply to
   * an ask; a thrown Fault is sent back as a Fault. Another error is a bug: it is logged, and the caller gets
   * `timeout`, because the outcome is unknown. A channel has one handler: the last one.
   */
  serve(channel: string, handler: Handler): void;

  /**
   * Sends without an answer; false when the peer's queue is full, the address or channel is
   * malformed, or the body is too large or can't be packed. Never blocks, never throws (transport.T1).
   */
  tell(
    to: string,
    channel: string,
    body: unknown,
    options?: { readonly traceparent?: string },
  ): boolean;

  /**
   * Sends and waits, at most `deadlineMs` (cut at 10 minutes) and a few milliseconds. Rejects with a Fault: the peer's
   * own, or `timeout` (outcome unknown), `unavailable` (not delivered, or the channel has no handler), `overloaded`
   * (queue full), `mismatch` (this body can never be sent).
   */
  ask(
    to: string,
    channel: string,
    body: unknown,
    options: AskOptions,
  ): Promise<unknown>;

  /** Drops a peer: closes its connection, drops its queue and fails its pending asks. */
  forget(address: string): void;

  /** Closes everything: pending asks fail, later ones are refused, the address is free again. */
  close(): Promise<void>;
}
