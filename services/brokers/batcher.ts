/**
 * Batcher: gathers the messages of many jobs into the batches of a publisher.
 *
 * Intuition: a message is sent at once if its destination has room for another batch. Otherwise it waits for one to
 * end, together with those that come meanwhile. So batches grow with the load, and no timer delays a single message.
 *
 * Invariant: broker.B3. No message fails for good because of another in its batch: a refused batch is sent again, one
 * message at a time. That can double a message, so those of at-most-once jobs share no batch.
 * @module
 */
import { deadline } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { CONFIRM_MS_MAX } from "./limits.ts";
import { BatchRefused, BrokerError, type Outgoing, type Publisher, type Receipt } from "./port.ts";

/** What a broker needs for a message beside its texts, generously. */
const FRAMING_BYTES = 128;

interface Waiting {
  readonly message: Outgoing;
  readonly bytes: number;
  readonly resolve: (receipt: Receipt) => void;
  readonly reject: (error: unknown) => void;
}

interface Destination {
  readonly waiting: Waiting[];
  batches: number;
}

export class Batcher {
  readonly #destinations = new Map<string, Destination>();
  readonly #unsettled = new Set<Waiting>();

  constructor(
    private readonly publisher: Publisher,
    private readonly options: {
      readonly clock: Pick<Clock, "after">;
      /** Called when a whole batch got no answer: the publisher may be broken. */
      readonly failed: (error: unknown) => void;
    },
  ) {}

  /** Resolves when the broker has confirmed the message. */
  send(message: Outgoing): Promise<Receipt> {
    const { promise, resolve, reject } = Promise.withResolvers<Receipt>();
    const name = message.destination;
    const destination = this.#destinations.getOrInsertComputed(
      name,
      () => ({ waiting: [], batches: 0 }),
    );
    const one = { message, bytes: bytesOf(message), resolve, reject };
    this.#unsettled.add(one);
    // The jobs that start in the same turn of the event loop share a batch.
    if (destination.waiting.push(one) === 1) queueMicrotask(() => this.#pump(name));
    return promise;
  }

  /** Fails all messages that have no outcome yet. */
  abandon(error: unknown): void {
    for (const { waiting } of this.#destinations.values()) waiting.length = 0;
    for (const { reject } of this.#unsettled) reject(error);
    this.#unsettled.clear();
  }

  #pump(name: string): void {
    const destination = this.#destinations.get(name);
    if (destination === undefined) return;
    const { waiting } = destination;
    while (waiting.length > 0 && destination.batches < this.publisher.limits.concurrency) {
      destination.batches++;
      void this.#publish(this.#take(waiting)).then(() => {
        destination.batches--;
        this.#pump(name);
      });
    }
    if (destination.batches === 0) this.#destinations.delete(name);
  }

  #take(waiting: Waiting[]): Waiting[] {
    const { limits } = this.publisher;
    let bytes = 0;
    const count = waiting[0]?.message.isAtMostOnce ? 1 : limits.messages; // (broker.B3)
    const end = waiting.findIndex((one, at) =>
      ((bytes += one.bytes) > limits.bytes || one.message.isAtMostOnce) && at > 0 || at === count
    );
    return waiting.splice(0, end === -1 ? waiting.length : end);
  }

  /** Never rejects. */
  async #publish(batch: readonly Waiting[]): Promise<void> {
    const messages = batch.map(({ message }) => message);
    const outcomes = await deadline(
      Promise.try(() => this.publisher.publish(messages)),
      CONFIRM_MS_MAX,
      this.options,
    ).catch((error) => {
      this.options.failed(error);
      return batch.map(() => new BrokerError(error instanceof Error ? error.message : `${error}`));
    });
    const suspects: Waiting[] = [];
    for (const [at, one] of batch.entries()) {
      const outcome = outcomes[at] ?? new BrokerError("the broker did not confirm the message");
      if (outcome instanceof BatchRefused && batch.length > 1) {
        suspects.push(one);
        continue;
      }
      this.#unsettled.delete(one);
      if (outcome instanceof BatchRefused) one.reject(outcome.error);
      else if (outcome instanceof BrokerError) one.reject(outcome);
      else one.resolve(outcome);
    }
    for (const one of suspects) if (this.#unsettled.has(one)) await this.#publish([one]); // (broker.B3)
  }
}

/** At least the bytes that the message takes in a batch. */
function bytesOf({ body, key, headers, ownHeaders }: Outgoing): number {
  let chars = key?.length ?? 0;
  for (const name in headers) chars += name.length + (headers[name]?.length ?? 0);
  for (const name in ownHeaders) chars += name.length + (ownHeaders[name]?.length ?? 0);
  return FRAMING_BYTES + (body?.length ?? 0) + 3 * chars;
}
