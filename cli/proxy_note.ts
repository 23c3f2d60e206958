/**
 * ProxyNote: tells that a request went through a proxy, whose refusal would otherwise pass for the node's.
 * @module
 */
import { bypassesProxy, hostOf, ProxyError, proxyOf } from "../runtime/http/proxy.ts";
import { nodeUrls } from "./connection.ts";
import type { World } from "./world.ts";

const VARIABLES = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"]
  .flatMap((name) => [name, name.toLowerCase()]);

/** A further line for a message about a request to `address`; empty: it went there directly. */
export function proxyNote(address: string, world: Pick<World, "env">): string {
  const url = new URL(nodeUrls(address)[0]!);
  const env = Object.fromEntries(VARIABLES.map((name) => [name, world.env(name)]));
  if (bypassesProxy(url, env)) return "";
  try {
    const proxy = proxyOf(url.protocol, env);
    return proxy === null
      ? ""
      : `\nThe request was sent to the proxy ${proxy.url.origin}, which ${proxy.variable} names. ` +
        `To connect directly, add ${hostOf(url)} to NO_PROXY.`;
  } catch (error) {
    if (error instanceof ProxyError) return `\n${error.message}.`;
    throw error;
  }
}
