/**
 * SubscribersDriver: answers the nodes that listen to this one: at once while there is something to tell, else as soon
 * as there is.
 *
 * Intuition: an ask for what comes next is held here, one per node. The first event that it wants does not answer it
 * yet: others follow within moments, and go in the same answer.
 *
 * Invariants: events.D1. Every ask is answered within `POLL_HOLD_MS` and `POLL_BATCH_MS`. events.D2. Nothing is done,
 * and no timer is set, while nobody listens. Others in subscribers.ts.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { POLL_BATCH_MS, POLL_HOLD_MS, SUBSCRIBER_LEASE_MS } from "../limits.ts";
import type { BufferedFeed } from "./buffered_feed.ts";
import type { EventSubscription, StreamedEvent } from "../jobs/service.ts";
import { Subscribers } from "./subscribers.ts";
import {
  type FeedCalls,
  POLL_CHANNEL,
  type PollReply,
  type PollRequest,
  SUBSCRIBE_CHANNEL,
  type SubscriptionChange,
  type SubscriptionReply,
} from "./messages.ts";

/** An ask that is held. */
interface PendingPoll {
  readonly answer: () => void;
  timer: Timer;
  gathering: boolean;
}

/** What one node tells the others. */
export class SubscribersDriver {
  readonly #clock: Clock;
  readonly #feed: BufferedFeed;
  readonly #subscribers: Subscribers;
  /** For the same calls to other nodes. */
  readonly calls: FeedCalls;
  readonly #pending = new Map<InstanceId, PendingPoll>();
  #subscription: EventSubscription | undefined;

  /** `feed`: this node's own events. Answers from now on. */
  constructor(
    { clock, feed, nodes }: {
      readonly clock: Clock;
      readonly feed: BufferedFeed;
      readonly nodes: Nodes;
    },
  ) {
    this.#clock = clock;
    this.#feed = feed;
    this.#subscribers = new Subscribers(feed, { bornMs: clock.monotonicMs() });
    this.calls = {
      subscribe: nodes.channel(SUBSCRIBE_CHANNEL, (change, from) => this.#update(change, from)),
      poll: nodes.channel(POLL_CHANNEL, (request, from) => this.#poll(request, from)),
    };
  }

  #update(change: SubscriptionChange, from: InstanceId): SubscriptionReply {
    const answer = this.#subscribers.update(from, { change, nowMs: this.#clock.monotonicMs() });
    if (answer.kind === "noted" && this.#subscription === undefined) {
      this.#subscription = this.#feed.subscribe({}, (event) => this.#published(event));
      this.#clock.after(SUBSCRIBER_LEASE_MS, () => this.#expire());
    }
    return answer;
  }

  #poll(request: PollRequest, from: InstanceId): PollReply | Promise<PollReply> {
    const look = (after: number): PollReply =>
      this.#subscribers.poll(from, { request: { after }, nowMs: this.#clock.monotonicMs() });
    const first = look(request.after);
    if (first.kind !== "events" || first.gap || first.events.length > 0) return first;
    // Who asks again has given up on what it asked before.
    this.#pending.get(from)?.answer();
    return new Promise((resolve) => {
      const answer = () => {
        held.timer.cancel();
        if (this.#pending.get(from) === held) this.#pending.delete(from);
        resolve(look(first.to));
      };
      const timer = this.#clock.after(POLL_HOLD_MS, answer);
      const held: PendingPoll = { answer, timer, gathering: false };
      this.#pending.set(from, held);
    });
  }

  #published(event: StreamedEvent): void {
    for (const [boot, held] of this.#pending) {
      if (held.gathering || !this.#subscribers.wants(boot, event)) continue;
      held.gathering = true;
      held.timer.cancel();
      held.timer = this.#clock.after(POLL_BATCH_MS, held.answer);
    }
  }

  /** Stops to look at events when nobody listens any more (events.D2). */
  #expire(): void {
    this.#subscribers.expire(this.#clock.monotonicMs());
    if (this.#subscribers.size > 0) {
      this.#clock.after(SUBSCRIBER_LEASE_MS, () => this.#expire());
      return;
    }
    this.#subscription?.stop();
    this.#subscription = undefined;
  }
}
