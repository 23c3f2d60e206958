/**
 * ZmqTransport: the transport over ZeroMQ.
 *
 * Intuition: one ROUTER listens; each peer that this node connects to has a DEALER. One loop serves the sockets that
 * may have messages, a bounded number at a time, and waits on all descriptors at once when none has. Descriptors only
 * signal changes, and any call on a socket may consume such a signal: so after every send and receive a socket is
 * checked, is *hot* while it has more, and the loop never waits while one is.
 *
 * Invariants: transport.T1 to transport.T6 of the port. transport.W1. Before a wait, every socket used since its last
 * check was checked and has nothing left. transport.W2. A turn handles at most `TRANSPORT_TURN_MESSAGES_MAX` per
 * socket, so that timers and everything else get their turn. transport.W3. Without keys only this machine can reach it.
 * @module
 */
import { setImmediate } from "node:timers";
import type { Clock } from "../../clock.ts";
import { Fault } from "../../fault.ts";
import type { InstanceId, NodeName } from "../../ids.ts";
import type { Log } from "../../telemetry/log.ts";
import { addressText, isLoopback, isPeerAddress, parseAddress } from "../address.ts";
import { Exchange, ExchangeTransport } from "../exchange_driver.ts";
import type { ExchangeOptions } from "../peer_connections_driver.ts";
import { type Refusal, REFUSAL_TEXTS, Refusals } from "../refusals.ts";
import { PROTOCOL } from "../wire/message.ts";
import { Authenticator } from "./authenticator.ts";
import { ZmqDealers } from "./dealers.ts";
import { ZmqListener } from "./listener.ts";
import { newContext } from "./context.ts";
import type { CurveKeys } from "./keys.ts";
import { openZmq } from "./library.ts";
import { type PolledSocket, Poller } from "./poller.ts";
import { READABLE, WRITABLE } from "./socket.ts";

export interface ZmqOptions {
  readonly node: NodeName;
  readonly boot: InstanceId;
  /** Where to listen: an IP address or `localhost`, and a port; 0: a free one. */
  readonly bind: string;
  /** How peers reach it, when that differs from `bind`; port 0: the one that was bound. */
  readonly advertise?: string;
  /** Absent: no keys, loopback only (transport.W3). */
  readonly curve?: CurveKeys;
  /** The fingerprint of the key with which the node at an address listens, if that is known. For `curve.second`. */
  readonly keyAt?: ((address: string) => string | undefined) | undefined;
  readonly clock: Clock;
  readonly log: Log;
  readonly within?: NonNullable<ExchangeOptions["within"]>;
}

/** Ends a wait even if every signal was lost, ms. */
const WAIT_MS = 1_000;
/** Replies that a route didn't take are sent again this often, ms: routes have no signal of their own. */
const RETRY_MS = 5;

/** Opens a transport; throws a Fault (`transport.open`) that names the problem and its remedy. */
export function openZmqTransport(options: ZmqOptions): ZmqTransport {
  return new ZmqTransport(options);
}

/** One node's transport over ZeroMQ. */
export class ZmqTransport extends ExchangeTransport {
  readonly address: string;
  /** Counts of refused messages. */
  readonly refusals = new Refusals();
  readonly #context: Deno.PointerValue;
  readonly #poller = new Poller();
  readonly #hot = new Set<PolledSocket>();
  protected readonly exchange: Exchange;
  readonly #listener: ZmqListener;
  readonly #log: Log;
  readonly #loop: Promise<void>;
  /** Every socket of the loop, until it is closed. */
  readonly #all = new Set<PolledSocket>();
  #closing: Promise<void> | undefined;

  constructor(options: ZmqOptions) {
    super();
    const endpoint = endpointOf(options);
    this.#log = options.log;
    this.#context = newContext();
    const touched = (watched: PolledSocket, held: boolean) => this.#touched(watched, held);
    const refuse = (reason: Refusal, times?: number) => this.#refuse(reason, times);
    const { curve } = options;
    const exchange = () => this.exchange;
    this.#listener = new ZmqListener(this.#context, { curve, touched, refuse, exchange });
    if (curve !== undefined) this.#authenticate(curve);
    const bound = this.#listener.listen(endpoint);
    this.address = advertised(options, bound);
    this.#warnOfLoopback(options.bind, bound);
    const connections = new ZmqDealers(this.#context, {
      curve,
      keyAt: options.keyAt,
      touched,
      exchange,
      opened: (watched) => this.#watch(watched),
      closed: (watched) => this.#unwatch(watched),
    });
    this.exchange = new Exchange({
      self: { node: options.node, boot: options.boot, address: this.address },
      clock: options.clock,
      protocol: PROTOCOL,
      log: this.#log,
      connect: (address, lane) => connections.open(address, lane),
      soon: queueMicrotask,
      refuse,
      ...(options.within && { within: options.within }),
    });
    for (const watched of this.#listener.watched) this.#watch(watched);
    this.#loop = this.#run();
  }

  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  /** Number of open connections to peers. */
  get peers(): number {
    return this.exchange.connections.peers;
  }

