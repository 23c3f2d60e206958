/**
 * ListenerKeepAlive: has TCP probe the idle connections of an HTTP server, and close those whose client has vanished.
 *
 * Intuition: `Deno.serve` has no option for that, but connections inherit it from the socket that listens. A client's
 * system answers the probes by itself, so no long poll, event stream or idle connection of a proxy is cut.
 * @module
 */
import { PROBE_EVERY_MS } from "./keep_alive_driver.ts";
import { AF_INET, AF_INET6, IPPROTO_TCP, type Libc, openLibc } from "./libc_driver.ts";

/** Linux's numbers. */
const [SOL_SOCKET, SO_KEEPALIVE, SO_ACCEPTCONN] = [1, 9, 30];
const [TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT] = [4, 5, 6];
/** A client is gone when so many probes in a row have no answer, which takes 75 s. */
const PROBES_MAX = 4;
/** Linux's default limit for file descriptors. A search stops at its socket, which has got the lowest free one. */
const DESCRIPTORS_MAX = 1024 * 1024;

/** Call it for each new server. Does nothing on other systems than Linux, or without the permission for FFI. */
export function keepAcceptedAlive(port: number): void {
  const libc = openLibc();
  if (libc === undefined) return;
  const descriptor = newListener(libc.symbols, port);
  if (descriptor !== undefined) {
    const set = (level: number, option: number, value: number) =>
      libc.symbols.setsockopt(descriptor, level, option, Int32Array.of(value), 4);
    set(IPPROTO_TCP, TCP_KEEPIDLE, PROBE_EVERY_MS / 1_000);
    set(IPPROTO_TCP, TCP_KEEPINTVL, PROBE_EVERY_MS / 1_000);
    set(IPPROTO_TCP, TCP_KEEPCNT, PROBES_MAX);
    set(SOL_SOCKET, SO_KEEPALIVE, 1);
  }
  libc.close();
}

/** The socket that listens on `port` without keepalives. One that it replaces may still be open, and has them. */
function newListener(
  { getsockname, getsockopt }: Libc["symbols"],
  port: number,
): number | undefined {
  const [value, size] = [new Int32Array(1), new Uint32Array(1)];
  const has = (descriptor: number, option: number) =>
    getsockopt(descriptor, SOL_SOCKET, option, value, size.fill(4)) === 0 && value[0] !== 0;
  // An address begins with its family, and then its port in big-endian order.
  const address = new Uint16Array(2);
  for (let descriptor = 0; descriptor < DESCRIPTORS_MAX; descriptor++) {
    if (!has(descriptor, SO_ACCEPTCONN) || has(descriptor, SO_KEEPALIVE)) continue;
    if (getsockname(descriptor, address, size.fill(4)) !== 0) continue;
    const isTcp = address[0] === AF_INET || address[0] === AF_INET6;
    if (isTcp && new DataView(address.buffer).getUint16(2) === port) return descriptor;
  }
}
