/**
 * PeerInterests: what this node wants to hear from one other node. It is subscribed only while that is anything.
 * @module
 */
import { PeerSubscription, type PeerSubscriptionOptions } from "./peer_subscription_driver.ts";
import { Subscriptions } from "./subscriptions.ts";

export class PeerInterests {
  readonly #wanted = new Subscriptions();
  #subscription: PeerSubscription | undefined;

  constructor(
    private readonly options: Omit<PeerSubscriptionOptions, "subscriptions" | "newcomer">,
  ) {}

  /** True while its events are heard. */
  get hasStarted(): boolean {
    return this.#subscription?.hasStarted === true;
  }

  get isEmpty(): boolean {
    return this.#wanted.isEmpty;
  }

  /** The present revision, unless that node knows it. */
  get unacknowledged(): number | undefined {
    const { revision } = this.#wanted;
    return (this.#subscription?.acknowledgedRevision ?? revision) < revision ? revision : undefined;
  }

  /** Begins to want these jobs' events; undefined stands for all jobs. */
  add(jobIds: readonly (string | undefined)[], { newcomer } = { newcomer: false }): void {
    if (jobIds.length === 0) return;
    for (const jobId of jobIds) this.#wanted.add(jobId);
    this.#subscription ??= new PeerSubscription({
      ...this.options,
      subscriptions: this.#wanted,
      newcomer,
    });
    this.#subscription.sync();
  }

  remove(jobId: string | undefined): void {
    this.#wanted.remove(jobId);
    if (this.isEmpty) this.close();
    else this.#subscription?.sync();
  }

  close(): void {
    this.#subscription?.close();
    this.#subscription = undefined;
  }
}
