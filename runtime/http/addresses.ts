/**
 * Addresses: distinguishes public addresses from those inside a private network.
 *
 * Intuition: a job that calls a URL is a user's request, sent from inside the operator's network. It must not reach
 * what is only accessible from there: this machine, its network, the cloud's metadata service. So only addresses that
 * are known to be public are allowed; unreadable ones are not.
 *
 * Invariants: builtin.V1. An IPv6 address that embeds an IPv4 one (mapped, compatible, NAT64, 6to4, Teredo) is checked
 * as both.
 * builtin.V2. Unreadable text is not public.
 * Source: IANA special-purpose address registries (RFC 6890).
 * @module
 */
import { ipaddr } from "./deps.ts";

type Address = ReturnType<typeof ipaddr.parse>;

/** Blocks that are not public. */
const SPECIAL = [
  "0.0.0.0/8", // this network
  "10.0.0.0/8", // private
  "100.64.0.0/10", // carrier-grade NAT
  "127.0.0.0/8", // loopback
  "169.254.0.0/16", // link-local, and the clouds' metadata service
  "172.16.0.0/12", // private
  "192.0.0.0/24", // protocol assignments
  "192.0.2.0/24", // documentation
  "192.88.99.0/24", // 6to4 relays
  "192.168.0.0/16", // private
  "198.18.0.0/15", // benchmarking
  "198.51.100.0/24", // documentation
  "203.0.113.0/24", // documentation
  "224.0.0.0/4", // multicast
  "240.0.0.0/4", // reserved, broadcast
  "2001::/23", // Teredo and other protocol assignments
  "2001:db8::/32", // documentation
  "3fff::/20", // documentation
];

/** IPv6 blocks that embed an IPv4 address, and the byte at which it starts. */
const EMBEDDING = [
  ["::ffff:0:0/96", 12], // mapped
  ["::ffff:0:0:0/96", 12], // translated
  ["64:ff9b::/96", 12], // NAT64
  ["2002::/16", 2], // 6to4
] as const;

/** All globally assigned IPv6 addresses; local, link-local and multicast ones are outside. */
const GLOBAL_IPV6 = "2000::/3";

/** Tells whether `text`, an IPv4 or IPv6 address, is publicly routable (builtin.V1, builtin.V2). */
export function isPublicAddress(text: string): boolean {
  const address = parse(text);
  if (address === null) return false;
  const at = EMBEDDING.find(([block]) => isInBlock(text, block))?.[1];
  if (at !== undefined) return isPublicAddress(address.toByteArray().slice(at, at + 4).join("."));
  if (address.kind() === "ipv6" && !isInBlock(text, GLOBAL_IPV6)) return false;
  return !SPECIAL.some((block) => isInBlock(text, block));
}

/** Tells whether `text` is an IP address rather than a name. It must come without a URL's brackets. */
export function isAddress(text: string): boolean {
  return parse(text) !== null;
}

/** Tells whether `text` is an address in `block`, such as `10.0.0.0/8`; false if either is unreadable. */
export function isInBlock(text: string, block: string): boolean {
  const address = parse(text);
  if (address === null || !ipaddr.isValidCIDR(block)) return false;
  const [first, bits] = ipaddr.parseCIDR(block);
  return address.kind() === first.kind() && address.match(first, bits);
}

/** Stricter than the library: no octal, hexadecimal or shortened IPv4, no zone, no long groups (builtin.V2). */
function parse(text: string): Address | null {
  const last = text.slice(text.lastIndexOf(":") + 1);
  if (/%|\w{5}/.test(text)) return null;
  if ((last === text || last.includes(".")) && !ipaddr.IPv4.isValidFourPartDecimal(last)) {
    return null;
  }
  // The library would read the compatible form ::a.b.c.d as the mapped one.
  const exact = text === `::${last}` && last.includes(".") ? `::0:${last}` : text;
  return ipaddr.isValid(exact) ? ipaddr.parse(exact) : null;
}

/** Tells whether a host, as a URL has it, is this machine. */
export function isLoopback(hostname: string): boolean {
  return hostname === "localhost" || hostname === "[::1]" || /^127(\.\d+){3}$/.test(hostname);
}
