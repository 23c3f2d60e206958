/**
 * Bad links: what TCP makes of a network that drops packets, for simulated networks.
 * @module
 */
import type { MessageInFlight } from "../memory.ts";

/** Larger packets are dropped, as by a tunnel with a wrong MTU. */
const PACKET_BYTES_MAX = 1_400;
/** TCP's first wait for a lost packet, which doubles each time, ms. */
const RESEND_MS = 200;

/** Tells which messages never arrive: a large one, and all that follow it in the same direction of its connection. */
export function smallOnly(): (message: MessageInFlight) => boolean {
  const blocked = { sent: new WeakSet<object>(), replies: new WeakSet<object>() };
  return ({ bytes, connection, isReply }) => {
    const connections = isReply ? blocked.replies : blocked.sent;
    if (bytes > PACKET_BYTES_MAX) connections.add(connection);
    return connections.has(connection);
  };
}

/** How much later a packet arrives if `share` of all packets are lost, ms. */
export function resendMs(share: number, chance: () => number): number {
  let ms = 0;
  while (chance() < share) ms = 2 * ms + RESEND_MS;
  return ms;
}

/** A connection answers in order, so a late call holds up those behind it. Returns how long a call takes in all, ms. */
export function inOrder(): (askedMs: number, tookMs: number) => number {
  let freeMs = -Infinity;
  return (askedMs, tookMs) => (freeMs = Math.max(freeMs, askedMs + tookMs)) - askedMs;
}
