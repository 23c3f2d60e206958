/**
 * ClusterFeed: the feed of a node among others: its own events always, those of all nodes while somebody listens.
 *
 * Intuition: two rings. `own` holds what this node did, for others to ask for; `all` is what clients here are given, and
 * gets the others' events as long as a client listens, and a little longer, so that one that comes back finds what it
 * missed. Whenever it may lack some, it says so.
 *
 * Invariants: events.JF1. While somebody attends, every event that was wanted and is not in `all` lies in a gap of it.
 * events.JF2. While nobody attends, nothing is sent, asked or remembered for others, and among others no timer is set.
 * events.JF3.
 * Attention is heard within `REMOTE_SUBSCRIBE_MS_MAX`, whatever the others do.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { Peer } from "../../runtime/cluster/peer.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import {
  PEERS_REFRESH_MS,
  REMOTE_SUBSCRIBE_MS_MAX,
  REMOTE_UNSUBSCRIBE_DELAY_MS,
  REORDER_CHECK_MS,
} from "../limits.ts";
import { BufferedFeed, type JobChange, type WritableJobFeed } from "./buffered_feed.ts";
import type {
  EventSubscription,
  EventSubscriptionOptions,
  RemoteSubscription,
  StreamedEvent,
} from "../jobs/service.ts";
import type { FeedCalls } from "./messages.ts";
import { SubscribersDriver } from "./subscribers_driver.ts";
import { EventReorderBuffer } from "./event_reorder_buffer.ts";
import { Subscriptions } from "./subscriptions.ts";
import { PeerSubscription } from "./peer_subscription_driver.ts";

/** What a joint feed is made of. */
export interface ClusterFeedOptions {
  readonly clock: Clock;
  readonly instance: InstanceId;
  readonly nodes: Nodes;
  /** For tests. */
  readonly heldMax?: number;
}

/** Somebody who waits until the others know what it wants. */
interface PendingSubscription {
  readonly revision: number;
  readonly jobId: string | undefined;
  readonly missing: Set<InstanceId>;
  readonly past: StreamedEvent[];
  readonly done: () => void;
}

const UNSUBSCRIBED = "this node was not subscribed to events for a while";

/** The feed of one node of a cluster. */
export class ClusterFeed implements WritableJobFeed {
  readonly boot: string;
  readonly #options: ClusterFeedOptions;
  readonly #own: BufferedFeed;
  readonly #all: BufferedFeed;
  readonly #subscriptions = new Subscriptions();
  /** Clients that listen to all events. */
  #allSubscribers = 0;
  /** Set while nobody does, and all are wanted still. */
  #lingering: Timer | undefined;
  #reorderBuffer = new EventReorderBuffer();
  #reorderTimer: Timer | undefined;
  readonly #calls: FeedCalls;
  readonly #peerSubscriptions = new Map<InstanceId, PeerSubscription>();
  readonly #waiters = new Set<PendingSubscription>();
  /** Nodes for which somebody waited in vain: what they told meanwhile is missing (events.JF1). */
  readonly #late = new Set<InstanceId>();
  #refreshTimer: Timer | undefined;
  /** True once the first look of this span of attention is over. */
  #hasLooked = false;

  constructor(options: ClusterFeedOptions) {
    const { clock, instance: boot, nodes, ...held } = options;
    this.#options = options;
    this.boot = boot;
    this.#own = new BufferedFeed({ boot, ...held });
    this.#all = new BufferedFeed({ boot, ...held });
    // It serves the other nodes from now on.
    this.#calls = new SubscribersDriver({ clock, feed: this.#own, nodes }).calls;
  }

  publish(change: JobChange): void {
    this.#own.publish(change);
    this.#receive([change]);
  }

  get publishing(): JobChange | undefined {
    return this.#all.publishing;
  }

  subscribe(
    wish: EventSubscriptionOptions,
    push: (event: StreamedEvent) => void,
  ): EventSubscription {
    return this.#all.subscribe(wish, push);
  }

  attend(jobId?: string): RemoteSubscription {
    const revision = jobId === undefined ? this.#subscribeToAll() : this.#subscriptions.add(jobId);
    this.#refreshPeers();
    let attends = true;
    const stop = () => {
      if (!attends) return;
      attends = false;
      if (jobId === undefined) return this.#unsubscribeFromAll();
      this.#subscriptions.remove(jobId);
      this.#syncOrClose();
    };
    return { heard: this.#whenAcknowledged(revision, jobId), stop };
  }

  #subscribeToAll(): number {
    const lingered = this.#lingering !== undefined;
    this.#lingering?.cancel();
    this.#lingering = undefined;
    const first = this.#allSubscribers++ === 0;
    return first && !lingered ? this.#subscriptions.add(undefined) : this.#subscriptions.revision;
  }

  #unsubscribeFromAll(): void {
    if (--this.#allSubscribers === 0) this.#linger();
  }

