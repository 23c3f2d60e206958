/**
 * PeerConnections: all connections of a transport, when they send, and when they are closed.
 *
 * Intuition: envelopes of one turn are sent together at its end, a batch per connection. A queue that a link did not
 * take is sent again when its driver says so.
 *
 * Invariants: transport.E3. At most `TRANSPORT_LINKS_MAX` peers and as many routes; an idle peer is closed for a new
 * one, the oldest route for a new route. transport.E4. Nothing waits longer than `TRANSPORT_HELD_MS`, no idle
 * connection is kept for longer than `TRANSPORT_IDLE_MS`, each plus the interval of checks.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import {
  TRANSPORT_HELD_MS,
  TRANSPORT_IDLE_MS,
  TRANSPORT_LINKS_MAX,
  TRANSPORT_SWEEP_MS,
} from "../limits.ts";
import type { Log } from "../telemetry/log.ts";
import { type Link, PeerConnection } from "./peer_connection.ts";
import { BufferPool, SendQueue, type Slot } from "./wire/send_queue.ts";
import type { Sender } from "./port.ts";
import type { Refusal } from "./refusals.ts";
import { messageHeader, type Protocol, type WireEnvelope } from "./wire/message.ts";

/** What an exchange needs of its driver and its node. */
export interface ExchangeOptions {
  readonly self: Sender;
  readonly clock: Clock;
  readonly protocol: Protocol;
  readonly log: Log;
  /** Opens a link to a well-formed address; what comes back on it is passed to `received` with `lane()`. */
  connect(address: string, lane: () => PeerConnection): Link;
  /** Calls `flush` once, at the end of the turn. */
  soon(flush: () => void): void;
  /** Counts something that was refused, and reports the first of its kind. */
  refuse(reason: Refusal, times?: number): void;
  /** Runs a handler in the trace context of its message; absent: without one. */
  within?<Result>(traceparent: string, channel: string, run: () => Result): Result;
}

/** One per transport. */
export class PeerConnections {
  /** By {@link keyOf}. */
  readonly #peers = new Map<string, PeerConnection>();
  readonly #routes = new Set<PeerConnection>();
  readonly #pool = new BufferPool();
  readonly #preludes = new Map<number, Uint8Array>();
  #dirty: PeerConnection[] = [];
  #sweeper: Timer | undefined;

  constructor(private readonly wiring: ExchangeOptions) {}

  /** The connection to `address`, if there is one. */
  peer(address: string, { isProbe = false } = {}): PeerConnection | undefined {
    return this.#peers.get(keyOf(address, isProbe));
  }

  /** Number of connections to peers. */
  get peers(): number {
    return this.#peers.size;
  }

  /** Opens a connection to `address`; undefined when there is no room and no idle one to close (transport.E3). */
  open(address: string, { isProbe = false } = {}): PeerConnection | undefined {
    if (this.#peers.size >= TRANSPORT_LINKS_MAX && !this.#makeRoom()) return undefined;
    const lane: PeerConnection = this.#lane(address, this.wiring.connect(address, () => lane));
    this.#peers.set(keyOf(address, isProbe), lane);
    return lane;
  }

  /** A connection that another node opened. The oldest one is closed when there are too many (transport.E3). */
  accept(link: Link): PeerConnection {
    const [oldest] = this.#routes;
    if (oldest !== undefined && this.#routes.size >= TRANSPORT_LINKS_MAX) this.remove(oldest);
    const lane = this.#lane(null, link);
    this.#routes.add(lane);
    return lane;
  }

  /** Queues an envelope on `lane`, to be sent at the end of this turn; undefined when it is full. */
  push(lane: PeerConnection, envelope: WireEnvelope): Slot | undefined {
    if (lane.closed) return undefined;
    const nowMs = this.wiring.clock.monotonicMs();
    const slot = lane.outbox.push(envelope, nowMs);
    if (slot === undefined || lane.dirty) return slot;
    lane.usedMs = nowMs;
    lane.dirty = true;
    if (this.#dirty.push(lane) === 1) this.wiring.soon(() => this.#flush());
    return slot;
  }

  /** Sends the queue of `lane`; tells whether all of it was sent, or must be sent again later. */
  drain(lane: PeerConnection): "sent" | "held" {
    const result = lane.outbox.drain((bytes, length) => lane.link.send(bytes, length));
    if (result !== "gone") return result;
    this.wiring.refuse("dropped", lane.outbox.size);
    this.remove(lane);
    return "sent";
  }

  /** A message came on `lane` from a node whose newest version is `newest` (transport.L1). */
  received(lane: PeerConnection, newest: number): void {
    lane.usedMs = this.wiring.clock.monotonicMs();
    lane.speak(Math.min(newest, this.wiring.protocol.newest), (version) => this.#prelude(version));
  }

  /** Closes a connection and drops its queue. */
  remove(lane: PeerConnection): void {
    if (lane.closed) return;
    lane.closed = true;
    if (lane.address !== null) {
      this.#peers.delete(keyOf(lane.address, this.#peers.get(lane.address) !== lane));
    }
    this.#routes.delete(lane);
    lane.outbox.dropOlderThan(Infinity);
    lane.link.close();
  }

  /** Closes all connections. */
  close(): void {
    this.#sweeper?.cancel();
    for (const lane of [...this.#peers.values(), ...this.#routes]) this.remove(lane);
  }

  #lane(address: string | null, link: Link): PeerConnection {
    const version = this.wiring.protocol.oldest;
    const outbox = new SendQueue(this.#pool, this.#prelude(version));
    const usedMs = this.wiring.clock.monotonicMs();
    this.#sweeper ??= this.wiring.clock.after(TRANSPORT_SWEEP_MS, () => this.#sweep());
    return new PeerConnection(address, link, outbox, { version, usedMs });
  }

  #prelude(version: number): Uint8Array {
    let bytes = this.#preludes.get(version);
    if (bytes === undefined) {
      bytes = messageHeader(this.wiring.self, version, this.wiring.protocol.newest);
      this.#preludes.set(version, bytes);
    }
    return bytes;
  }

  #flush(): void {
    const lanes = this.#dirty;
    this.#dirty = [];
    for (const lane of lanes) {
      lane.dirty = false;
      this.drain(lane);
    }
  }

  /** Closes the peer that was idle for longest; false when none is idle. */
  #makeRoom(): boolean {
    let longest: PeerConnection | undefined;
    for (const lane of this.#peers.values()) {
      if (lane.idle && !(lane.usedMs >= (longest?.usedMs ?? Infinity))) longest = lane;
    }
    if (longest !== undefined) this.remove(longest);
    return longest !== undefined;
  }

  #sweep(): void {
    const nowMs = this.wiring.clock.monotonicMs();
    for (const lane of [...this.#peers.values(), ...this.#routes]) {
      const dropped = lane.outbox.dropOlderThan(nowMs - TRANSPORT_HELD_MS);
      if (dropped > 0) this.wiring.refuse("dropped", dropped);
      if (lane.idle && lane.usedMs < nowMs - TRANSPORT_IDLE_MS) this.remove(lane);
    }
    const left = this.#peers.size + this.#routes.size;
    this.#sweeper = left === 0
      ? undefined
      : this.wiring.clock.after(TRANSPORT_SWEEP_MS, () => this.#sweep());
  }
}

/** A peer may have a second connection, for probes. No address has a space. */
function keyOf(address: string, isProbe: boolean): string {
  return isProbe ? `${address} probes` : address;
}
