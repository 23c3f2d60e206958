/**
 * Instance calls: messages to one instance, not to whichever runs at its address now.
 *
 * Intuition: a node that was killed and started again has the same address. A message for the earlier instance must not
 * be answered by the later one, which would truthfully say that an attempt never began there.
 *
 * Invariants: cluster.PC1. A message to an instance is handled by that instance alone.
 * cluster.PC2. `askUntilHandled` ends when the message was handled, or when the instance has ended.
 * @module
 */
import { reportIfBug } from "../caught_bug.ts";
import type { Clock } from "../clock.ts";
import { Fault } from "../fault.ts";
import type { InstanceId } from "../ids.ts";
import { ASK_DEADLINE_MS } from "../limits.ts";
import type { Handler, Transport } from "../transport/port.ts";

/** How long `askUntilHandled` waits for an answer before it sends again, ms. */
const RETRY_ASK_MS = 1_000;
const RETRY_PAUSE_MS = 250;

/** What the calls need to know. */
export interface InstanceCallsOptions {
  readonly clock: Clock;
  readonly transport: Transport;
  readonly self: InstanceId;
  /** The address of an instance; undefined when it is not known. */
  readonly addressOf: (boot: InstanceId) => string | undefined;
  /** False once an instance is seen to have ended. */
  readonly isAlive: (boot: InstanceId) => boolean;
}

/** A node's calls to other instances, and its answers to theirs. */
export class InstanceCalls {
  readonly #options: InstanceCallsOptions;

  constructor(options: InstanceCallsOptions) {
    this.#options = options;
  }

  /** Handles what is sent to this instance on `channel` (cluster.PC1); see {@link Transport.serve}. */
  serve(channel: string, handler: Handler): void {
    const { transport, self } = this.#options;
    transport.serve(channel, (message, from) => {
      const { to, body } = message as Message;
      if (to === self) return handler(body, from);
      throw unreachable(to, channel);
    });
  }

  /** Sends without an answer; it may be lost. */
  tell(to: InstanceId, channel: string, body: unknown): void {
    const { transport, addressOf } = this.#options;
    const address = addressOf(to);
    if (address !== undefined) transport.tell(address, channel, { to, body } satisfies Message);
  }

  /** Sends and waits for the answer. Rejects as {@link Transport.ask} does; `unavailable`: it was not handled. */
  async ask(
    to: InstanceId,
    channel: string,
    body: unknown,
    { deadlineMs = ASK_DEADLINE_MS, traceparent }: {
      readonly deadlineMs?: number;
      /** W3C trace context: the handler runs within the span that it names. */
      readonly traceparent?: string;
    } = {},
  ): Promise<unknown> {
    const { transport, addressOf } = this.#options;
    const address = addressOf(to);
    if (address === undefined) throw unreachable(to, channel);
    const options = { deadlineMs, ...(traceparent !== undefined && { traceparent }) };
    return await transport.ask(address, channel, { to, body } satisfies Message, options);
  }

  /** Sends again until the message was handled (cluster.PC2); it may therefore be handled more than once. */
  async askUntilHandled(to: InstanceId, channel: string, body: unknown): Promise<void> {
    const { clock, isAlive: lives } = this.#options;
    try {
      await this.ask(to, channel, body, { deadlineMs: RETRY_ASK_MS });
    } catch (error) {
      reportIfBug(error);
      if (!lives(to)) return;
      clock.after(RETRY_PAUSE_MS, () => void this.askUntilHandled(to, channel, body));
    }
  }
}

/** The format on the wire. */
interface Message {
  readonly to: InstanceId;
  readonly body: unknown;
}

function unreachable(to: InstanceId, channel: string): Fault {
  const message =
    `the process ${to} does not answer on ${channel}: it has stopped, or is unknown to this ` +
    "node";
  return new Fault("cluster.call", "unavailable", { message });
}
