/**
 * PeerSubscription: another node's events, as they come to this one.
 *
 * Intuition: two loops. One tells that node what is wanted here, whenever that changes; the other asks it for what
 * comes next, and remembers how far it got: an answer that is lost is asked for again. When that node has forgotten
 * this one it is told everything again, and goes on where it was.
 *
 * Invariants: events.O1. What that node publishes and is wanted here is heard once and in its order, or `missed` is
 * called.
 * events.O2. Nothing is asked before the node noted what is wanted, nor after `close`.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel } from "../../runtime/cluster/nodes_driver.ts";
import type { Peer } from "../../runtime/cluster/peer.ts";
import { POLL_RETRY_MS } from "../limits.ts";
import type { StreamedEvent } from "../jobs/service.ts";
import type { Subscriptions } from "./subscriptions.ts";
import type { FeedCalls } from "./messages.ts";

/** What a source is made of. */
export interface PeerSubscriptionOptions {
  readonly clock: Clock;
  readonly peer: Peer;
  readonly calls: FeedCalls;
  readonly subscriptions: Subscriptions;
  /** It was found while this node listened already. */
  readonly newcomer: boolean;
  /** Events came. */
  readonly onEvents: (events: readonly StreamedEvent[]) => void;
  /** Events are missing; `why` is for people. */
  readonly missed: (why: string) => void;
  /** It knows what was wanted here at `revision`; `past` is what it holds of the jobs that were new to it. */
  readonly onAcknowledged: (revision: number, past: readonly StreamedEvent[]) => void;
}

/** The events of one other node. */
export class PeerSubscription {
  readonly #options: PeerSubscriptionOptions;
  /** The revision of interest that it remembers. */
  #acknowledged: number | null = null;
  /** Its last sequence that was heard of. */
  #position: number | null = null;
  #isSyncing = false;
  #closed = false;

  constructor(options: PeerSubscriptionOptions) {
    this.#options = options;
  }

  /** The revision of interest that it is known to know; -1: none. */
  get acknowledgedRevision(): number {
    return this.#acknowledged ?? -1;
  }

  /** True once events were heard of. */
  get hasStarted(): boolean {
    return this.#position !== null;
  }

  /** What is wanted here may have changed: tells it. */
  sync(): void {
    if (!this.#isSyncing) void this.#sync();
  }

  /** Ends both loops; what is under way is not listened to any more (events.O2). */
  close(): void {
    this.#closed = true;
  }

  async #sync(): Promise<void> {
    const { subscriptions, newcomer, onAcknowledged, missed: onGap, peer } = this.#options;
    this.#isSyncing = true;
    while (!this.#closed && this.#acknowledged !== subscriptions.revision) {
      const change = {
        ...subscriptions.changeSince(this.#acknowledged),
        newcomer: newcomer && !this.hasStarted,
      };
      const answer = await this.#ask(this.#options.calls.subscribe, change);
      if (this.#closed || answer === undefined) continue;
      if (answer.kind === "unknown") {
        this.#acknowledged = null;
        continue;
      }
      this.#acknowledged = change.revision;
      if (this.#position === null) {
        this.#position = answer.at;
        if (answer.gap) onGap(`node ${peer.name} was discovered late`);
        void this.#poll();
      }
      onAcknowledged(change.revision, answer.past);
    }
    this.#isSyncing = false;
  }

  async #poll(): Promise<void> {
    const { onEvents, missed: onGap, peer } = this.#options;
    while (!this.#closed) {
      const after = this.#position ?? 0;
      const answer = await this.#ask(this.#options.calls.poll, { after });
      if (this.#closed || answer === undefined) continue;
      if (answer.kind === "unknown") {
        this.#acknowledged = null;
        await this.#untilAcknowledged();
        continue;
      }
      if (answer.gap) onGap(`events from node ${peer.name} arrived too fast`);
      this.#position = answer.to;
      onEvents(answer.events);
    }
  }

  async #untilAcknowledged(): Promise<void> {
    this.sync();
    while (!this.#closed && this.#acknowledged === null) {
      await delay(POLL_RETRY_MS, { clock: this.#options.clock });
    }
  }

  /** The answer, or undefined after a pause. */
  async #ask<Body, Answer>(
    channel: Channel<Body, Answer>,
    body: Body,
  ): Promise<Answer | undefined> {
    try {
      return await channel.ask(this.#options.peer.boot, body);
    } catch (error) {
      reportIfBug(error);
      // Whether it lives is membership's to say.
      await delay(POLL_RETRY_MS, { clock: this.#options.clock });
      return undefined;
    }
  }
}
