/**
 * CustomEvents: the events that a program publishes itself. Each is a job that does nothing, in a queue beside its own.
 * @module
 */
import { idOf } from "../foreign.ts";
import type { Link } from "./link.ts";
import type { QueueBaseOptions } from "./options.ts";
import { QueueBase } from "./queue_base.ts";

/** Listeners read an event's fields from its job. */
const RETENTION = { completed: "10m", failed: "10m" } as const;

/** Redis has only texts. */
export type CustomEvent = { readonly eventName: string } & Readonly<Record<string, string>>;

export function eventQueueOf({ queue }: Link): string {
  return idOf(`${queue}.bullmq-events`);
}

export class QueueEventsProducer extends QueueBase {
  constructor(name: string, opts: QueueBaseOptions = {}) {
    super(name, opts);
  }

  async publishEvent<Event extends { eventName: string }>(
    event: Event,
    _maxEvents?: number,
  ): Promise<void> {
    const fields = Object.entries(event).map(([name, value]) => [name, String(value ?? "")]);
    const options = { queue: eventQueueOf(this.link), retention: RETENTION };
    await this.link.order.run(
      { after: ["event"], as: ["event"] },
      () => this.link.patientClient.submit("noop", Object.fromEntries(fields), options),
    );
  }

  override close(): Promise<void> {
    return this.closing ??= this.link.patience.close(this.link.order.settled());
  }
}
