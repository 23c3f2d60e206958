/**
 * Context: creates sockets, with all their options in one place.
 *
 * @module
 */
import { TRANSPORT_LINKS_MAX, TRANSPORT_MESSAGE_BYTES_MAX } from "../../limits.ts";
import type { ClientKeys, CurveKeys } from "./keys.ts";
import { openZmq } from "./library.ts";
import { zmqFault, ZmqSocket } from "./socket.ts";
import { decodeZ85 } from "./z85.ts";

/** Where authentication requests are sent, by RFC 27. */
export const ZAP_ENDPOINT = "inproc://zeromq.zap.01";
/** This program's authentication domain. */
export const ZAP_DOMAIN = "orrery";

/** A handshake must succeed within this, ms, so that half-open connections don't accumulate. */
const HANDSHAKE_MS = 3_000;
/** Unsent messages per connection inside the library. Few, because this program's own queues have known bounds. */
const SEND_HIGH_WATER = 32;
/**
 * Received messages that wait to be handled: unlimited. With a bound the library stops reading from a connection, and
 * aborts the process if that connection ends meanwhile with unsent messages (`!_io_error`, libzmq issue 4841), as
 * happened to nodes that woke from a long pause to many messages. Only authenticated nodes can send, and they stop when
 * they get no answers.
 */
const RECEIVE_HIGH_WATER = 0;
/** Connections that may wait to be accepted. */
const BACKLOG = 1_024;
/** Silent connections are asked for a heartbeat this often, ms, and closed without one. */
const HEARTBEAT_MS = 2_000;
const HEARTBEAT_DEAD_MS = 6_000;
/** Pause before reconnecting, ms: at first, and at most. */
const RECONNECT_MS = 50;
const RECONNECT_MAX_MS = 1_000;
/** How long connecting may take, ms. */
const CONNECT_MS = 3_000;
const CONTEXT_MAX_SOCKETS = 2;
/**
 * Sockets besides those of connections: the listener, the authenticator, the monitor with its other end, and some that
 * are being closed.
 */
const SOCKETS_BESIDE_LINKS = 512;

/** Options of every socket on the network. */
const SHARED = {
  linger: 0,
  sendHighWater: SEND_HIGH_WATER,
  receiveHighWater: RECEIVE_HIGH_WATER,
  handshakeMs: HANDSHAKE_MS,
  heartbeatMs: HEARTBEAT_MS,
  heartbeatTtlMs: HEARTBEAT_DEAD_MS,
  heartbeatTimeoutMs: HEARTBEAT_DEAD_MS,
  tcpKeepalive: 1,
  tcpKeepaliveIdleSeconds: 10,
  tcpKeepaliveIntervalSeconds: 5,
  tcpKeepaliveCount: 3,
} as const;

/** A new context: one thread of the library, and room for all connections. */
export function newContext(): Deno.PointerValue {
  const zmq = openZmq();
  const context = zmq.zmq_ctx_new();
  if (context === null) throw zmqFault(zmq, "cannot create a ZeroMQ context");
  zmq.zmq_ctx_set(context, CONTEXT_MAX_SOCKETS, TRANSPORT_LINKS_MAX + SOCKETS_BESIDE_LINKS);
  return context;
}

/**
 * The listening socket. It generates the ids of senders: a peer can't choose one, so it can't take over another's
 * route, as the handover option would allow. Sending to a closed route is an error instead of being ignored.
 */
export function listeningSocket(
  context: Deno.PointerValue,
  keys: CurveKeys | undefined,
): ZmqSocket {
  const socket = new ZmqSocket(context, "router")
    .set({ ...SHARED, routerMandatory: 1, backlog: BACKLOG });
  limitMessages(socket);
  if (keys === undefined) return socket;
  return socket.set({ curveServer: 1 })
    .setBytes("curveSecretKey", keyBytes(keys.secretKey))
    .setBytes("zapDomain", new TextEncoder().encode(ZAP_DOMAIN));
}

/**
 * The socket of a connection to `address`. It accepts nothing before it is connected: messages wait in this program's
 * queue, where they can be withdrawn.
 */
export function connectingSocket(
  context: Deno.PointerValue,
  address: string,
  keys: ClientKeys | undefined,
): ZmqSocket {
  const socket = new ZmqSocket(context, "dealer").set({
    ...SHARED,
    immediate: 1,
    reconnectMs: RECONNECT_MS,
    reconnectMaxMs: RECONNECT_MAX_MS,
    connectTimeoutMs: CONNECT_MS,
    ipv6: address.startsWith("[") ? 1 : 0,
  });
  limitMessages(socket);
  if (keys !== undefined) {
    socket.setBytes("curveServerKey", keyBytes(keys.serverKey))
      .setBytes("curvePublicKey", keyBytes(keys.publicKey))
      .setBytes("curveSecretKey", keyBytes(keys.secretKey));
  }
  socket.connect(`tcp://${address}`);
  return socket;
}

/** A larger message ends its connection before it is received. */
function limitMessages(socket: ZmqSocket): void {
  const value = new BigInt64Array([BigInt(TRANSPORT_MESSAGE_BYTES_MAX)]);
  socket.setBytes("messageBytesMax", new Uint8Array(value.buffer));
}

function keyBytes(key: string): Uint8Array<ArrayBuffer> {
  const bytes = decodeZ85(key);
  if (bytes === undefined || bytes.length !== 32) throw new TypeError("not a key of 40 characters");
  return bytes;
}
