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
 * events.JF4. Only the owner is asked for the events that a job will have. If it is unknown, or changes, all nodes are.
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
  OnJobMoved,
  RemoteSubscription,
  StreamedEvent,
} from "../jobs/service.ts";
import type { FeedCalls } from "./messages.ts";
import { SubscribersDriver } from "./subscribers_driver.ts";
import { EventReorderBuffer } from "./event_reorder_buffer.ts";
import { PeerInterests } from "./peer_interests_driver.ts";

/** What a joint feed is made of. */
export interface ClusterFeedOptions {
  readonly clock: Clock;
  readonly instance: InstanceId;
  readonly nodes: Nodes;
  /** The node that owns a job, as last seen; undefined: it is not known. */
  readonly ownerOf: (jobId: string) => InstanceId | undefined;
  /** For tests. */
  readonly heldMax?: number;
}

/** A wish for the events of one job, or of all. */
interface Interest {
  readonly jobId: string | undefined;
  /** The only node that is asked, which may be this one; undefined: all are (events.JF4). */
  owner?: InstanceId | undefined;
  readonly onMoved?: OnJobMoved | undefined;
}

const ALL_JOBS: Interest = { jobId: undefined };

/** Somebody who waits until the others know what it wants. */
interface PendingSubscription {
  readonly jobId: string | undefined;
  /** The revision that each node has yet to acknowledge. */
  readonly missing: Map<InstanceId, number>;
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
  readonly #interests = new Set<Interest>();
  /** Clients that listen to all events. */
  #allSubscribers = 0;
  /** Set while nobody does, and all are wanted still. */
  #lingering: Timer | undefined;
  #reorderBuffer = new EventReorderBuffer();
  #reorderTimer: Timer | undefined;
  readonly #calls: FeedCalls;
  readonly #peers = new Map<InstanceId, PeerInterests>();
  readonly #waiters = new Set<PendingSubscription>();
  /** Nodes for which somebody waited in vain: what they told meanwhile is missing (events.JF1). */
  readonly #late = new Set<InstanceId>();
  #refreshTimer: Timer | undefined;

  constructor(options: ClusterFeedOptions) {
    const { clock, instance: boot, nodes, ownerOf: _, ...held } = options;
    this.#options = options;
    this.boot = boot;
    this.#own = new BufferedFeed({ boot, ...held });
    this.#all = new BufferedFeed({ boot, ...held });
    // It serves the other nodes from now on.
    this.#calls = new SubscribersDriver({ clock, feed: this.#own, nodes }).calls;
  }

