/**
 * Bundle: messages that an actor handles one after the other, and commits together (`Behaviour.sharesCommits`).
 * They have the same outcome, but each has its own reply.
 * @module
 */
import type { Step } from "./behaviour.ts";
import type { Envelope, MessageOutcome } from "./envelope.ts";
import type { MessagePriority } from "./mailbox.ts";

export class Bundle<Message, Reply> implements Envelope<Message, Reply> {
  readonly lane: MessagePriority;
  /** The first one. */
  readonly message: Message;
  crashes = 0;
  readonly #parts: readonly Envelope<Message, Reply>[];
  #replies: (Reply | undefined)[] = [];

  constructor(first: Envelope<Message, Reply>, others: readonly Envelope<Message, Reply>[]) {
    this.lane = first.lane;
    this.message = first.message;
    this.#parts = [first, ...others];
  }

  /** The one step of all its messages. */
  reduce<State, Effect>(
    state: State,
    receive: (state: State, message: Message) => Step<State, Reply, Effect>,
  ): Step<State, Reply, Effect> {
    const effects: Effect[] = [];
    this.#replies = this.#parts.map(({ message }) => {
      const step = receive(state, message);
      state = step.state;
      effects.push(...step.effects);
      return step.reply;
    });
    return { state, effects };
  }

  readonly settle = (outcome: MessageOutcome<Reply>): void =>
    this.#parts.forEach(({ settle }, at) =>
      settle(outcome.kind === "handled" ? { ...outcome, reply: this.#replies[at] } : outcome)
    );
}
