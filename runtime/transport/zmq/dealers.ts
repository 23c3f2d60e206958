/**
 * ZmqDealers: the connections that this node opened, a DEALER each.
 * @module
 */
import { TRANSPORT_TURN_MESSAGES_MAX } from "../../limits.ts";
import type { Exchange } from "../exchange_driver.ts";
import type { Link, PeerConnection } from "../peer_connection.ts";
import type { SendResult } from "../wire/send_queue.ts";
import { connectingSocket } from "./context.ts";
import type { ClientKeys, CurveKeys } from "./keys.ts";
import type { PolledSocket } from "./poller.ts";
import { frame, READABLE, WRITABLE, type ZmqSocket } from "./socket.ts";

interface ZmqDealersOptions {
  readonly curve: CurveKeys | undefined;
  readonly keyAt: ((address: string) => string | undefined) | undefined;
  readonly exchange: () => Exchange;
  /** Called after each send: the socket must be checked. `held`: the message was not taken. */
  touched(watched: PolledSocket, held: boolean): void;
  opened(watched: PolledSocket): void;
  closed(watched: PolledSocket): void;
}

export class ZmqDealers {
  readonly #frame = frame();

  constructor(
    private readonly context: Deno.PointerValue,
    private readonly around: ZmqDealersOptions,
  ) {}

  /** A link to `address`, which begins to connect; `lane` returns its connection once it is in use. */
  open(address: string, lane: () => PeerConnection): Link {
    let keys = this.#keysFor(address) ?? this.around.curve;
    const connect = (): PolledSocket => {
      const socket = connectingSocket(this.context, address, keys);
      const opened = { socket, turn: () => this.#turn(socket, lane()) };
      this.around.opened(opened);
      return opened;
    };
    let watched = connect();
    return {
      send: (bytes, length): SendResult => {
        const wanted = this.#keysFor(address) ?? keys;
        if (wanted !== keys) {
          // Its key wasn't known, or it has restarted with the other one. What waits stays in the connection's queue.
          const outdated = watched;
          keys = wanted;
          watched = connect();
          this.#close(outdated);
        }
        // After closing, the socket's connection is closed, too; until then it may still connect, whatever the result.
        const result = watched.socket.send(bytes, length) === "sent" ? "sent" : "held";
        this.around.touched(watched, result === "held");
        return result;
      },
      close: () => this.#close(watched),
    };
  }

  /** Undefined when there is no choice, or the key at `address` isn't known. */
  #keysFor(address: string): ClientKeys | undefined {
    const { curve, keyAt } = this.around;
    if (curve?.second === undefined) return undefined;
    const key = keyAt?.(address);
    if (key === undefined) return undefined;
    return key === curve.second.fingerprint ? curve.second : curve;
  }

  #close(watched: PolledSocket): void {
    this.around.closed(watched);
    watched.socket.close();
  }

  #turn(socket: ZmqSocket, lane: PeerConnection): boolean {
    const { events } = socket;
    let handled = false;
    if ((events & WRITABLE) !== 0 && lane.outbox.size > 0 && !lane.dirty) {
      this.around.exchange().connections.drain(lane);
      handled = true;
    }
    if ((events & READABLE) === 0) return handled;
    for (
      let count = 0;
      count < TRANSPORT_TURN_MESSAGES_MAX && this.#receive(socket, lane);
      count++
    );
    return true;
  }

  #receive(socket: ZmqSocket, lane: PeerConnection): boolean {
    const whole = this.#frame;
    if (!socket.receive(whole)) return false;
    socket.release();
    if (whole.more) {
      while (whole.more && socket.receive(whole)) socket.release();
      return true;
    }
    // Also with the second pair: names are pinned to one key for all nodes.
    const key = this.around.curve?.serverKey ?? "";
    this.around.exchange().received(lane, whole.bytes, whole.length, key);
    return true;
  }
}
