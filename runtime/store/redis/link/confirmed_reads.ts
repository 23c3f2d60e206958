/**
 * ConfirmedReads: waits until the replicas have what was read. Redis shows a write before they have confirmed it.
 * @module
 */
import { Fault } from "../../../fault.ts";
import type { RedisCalls } from "./calls.ts";

export class ConfirmedReads {
  /** Shared by all who ask until it is sent, which is when the one before has ended. */
  #next: Promise<void> | undefined;
  #previous: Promise<void> = Promise.resolve();

  /** `confirm` resolves when the replicas have all earlier writes. */
  constructor(
    private readonly calls: Pick<RedisCalls, "allConnections">,
    private readonly confirm: () => Promise<void>,
  ) {}

  /** See `Store.beginReads`. */
  readonly begin = (): () => Promise<void> => {
    const connections = this.calls.allConnections;
    return async () => {
      await (this.#next ??= this.#enqueue());
      if (this.calls.allConnections === connections) return;
      const message = "Redis may have failed over during the request; repeat it";
      throw new Fault("store.confirm", "timeout", { message });
    };
  };

  #enqueue(): Promise<void> {
    const confirmed = this.#previous.then(() => {
      this.#next = undefined;
      return this.confirm();
    });
    this.#previous = confirmed.catch(() => {});
    return confirmed;
  }
}
