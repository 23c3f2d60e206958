/**
 * KeepAlive: has TCP probe an outgoing connection while it is idle, so that firewalls and NAT don't forget it.
 * @module
 */
import type { Socket } from "node:net";

/** The silence before a probe, and the time between probes, ms. Go's clients use the same. */
export const PROBE_EVERY_MS = 15_000;

/** Keeps a connected socket alive until it closes. */
export function keepAlive(socket: Socket): void {
  socket.setKeepAlive(true, PROBE_EVERY_MS);
  // Deno sets only the time before the first probe, and Linux then waits 75 s. Setting it anew ends that wait.
  const timer = setInterval(() => {
    if (socket.destroyed) clearInterval(timer);
    else socket.setKeepAlive(false).setKeepAlive(true, PROBE_EVERY_MS);
  }, PROBE_EVERY_MS);
  socket.once("close", () => clearInterval(timer));
}
