/**
 * Proxy: decides from the configuration and the standard variables whether a request goes through a proxy.
 *
 * Invariant: builtin.EP1. A proxy's user and password appear only in its `authorization`, never in a message.
 * @module
 */
import { isInBlock, isLoopback } from "./addresses.ts";

/** The section `egress` of the configuration. */
export interface EgressSettings {
  /** Use the proxies of `HTTPS_PROXY`, `HTTP_PROXY` and `ALL_PROXY`. */
  readonly useProxy: boolean;
  /** The proxy gets host names, and has to refuse private addresses itself. */
  readonly proxyChecksTargets: boolean;
}

/** Environment variables. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** A proxy. */
export interface ProxyServer {
  /** Without credentials (builtin.EP1). */
  readonly url: URL;
  /** The variable that names it. */
  readonly variable: string;
  /** The value of `Proxy-Authorization`; null: none. */
  readonly authorization: string | null;
}

/** The proxy is misconfigured, can't be reached or refuses. */
export class ProxyError extends Error {
  override readonly name = "ProxyError";
}

/** Tells whether proxies are on. `NODE_USE_ENV_PROXY=1` is how Node.js programs are told so. */
export function usesProxy(egress: EgressSettings | undefined, env: Variables): boolean {
  return egress?.useProxy === true || env["NODE_USE_ENV_PROXY"] === "1";
}

/** The proxy that the variables name for `http:` or `https:`; null: none. Throws a {@link ProxyError}. */
export function proxyOf(protocol: string, env: Variables): ProxyServer | null {
  const own = protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const variable = [own, "ALL_PROXY"].flatMap((name) => [name.toLowerCase(), name])
    .find((name) => env[name]?.trim());
  if (variable === undefined) return null;
  const text = env[variable]!.trim();
  try {
    const { protocol, host, hostname, username, password, pathname, search, hash } = new URL(
      text.includes("://") ? text : `http://${text}`,
    );
    // A password goes to another machine without TLS only if the variable says `http://`.
    const isClear = text.includes("://") || password === "" || isLoopback(hostname);
    // With an unencoded / ? or # in the password, a part of it would be read as the port.
    if (isClear && /^https?:$/.test(protocol) && pathname + search + hash === "/") {
      const pair = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
      const basic = btoa(String.fromCharCode(...new TextEncoder().encode(pair)));
      const authorization = pair === ":" ? null : `Basic ${basic}`;
      return { url: new URL(`${protocol}//${host}`), variable, authorization };
    }
  } catch {
    // The platform's message would quote the password (builtin.EP1).
  }
  throw new ProxyError(
    `${variable} must be an http:// or https:// URL such as http://user:password@proxy:3128, ` +
      "with special characters in the password percent-encoded",
  );
}

/** Tells whether `NO_PROXY` lists `url`: by `*`, a domain, an address or a CIDR block, with a port or without. */
export function bypassesProxy(url: URL, env: Variables): boolean {
  const host = hostOf(url).replace(/\.$/, "");
  const entries = (env["no_proxy"] || env["NO_PROXY"] || "").toLowerCase().split(/[\s,]+/);
  return entries.filter((entry) => entry !== "").some((entry) => {
    if (entry === "*") return true;
    if (entry.includes("/")) return isInBlock(host, entry);
    const [, name = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
    if (port !== undefined && Number(port) !== portOf(url)) return false;
    const domain = name.replace(/^\*?\.|^\[|[\].]$/g, "");
    return host === domain || host.endsWith(`.${domain}`);
  });
}

/** The URL's host name, or its address without brackets. */
export function hostOf(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, "");
}

/** The URL's port, or that of its protocol. */
export function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === "https:" ? 443 : 80));
}