  publish(change: JobChange): void {
    this.#own.publish(change);
    this.#receive(change);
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

  attend(jobId?: string, onMoved?: OnJobMoved): RemoteSubscription {
    this.#refreshPeers();
    const interest = jobId === undefined
      ? ALL_JOBS
      : { jobId, onMoved, owner: onMoved && this.#ownerOf(jobId) };
    if (interest === ALL_JOBS) this.#subscribeToAll();
    else this.#add(interest);
    let attends = true;
    const stop = () => {
      if (!attends) return;
      attends = false;
      if (interest === ALL_JOBS) this.#unsubscribeFromAll();
      else this.#remove(interest);
    };
    return { heard: this.#whenAcknowledged(interest), stop };
  }

  #subscribeToAll(): void {
    this.#lingering?.cancel();
    this.#lingering = undefined;
    this.#allSubscribers++;
    if (!this.#interests.has(ALL_JOBS)) this.#add(ALL_JOBS);
  }

  #unsubscribeFromAll(): void {
    if (--this.#allSubscribers === 0) this.#linger();
  }

  /** The only node has all events at no cost, so a client can resume there for as long as they are held. */
  #linger(): void {
    this.#lingering = this.#options.clock.after(REMOTE_UNSUBSCRIBE_DELAY_MS, () => {
      if (this.#options.nodes.isOnlyNode) return this.#linger();
      this.#lingering = undefined;
      this.#remove(ALL_JOBS);
      this.#releaseOverdue(Infinity);
      this.#reorderBuffer = new EventReorderBuffer();
      this.#all.markGap(UNSUBSCRIBED); // (events.JF1)
    });
  }

  #ownerOf(jobId: string): InstanceId | undefined {
    const owner = this.#options.ownerOf(jobId);
    return owner !== undefined && (owner === this.boot || this.#peers.has(owner))
      ? owner
      : undefined;
  }

  #peersOf({ owner }: Interest): [InstanceId, PeerInterests][] {
    if (owner === undefined) return [...this.#peers];
    const peer = this.#peers.get(owner);
    return peer === undefined ? [] : [[owner, peer]];
  }

  #add(interest: Interest): void {
    this.#interests.add(interest);
    for (const [, peer] of this.#peersOf(interest)) peer.add([interest.jobId]);
  }

  /** (events.JF2) */
  #remove(interest: Interest): void {
    this.#interests.delete(interest);
    for (const [boot, peer] of this.#peersOf(interest)) {
      peer.remove(interest.jobId);
      if (!peer.isEmpty) continue;
      this.#acknowledge(boot);
      this.#late.delete(boot);
    }
    if (this.#interests.size > 0) return;
    this.#peers.clear();
    this.#refreshTimer?.cancel();
    this.#refreshTimer = undefined;
  }

  /** Asks all nodes about the jobs that have left their owners (events.JF4). */
  #followMoves(): void {
    for (const interest of this.#interests) {
      const { jobId, owner, onMoved } = interest;
      if (owner === undefined || owner === this.#ownerOf(jobId!)) continue;
      interest.owner = undefined;
      for (const [boot, peer] of this.#peers) if (boot !== owner) peer.add([jobId]);
      void this.#whenAcknowledged(interest).then((past) =>
        this.#interests.has(interest) && onMoved?.(past)
      );
    }
  }

  /** Resolves when the nodes that were asked know of it, with what they hold of the job (events.JF3). */
  #whenAcknowledged(interest: Interest): Promise<readonly StreamedEvent[]> {
    const { jobId } = interest;
    const missing = new Map<InstanceId, number>();
    for (const [boot, { unacknowledged }] of this.#peersOf(interest)) {
      if (unacknowledged !== undefined) missing.set(boot, unacknowledged);
    }
    if (missing.size === 0) return Promise.resolve([]);
    return new Promise((resolve) => {
      const timer = this.#options.clock.after(REMOTE_SUBSCRIBE_MS_MAX, () => {
        for (const boot of waiter.missing.keys()) this.#late.add(boot);
        waiter.done();
      });
      const waiter: PendingSubscription = {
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
    for (const [boot, source] of this.#peers) {
      if (others.has(boot)) continue;
      const { hasStarted } = source;
      source.close();
      this.#peers.delete(boot);
      this.#acknowledge(boot);
      const late = this.#late.delete(boot);
      if (hasStarted || late) {
        this.#all.markGap("a node left the cluster before sending all its events");
      }
    }
    for (const peer of others.values()) {
      if (this.#peers.has(peer.boot)) continue;
      const source = this.#interestsIn(peer);
      this.#peers.set(peer.boot, source);
      const wanted = [...this.#interests].filter(({ owner = peer.boot }) => owner === peer.boot);
      source.add(wanted.map(({ jobId }) => jobId), { newcomer: true });
    }
    this.#refreshTimer ??= this.#options.clock.after(PEERS_REFRESH_MS, () => {
      this.#refreshTimer = undefined;
      this.#refreshPeers();
      this.#followMoves();
    });
  }

  #interestsIn(peer: Peer): PeerInterests {
    const { clock } = this.#options;
    return new PeerInterests({
      clock,
      peer,
      calls: this.#calls,
      onEvents: (events) => events.forEach((event) => this.#receive(event)),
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
      if (revision < (waiter.missing.get(boot) ?? 0) || !waiter.missing.delete(boot)) continue;
      waiter.past.push(...past.filter(({ jobId }) => jobId === waiter.jobId));
      if (waiter.missing.size === 0) waiter.done();
    }
  }

  /** Events came, from here or elsewhere. Who listens to single jobs puts them in order by itself. */
  #receive(change: JobChange): void {
    if (!this.#interests.has(ALL_JOBS)) return this.#all.publish(change);
    // It may be held back, and the job may have changed again by then.
    const held = change.ended === undefined ? change : { ...change, ended: undefined };
    const nowMs = this.#options.clock.monotonicMs();
    for (const passing of this.#reorderBuffer.push(held, nowMs)) this.#all.publish(passing);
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
