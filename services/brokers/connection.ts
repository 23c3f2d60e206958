/**
 * Connection: one publisher that all jobs of a node share, checked regularly and replaced when it fails.
 *
 * While the broker is down, a message fails at once: its job waits for its retry in the store, and holds no slot.
 *
 * A publisher that the broker blocks is down, but is kept. RabbitMQ tells a connection of an alarm only once it has
 * published, so each new one would look healthy, and would take one more copy of a message to deliver afterwards.
 * @module
 */
import { deadline, delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { Batcher } from "./batcher.ts";
import type { Broker } from "./broker.ts";
import { Health } from "./health.ts";
import { CHECK_EVERY_MS, CONFIRM_MS_MAX } from "./limits.ts";
import { BrokerError, type Outgoing, type Publisher, type Receipt } from "./port.ts";
import { keepOpen, untilAborted } from "./session.ts";

export class Connection {
  readonly health: Health;
  /** Messages that the broker has confirmed, and attempts that have failed. */
  readonly counts = { confirmed: 0, failed: 0 };
  readonly #clock: Clock;
  readonly #stopping = new AbortController();
  /** Resolves when the first attempt to connect has ended. */
  readonly #tried = Promise.withResolvers<void>();
  #batcher: Batcher | null = null;
  #running: Promise<void> | undefined;

  constructor(readonly broker: Broker, env: { readonly clock: Clock; readonly log: Log }) {
    this.#clock = env.clock;
    this.health = new Health({ kind: "connection", name: broker.name }, env);
  }

  start(): void {
    this.#running ??= keepOpen({
      clock: this.#clock,
      signal: this.#stopping.signal,
      open: () => this.broker.openPublisher(),
      openMsMax: CONFIRM_MS_MAX,
      use: (publisher) => this.#use(publisher),
      failed: (error) => {
        this.health.down(this.broker.describe(error));
        this.#tried.resolve();
      },
    });
  }

  /** Resolves when the broker has confirmed the message; rejects with a {@link BrokerError}. */
  async publish(message: Outgoing): Promise<Receipt> {
    try {
      if (this.#batcher === null) await this.#tried.promise;
      if (this.#batcher === null) throw this.#unavailable(this.health.view.lastError?.message);
      const receipt = await this.#batcher.send(message);
      this.counts.confirmed++;
      return receipt;
    } catch (error) {
      this.counts.failed++;
      if (error instanceof BrokerError) error.message = this.broker.describe(error);
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#stopping.abort(new Error("the node is stopping"));
    this.#tried.resolve();
    await this.#running;
  }

  async #use(publisher: Publisher): Promise<void> {
    const clock = this.#clock;
    const broken = new AbortController();
    const signal = AbortSignal.any([this.#stopping.signal, broken.signal]);
    let blocked: string | null = null;
    const batcher: Batcher = new Batcher(publisher, {
      clock,
      failed: (error) => {
        if (blocked === null) broken.abort(error);
        else batcher.abandon(this.#unavailable(`${blocked}. The message may still arrive`));
      },
    });
    const report = () => {
      if (signal.aborted) return;
      this.#batcher = blocked === null ? batcher : null;
      if (blocked === null) this.health.connected();
      else this.health.down(blocked);
      this.#tried.resolve();
    };
    publisher.watchBlocking?.((why) => {
      blocked = why;
      report();
    });
    try {
      while (true) {
        await untilAborted(deadline(publisher.check(), CONFIRM_MS_MAX, { clock }), signal);
        report();
        await delay(CHECK_EVERY_MS, { clock, signal });
      }
    } catch (error) {
      broken.abort(error);
      this.#batcher = null;
      batcher.abandon(this.#unavailable(this.broker.describe(error)));
      throw error;
    }
  }

  #unavailable(why = "the node is stopping"): BrokerError {
    return new BrokerError(`the connection ${this.broker.name} is down: ${why}`);
  }
}
