/**
 * MembershipDriver: runs {@link Swim} on the node's clock and transport, and keeps trying to find the other nodes.
 *
 * Intuition: everything that happens becomes an event of the state machine, and its effects become messages and calls.
 *
 * Invariants:
 *   membership.MD1. A node that lost sight of all others looks for them at once (and then as seed_discovery_driver.ts
 *       says).
 *   membership.MD2. What cannot be decoded is counted and dropped; nothing that comes from outside throws.
 *   membership.MD3. One timer, set for the machine's next tick: a tick that comes late tells the machine that the node
 *     was suspended.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import type { InstanceId } from "../ids.ts";
import { type Resolve, SeedDiscovery } from "./seed_discovery_driver.ts";
import {
  type Address,
  decodeMessage,
  type Load,
  type Metadata,
  type SwimMessage,
} from "./messages.ts";
import type { SwimIdentity } from "./local_member.ts";
import { isLive } from "./record.ts";
import { SEQ_ASKED, Swim } from "./swim.ts";
import type { MemberView, SwimCounts, SwimEffect, SwimEvent } from "./swim_events.ts";

/** Sequence numbers from this one on carry their ping's time, which every version sends back. No probe gets so far. */
const SEQ_TIMED = 2 ** 48;

/** How membership messages travel: they may be lost, late, duplicated, or come from strangers. */
export interface GossipWire {
  /** Sends without waiting; a message that cannot be sent is lost. Must not throw. */
  send(to: Address, message: unknown): void;
  /** Sets the handler of incoming messages; `from` is where the sender can be answered. */
  receive(handler: (message: unknown, from: Address) => void): void;
}

/** What membership needs of its node. */
export interface MembershipOptions {
  readonly clock: Clock;
  readonly wire: GossipWire;
  readonly identity: SwimIdentity;
  /** Uniform in [0, 1). */
  readonly chance: () => number;
  /** `host:port` each; a host may be a name that stands for many addresses. */
  readonly seeds: readonly string[];
  /** The addresses of a host name now; rejects when there are none. */
  readonly resolve: Resolve;
  /** The set of members, or a member's metadata, changed (not its load). */
  readonly changed: (change: MemberChange) => void;
  /** True: what that node says of third nodes is ignored, because the fault is probably its own. */
  readonly isDistrusted: (boot: InstanceId) => boolean;
  /** That node has answered a message of this one; `askedMs`: a {@link Membership.ping} of that monotonic time. */
  readonly answered: (boot: InstanceId, askedMs?: number) => void;
  /** Another node was started under this node's name, later than this one. */
  readonly superseded: (by: MemberView) => void;
}

/** A change of a member. */
export interface MemberChange {
  readonly member: MemberView;
  /** Null: it was unknown; equal to `to`: its metadata changed. */
  readonly from: MemberView["state"] | null;
  /** Null: it is forgotten. */
  readonly to: MemberView["state"] | null;
}

/** See the module's header. */
export class Membership {
  readonly #options: MembershipOptions;
  readonly #swim: Swim;
  #timer: Timer | undefined;
  readonly #discovery: SeedDiscovery;
  #undecodable = 0;
  #closed = false;
  readonly #onGone: (() => void)[] = [];

