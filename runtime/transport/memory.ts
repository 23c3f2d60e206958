/**
 * MemoryTransport: the transport of the simulator and of tests: everything except the sockets.
 *
 * Intuition: messages are the same bytes as on a real connection. A `network` decides for each after which delays it
 * arrives. None: lost; two: duplicated. It knows sender and receiver, so a partition may have a direction.
 *
 * Invariants: transport.T1 to transport.T6 of the port, transport.T4 for equal delays. transport.N1. Nothing arrives in
 * the turn in which it was sent: everything goes through the clock, so a run is as deterministic as its clock and its
 * network.
 * @module
 */
import type { Clock } from "../clock.ts";
import { Fault } from "../fault.ts";
import { type Log, log } from "../telemetry/log.ts";
import { Exchange, ExchangeTransport } from "./exchange_driver.ts";
import type { Link, PeerConnection } from "./peer_connection.ts";
import type { ExchangeOptions } from "./peer_connections_driver.ts";
import type { SendResult } from "./wire/send_queue.ts";
import type { Sender } from "./port.ts";
import { type Refusal, REFUSAL_TEXTS, Refusals } from "./refusals.ts";
import { PROTOCOL, type Protocol } from "./wire/message.ts";

/** A message under way. Asks and replies are separate messages. */
export interface MessageInFlight {
  /** Addresses of the nodes. */
  readonly from: string;
  readonly to: string;
  /** Its size on the wire. */
  readonly bytes: number;
  /** It goes back on a connection that its receiver has opened. */
  readonly isReply?: true;
  /** The same for all messages of one connection, in both directions. */
  readonly connection: object;
}

/** Decides when messages arrive, or that they are lost. */
export interface Network {
  /** After how many ms `message` arrives: once for each number (≥ 0); empty: it is lost. */
  fate(message: MessageInFlight): readonly number[];
}

/** A network that loses nothing and delays by `delayMs`. */
function perfectNetwork(delayMs = 0): Network {
  return { fate: () => [delayMs] };
}

/** All nodes of a simulated network: open transports here. */
export class MemoryHub {
  /** May be replaced at any time: messages under way are not affected. */
  network: Network;
  readonly #nodes = new Map<string, MemoryTransport>();

  constructor(readonly clock: Clock, network: Network = perfectNetwork()) {
    this.network = network;
  }

  /** Opens a transport at `self.address`; throws a Fault `unavailable` when the address is taken. */
  open(self: Sender, options: MemoryOptions = {}): MemoryTransport {
    if (this.#nodes.has(self.address)) {
      const message = `${self.address} is taken by another transport`;
      throw new Fault("transport.open", "unavailable", { message });
    }
    const node = new MemoryTransport(this, self, options);
    this.#nodes.set(self.address, node);
    for (const other of this.#nodes.values()) other.resume(self.address);
    return node;
  }

  /** The transport at `address`, while it is open. */
  at(address: string): MemoryTransport | undefined {
    return this.#nodes.get(address);
  }

  /** Removes a transport from the network. */
  leave(node: MemoryTransport): void {
    if (this.#nodes.get(node.address) === node) this.#nodes.delete(node.address);
  }

  /**
   * Delivers a message from `from` to `to` as the network decides; `deliver` is called for each arrival (transport.N1).
   */
  carry(message: MessageInFlight, deliver: () => void): void {
    for (const delayMs of this.network.fate(message)) this.clock.after(delayMs, deliver);
  }
}

export interface MemoryOptions {
  readonly log?: Log;
  readonly protocol?: Protocol;
  readonly within?: NonNullable<ExchangeOptions["within"]>;
}

/** One node's transport in memory. */
export class MemoryTransport extends ExchangeTransport {
  readonly address: string;
  /** Counts of refused messages. */
  readonly refusals = new Refusals();
  protected readonly exchange: Exchange;
  /** The connections on which replies are sent, by the sender's connection to here. */
  readonly #routes = new Map<PeerConnection, PeerConnection>();
  readonly #log: Log;

  constructor(private readonly hub: MemoryHub, self: Sender, options: MemoryOptions) {
    super();
    this.address = self.address;
    this.#log = options.log ?? log;
    this.exchange = new Exchange({
      self,
      clock: hub.clock,
      protocol: options.protocol ?? PROTOCOL,
      log: this.#log,
      connect: (address, lane) => this.#link(address, lane),
      // A message per envelope, so that the network decides about each.
      soon: (flush) => flush(),
      refuse: (reason, times) => this.#refuse(reason, times),
      ...(options.within && { within: options.within }),
    });
  }

  close(): Promise<void> {
    this.hub.leave(this);
    this.exchange.close();
    return Promise.resolve();
  }

  /** Sends again what waits for `address`, which can be reached now. */
  resume(address: string): void {
    for (const isProbe of [false, true]) {
      const lane = this.exchange.connections.peer(address, { isProbe });
      if (lane !== undefined) this.exchange.connections.drain(lane);
    }
  }

  /** Receives bytes from an unknown sender. */
  injected(bytes: Uint8Array): void {
    this.exchange.received(this.exchange.connections.accept(NOWHERE), bytes, bytes.length, "");
  }

  /** A link to another node. What is sent on it arrives there on a connection of this one. */
  #link(address: string, lane: () => PeerConnection): Link {
    const send = (bytes: Uint8Array, length: number): SendResult => {
      if (this.hub.at(address) === undefined) return "held";
      const copy = bytes.slice(0, length);
      this.hub.carry({ from: this.address, to: address, bytes: length, connection: lane() }, () => {
        const target = this.hub.at(address);
        target?.arrived(copy, this, lane());
      });
      return "sent";
    };
    return { send, close: () => {} };
  }

  /** Handles a message of `from`; replies go to `back`, its own connection to here. */
  arrived(bytes: Uint8Array, from: MemoryTransport, back: PeerConnection): void {
    let route = this.#routes.get(back);
    if (route === undefined) {
      route = this.exchange.connections.accept(this.#linkBack(from, back));
      this.#routes.set(back, route);
    }
    this.exchange.received(route, bytes, bytes.length, "");
  }

  #linkBack(to: MemoryTransport, back: PeerConnection): Link {
    const send = (bytes: Uint8Array, length: number): SendResult => {
      if (this.hub.at(to.address) !== to) return "gone";
      const copy = bytes.slice(0, length);
      const message = { from: this.address, to: to.address, bytes: length, connection: back };
      this.hub.carry({ ...message, isReply: true }, () => {
        if (this.hub.at(to.address) === to) to.exchange.received(back, copy, copy.length, "");
      });
      return "sent";
    };
    return { send, close: () => void this.#routes.delete(back) };
  }

  #refuse(reason: Refusal, times?: number): void {
    if (!this.refusals.count(reason, times)) return;
    this.#log("warn", `refused: ${REFUSAL_TEXTS[reason]}`, { event: "transport.refused", reason });
  }
}

const NOWHERE: Link = { send: () => "gone", close: () => {} };