  /** The only node has all events at no cost, so a client can resume there for as long as they are held. */
  #linger(): void {
    this.#lingering = this.#options.clock.after(REMOTE_UNSUBSCRIBE_DELAY_MS, () => {
      if (this.#options.nodes.isOnlyNode) return this.#linger();
      this.#lingering = undefined;
      this.#subscriptions.remove(undefined);
      this.#releaseOverdue(Infinity);
      this.#reorderBuffer = new EventReorderBuffer();
      this.#all.markGap(UNSUBSCRIBED); // (events.JF1)
      this.#syncOrClose();
    });
  }

  /** Tells the others, or leaves them alone when nobody attends any more (events.JF2). */
  #syncOrClose(): void {
    if (!this.#subscriptions.isEmpty) {
      return this.#peerSubscriptions.forEach((source) => source.sync());
    }
    for (const source of this.#peerSubscriptions.values()) source.close();
    this.#peerSubscriptions.clear();
    this.#late.clear();
    this.#refreshTimer?.cancel();
    this.#refreshTimer = undefined;
    this.#hasLooked = false;
  }

  /** Resolves when every source knows `revision`, with what they hold of the job (events.JF3). */
  #whenAcknowledged(
    revision: number,
    jobId: string | undefined,
  ): Promise<readonly StreamedEvent[]> {
    const missing = new Set(
      [...this.#peerSubscriptions].filter(([, { acknowledgedRevision }]) =>
        acknowledgedRevision < revision
      )
        .map(([boot]) => boot),
    );
    if (missing.size === 0) return Promise.resolve([]);
    return new Promise((resolve) => {
      const timer = this.#options.clock.after(REMOTE_SUBSCRIBE_MS_MAX, () => {
        for (const boot of waiter.missing) this.#late.add(boot);
        waiter.done();
      });
      const waiter: PendingSubscription = {
        revision,
        jobId,
        missing,
        past: [],
        done: () => {
          timer.cancel();
          this.#waiters.delete(waiter);
          resolve(waiter.past);
        },
      };
      this.#waiters.add(waiter);
    });
  }

  /** Looks who is there, and tells them what is wanted. */
  #refreshPeers(): void {
    const others = new Map(this.#options.nodes.others().map((peer) => [peer.boot, peer]));
    for (const [boot, source] of this.#peerSubscriptions) {
      if (others.has(boot)) continue;
      source.close();
      this.#peerSubscriptions.delete(boot);
      this.#acknowledge(boot);
      const late = this.#late.delete(boot);
      if (source.hasStarted || late) {
        this.#all.markGap("a node left the cluster before sending all its events");
      }
    }
    for (const peer of others.values()) {
      if (!this.#peerSubscriptions.has(peer.boot)) {
        this.#peerSubscriptions.set(peer.boot, this.#subscribeTo(peer));
      }
    }
    this.#hasLooked = true;
    for (const source of this.#peerSubscriptions.values()) source.sync();
    this.#refreshTimer ??= this.#options.clock.after(PEERS_REFRESH_MS, () => {
      this.#refreshTimer = undefined;
      this.#refreshPeers();
    });
  }

  #subscribeTo(peer: Peer): PeerSubscription {
    const { clock } = this.#options;
    return new PeerSubscription({
      clock,
      peer,
      calls: this.#calls,
      subscriptions: this.#subscriptions,
      newcomer: this.#hasLooked,
      onEvents: (events) => this.#receive(events),
      missed: (why) => this.#all.markGap(why),
      onAcknowledged: (revision, past) => {
        this.#acknowledge(peer.boot, { revision, past });
        if (this.#late.delete(peer.boot)) {
          this.#all.markGap(`this node subscribed late to the events of node ${peer.name}`);
        }
      },
    });
  }

  /** That node knows a revision, or has gone. */
  #acknowledge(
    boot: InstanceId,
    { revision, past }: { readonly revision: number; readonly past: readonly StreamedEvent[] } = {
      revision: Infinity,
      past: [],
    },
  ): void {
    for (const waiter of [...this.#waiters]) {
      if (revision < waiter.revision || !waiter.missing.delete(boot)) continue;
      waiter.past.push(...past.filter(({ jobId }) => jobId === waiter.jobId));
      if (waiter.missing.size === 0) waiter.done();
    }
  }

  /** Events came, from here or elsewhere. Who listens to single jobs puts them in order by itself. */
  #receive(changes: readonly JobChange[]): void {
    if (!this.#subscriptions.hasAll) return changes.forEach((change) => this.#all.publish(change));
    const nowMs = this.#options.clock.monotonicMs();
    for (const change of changes) {
      // It may be held back, and the job may have changed again by then.
      const held = change.ended === undefined ? change : { ...change, ended: undefined };
      for (const passing of this.#reorderBuffer.push(held, nowMs)) this.#all.publish(passing);
    }
    if (this.#reorderBuffer.size > 0) this.#scheduleRelease();
  }

  #scheduleRelease(): void {
    const { clock } = this.#options;
    this.#reorderTimer ??= clock.after(REORDER_CHECK_MS, () => {
      this.#releaseOverdue(clock.monotonicMs());
      if (this.#reorderBuffer.size > 0) this.#scheduleRelease();
    });
  }

  #releaseOverdue(nowMs: number): void {
    this.#reorderTimer?.cancel();
    this.#reorderTimer = undefined;
    for (const change of this.#reorderBuffer.releaseOverdue(nowMs)) this.#all.publish(change);
  }
}