  constructor(options: MembershipOptions) {
    this.#options = options;
    this.#swim = new Swim(options.identity, options.chance, options.clock.monotonicMs());
    this.#discovery = new SeedDiscovery({
      clock: options.clock,
      chance: options.chance,
      seeds: options.seeds,
      resolve: options.resolve,
      hasJoined: () => this.#swim.others > 0,
      isKnown: (address) => this.#isKnown(address),
      join: (addresses) => this.#feed({ kind: "join", addresses }),
    });
    options.wire.receive((message, from) => this.#received(message, from));
  }

  /** Starts looking for other nodes. */
  start(): void {
    this.#setTimer();
    this.#discovery.attempt();
  }

  /** Asks those of these nodes that are not live members. */
  meet(addresses: readonly Address[]): void {
    this.#discovery.join(addresses);
  }

  /** Asks a node for an answer, directly and whether it is a member or not. */
  ping(target: InstanceId, address: Address): void {
    const { clock, wire, identity: { boot: from } } = this.#options;
    const ping: SwimMessage = {
      kind: "ping",
      seq: SEQ_TIMED + Math.round(clock.monotonicMs()),
      target,
      from,
      updates: [],
      loads: [],
    };
    if (!this.#closed) wire.send(address, ping);
  }

  /** This node, as others should see it. */
  get self(): MemberView {
    return this.#swim.self;
  }

  /** All known members, this node first, dead and departed ones included. Cost: O(members). */
  members(): MemberView[] {
    return this.#swim.members();
  }

  /** Counters since the start. */
  get counts(): SwimCounts & { readonly undecodable: number } {
    return { ...this.#swim.counts, undecodable: this.#undecodable };
  }

  /** Changes this node's metadata and passes it on. */
  describe(meta: Partial<Metadata>): void {
    this.#feed({ kind: "described", meta });
  }

  /** Sends this node's load to the others, soon. */
  setOwnLoad(load: Load): void {
    this.#feed({ kind: "loaded", load });
  }

  /** Application traffic came from that node: it is alive (counts against suspicion). */
  noteTraffic(boot: InstanceId): void {
    this.#feed({ kind: "heard", boot });
  }

  /** Announces that this node leaves; resolves when that is done. Idempotent. */
  leave(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#closed) return resolve();
      this.#onGone.push(resolve);
      this.#feed({ kind: "leave" });
    });
  }

  /** Sends nothing more. Idempotent. */
  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#discovery.close();
    for (const resolve of this.#onGone.splice(0)) resolve();
  }

  #received(raw: unknown, from: Address): void {
    const message = decodeMessage(raw);
    if (message === undefined) return void this.#undecodable++; // (membership.MD2)
    const { identity, isDistrusted, answered } = this.#options;
    const updates = isDistrusted(message.from)
      ? message.updates.filter(({ boot }) => boot === message.from || boot === identity.boot)
      : message.updates;
    const isTimed = message.kind === "ack" && message.seq >= SEQ_TIMED;
    const trusted = { ...message, updates, ...(isTimed && { seq: SEQ_ASKED }) };
    this.#feed({ kind: "received", message: trusted, from });
    if (message.kind === "ack") {
      answered(message.from, isTimed ? message.seq - SEQ_TIMED : undefined);
    }
  }

  #feed(event: SwimEvent): void {
    if (this.#closed) return;
    const { others } = this.#swim;
    const effects = this.#swim.step(event, this.#options.clock.monotonicMs());
    for (const effect of effects) this.#perform(effect);
    this.#setTimer();
    if (others > 0 && this.#swim.others === 0 && !this.#closed) this.#discovery.attempt(); // (membership.MD1)
  }

  #perform(effect: SwimEffect): void {
    const { wire, changed, superseded } = this.#options;
    switch (effect.kind) {
      case "send":
        return wire.send(effect.to, effect.message);
      case "changed":
        return changed(effect);
      case "updated": {
        const { member } = effect;
        return changed({ member, from: member.state, to: member.state });
      }
      case "superseded":
        return superseded(effect.by);
      case "gone":
        return this.close();
    }
  }

  #setTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const delayMs = this.#swim.nextTickMs - this.#options.clock.monotonicMs();
    if (this.#closed || delayMs === Infinity) return;
    this.#timer = this.#options.clock.after(delayMs, () => this.#feed({ kind: "tick" })); // (membership.MD3)
  }

  /** Tells whether `address` is this node's, or that of a live member. */
  #isKnown(address: Address): boolean {
    if (this.self.meta.peer === address) return true;
    for (const record of this.#swim.peers()) {
      if (isLive(record) && record.meta.peer === address) return true;
    }
    return false;
  }
}