  async #close(): Promise<void> {
    this.exchange.close();
    this.#poller.wake();
    await this.#loop;
    for (const watched of this.#all) watched.socket.close();
    await openZmq().zmq_ctx_term(this.#context);
    this.#poller.close();
  }

  #watch(watched: PolledSocket): void {
    this.#all.add(watched);
    this.#hot.add(watched);
    this.#poller.add(watched);
  }

  #unwatch(watched: PolledSocket): void {
    this.#all.delete(watched);
    this.#hot.delete(watched);
    this.#poller.remove(watched);
  }

  /**
   * After a send: checks for a signal that the call may have consumed (transport.W1). Mostly there is none, and then a
   * wait under way may go on: ending it would cost each message an extra turn.
   */
  #touched(watched: PolledSocket, held: boolean): void {
    if (this.#hot.has(watched)) return;
    const wanted = held ? READABLE | WRITABLE : READABLE;
    if ((watched.socket.events & wanted) === 0) return;
    this.#hot.add(watched);
    this.#poller.wake();
  }

  async #run(): Promise<void> {
    while (this.#closing === undefined) {
      if (this.#turn()) {
        await new Promise<void>((resume) => setImmediate(resume));
        continue;
      }
      const found = await this.#poller.wait(this.#listener.holds ? RETRY_MS : WAIT_MS);
      for (const watched of found) this.#hot.add(watched);
    }
  }

  /** Checks every hot socket once; true when something was handled, so that more may be there. */
  #turn(): boolean {
    let handled = this.#listener.retry();
    for (const watched of this.#hot) {
      if (this.#look(watched)) handled = true;
      else this.#hot.delete(watched);
    }
    return handled;
  }

  /** A bug in handling one message must not end the loop, and with it all connections (transport.T5). */
  #look(watched: PolledSocket): boolean {
    try {
      return watched.turn();
    } catch (error) {
      this.#log("error", "handling a message failed", { event: "transport.bug", error });
      return true;
    }
  }

  #authenticate(curve: CurveKeys): void {
    const zap = new Authenticator(this.#context, curve.allowed, () => this.#refuse("key"));
    this.#watch({ socket: zap.socket, turn: () => zap.answer() });
  }

  #warnOfLoopback(bind: string, bound: string): void {
    if (!isNamedLoopback(bind, bound)) return;
    const fields = { event: "transport.loopback", address: this.address };
    const message =
      `${bind} is a loopback address here (/etc/hosts): nodes on other machines can't ` +
      "reach this one; give --peer an IP address of this machine";
    this.#log("warn", message, fields);
  }

  #refuse(reason: Refusal, times?: number): void {
    if (!this.refusals.count(reason, times)) return;
    const fields = { event: "transport.refused", reason, address: this.address };
    this.#log("warn", `refused: ${REFUSAL_TEXTS[reason]}`, fields);
  }
}

/** Where to listen, as a ZeroMQ endpoint; throws a Fault when that would be unsafe or impossible (transport.W3). */
function endpointOf({ bind, advertise, curve }: ZmqOptions): string {
  const wrong = (message: string) => new Fault("transport.open", "mismatch", { message });
  const parsed = parseAddress(bind);
  if (parsed === undefined) throw wrong(`${JSON.stringify(bind)} isn't host:port`);
  if (curve === undefined && !isLoopback(parsed.host)) {
    throw wrong(
      `${bind} can be reached by other machines without authentication: set security.curve ` +
        "(`orrery keygen` creates a key file), or listen on 127.0.0.1",
    );
  }
  if (advertise !== undefined && parseAddress(advertise) === undefined) {
    throw wrong(`${JSON.stringify(advertise)} isn't host:port`);
  }
  if (advertise === undefined && (parsed.host === "0.0.0.0" || parsed.host === "::")) {
    throw wrong(
      `peers can't reach ${parsed.host}: set the address that they should use (--advertise ` +
        "HOST:PORT)",
    );
  }
  const host = parsed.host === "localhost" ? "127.0.0.1" : parsed.host;
  const text = addressText({ host, port: parsed.port });
  return `tcp://${parsed.port === 0 ? text.replace(/0$/, "*") : text}`;
}

/** The address for peers: the bound one, unless that is less specific than the given one. */
function advertised({ bind, advertise }: ZmqOptions, boundEndpoint: string): string {
  const bound = boundEndpoint.replace(/^tcp:\/\//, "");
  const given = advertise ?? (isNamedLoopback(bind, boundEndpoint) ? bind : bound);
  if (isPeerAddress(given)) return given;
  const port = parseAddress(bound)?.port ?? 0;
  return addressText({ host: parseAddress(given)?.host ?? "", port });
}

/** True for a name that `/etc/hosts` maps to a loopback address: for other machines it would mean themselves. */
function isNamedLoopback(bind: string, boundEndpoint: string): boolean {
  const [given, bound] = [bind, boundEndpoint.replace(/^tcp:\/\//, "")].map(parseAddress);
  return given !== undefined && bound !== undefined && !isLoopback(given.host) &&
    isLoopback(bound.host);
}
