/**
 * Connection: opens the connection of an outgoing HTTP request, directly or through a proxy, to a checked address.
 *
 * Intuition: a name that is checked and then resolved again can answer differently the second time. So the checked
 * address is the one that is used: directly, or by asking the proxy for a tunnel to that address. A name with several
 * addresses is refused if any of them is. The platform's HTTP client gets a finished connection, so its own proxy
 * variables have no effect.
 *
 * Invariant: builtin.U1. No connection is opened to an address that `allows` refuses. Only with `proxyChecksTargets`
 * is the check of names left to the proxy.
 * @module
 */
import type { LookupAddress } from "node:dns";
import type { LookupFunction, Socket } from "node:net";
import { builtinModule } from "../builtin_module_driver.ts";
import { certificateAdvice } from "../certificate_advice.ts";
import { serverCheck } from "../server_check_driver.ts";
import { isAddress } from "./addresses.ts";
import { keepAlive } from "./keep_alive_driver.ts";
import {
  bypassesProxy,
  type EgressSettings,
  hostOf,
  portOf,
  ProxyError,
  proxyOf,
  type ProxyServer,
  usesProxy,
  type Variables,
} from "./proxy.ts";

/** Characters of a proxy's answer to CONNECT that are read. */
const TUNNEL_ANSWER_CHARS_MAX = 16 * 1024;

/** A target that must not be reached. Not retried. */
export class AddressRefusedError extends Error {
  override readonly name = "AddressRefusedError";
  readonly retryable = false;
}

/** Where a connection may lead, and by which way. */
export interface ConnectionRules {
  readonly allows: (address: string) => boolean;
  readonly signal: AbortSignal;
  /** Certificates of trusted authorities, PEM; absent: the default ones. */
  readonly ca?: string | undefined;
  /** Where the user names them, for messages. Default: `DENO_CERT`. */
  readonly caSetting?: string;
  /** Absent: the defaults. */
  readonly egress?: EgressSettings | undefined;
  /** Absent: those of this process. */
  readonly env?: Variables;
}

type TlsRules = Pick<ConnectionRules, "signal" | "ca" | "caSetting">;

/** An open connection. */
export interface Connection {
  readonly socket: Socket;
  /** Present if the socket leads to a proxy that forwards the request, instead of to the target. */
  readonly forwarder?: ProxyServer;
}

/** Rejects with {@link AddressRefusedError}, {@link ProxyError} or a connection error, also when the signal aborts. */
export async function openConnection(url: URL, rules: ConnectionRules): Promise<Connection> {
  const { allows, egress, env = builtinModule("node:process").env } = rules;
  const host = hostOf(url);
  if (isAddress(host) && !allows(host)) throw refused(host, host); // (builtin.U1)
  const isDirect = !usesProxy(egress, env) || bypassesProxy(url, env);
  const proxy = isDirect ? null : proxyOf(url.protocol, env);
  if (proxy === null) {
    return { socket: await connect(url, rules, { lookup: checkedLookup(allows) }) };
  }
  const byName = egress?.proxyChecksTargets === true;
  if (byName && /(^|\.)localhost\.?$/.test(host) && !allows("127.0.0.1")) throw refused(host, host);
  if (byName && url.protocol === "http:") {
    return { socket: await connectToProxy(proxy, rules), forwarder: proxy };
  }
  const targets = byName || isAddress(host) ? [host] : await targetsOf(host, rules);
  const socket = await tunnel(proxy, { targets, port: portOf(url) }, rules);
  return {
    socket: url.protocol === "https:" ? await connect(url, rules, { socket }) : socket,
  };
}

/** The error for a proxy's refusal with `status`. */
export function proxyRefusal(
  { url, variable }: ProxyServer,
  status: number,
  hint = "",
): ProxyError {
  const advice = status === 407 ? `: check the user and password in ${variable}` : hint;
  return new ProxyError(`the proxy ${url.host} answered ${status}${advice}`);
}

/** Connects to `url`'s host, with TLS for `https:`; over `socket` if there is one. */
async function connect(
  url: URL,
  { signal, ca, caSetting = "DENO_CERT" }: TlsRules,
  way: { readonly lookup?: LookupFunction; readonly socket?: Socket } = {},
): Promise<Socket> {
  const host = hostOf(url);
  const options = { host, port: portOf(url), ...way };
  const isTls = url.protocol === "https:";
  const socket = isTls
    ? builtinModule("node:tls").connect({
      ...options,
      ...(!isAddress(host) && { servername: host }),
      ...(ca !== undefined && { ca }),
      checkServerIdentity: serverCheck(),
    })
    : builtinModule("node:net").connect(options);
  // An error while nobody listens would end the process; the socket's next user finds it closed.
  socket.on("error", () => {});
  try {
    await builtinModule("node:events").once(socket, isTls ? "secureConnect" : "connect", {
      signal,
    });
    if (way.socket === undefined) keepAlive(socket);
    return socket;
  } catch (error) {
    socket.destroy();
    way.socket?.destroy();
    const advice = certificateAdvice(error, caSetting);
    if (advice !== undefined) (error as Error).message += `; ${advice}`;
    throw error;
  }
}

/** Connects to the proxy itself. The operator chose it, so its address may be private. */
export function connectToProxy(
  proxy: ProxyServer,
  rules: TlsRules,
): Promise<Socket> {
  return connect(proxy.url, rules).catch((error) => {
    const why = error.message || error.code;
    throw new ProxyError(
      `the proxy ${proxy.url.host} (${proxy.variable}) can't be reached: ${why}`,
    );
  });
}

/** A tunnel to the first of `targets` that the proxy reaches (RFC 9110 §9.3.6). */
async function tunnel(
  proxy: ProxyServer,
  { targets, port }: { readonly targets: readonly string[]; readonly port: number },
  rules: ConnectionRules,
): Promise<Socket> {
  let status = 0;
  for (const target of targets) {
    const authority = `${target.includes(":") ? `[${target}]` : target}:${port}`;
    const lines = [`CONNECT ${authority} HTTP/1.1`, `Host: ${authority}`];
    if (proxy.authorization !== null) lines.push(`Proxy-Authorization: ${proxy.authorization}`);
    const socket = await connectToProxy(proxy, rules);
    socket.write(`${lines.join("\r\n")}\r\n\r\n`);
    status = await tunnelStatus(socket, rules.signal);
    if (status >= 200 && status < 300) return socket;
    socket.destroy();
    rules.signal.throwIfAborted();
    if (status < 500) break;
  }
  if (status === 0) throw new ProxyError(`the proxy ${proxy.url.host} gave no HTTP answer`);
  const hint = status < 500 && rules.egress?.proxyChecksTargets !== true
    ? "; if it only accepts host names or no tunnel to this port, set egress.proxyChecksTargets"
    : "";
  throw proxyRefusal(proxy, status, ` to CONNECT ${targets.join(", ")} port ${port}${hint}`);
}

/** The status of the answer to CONNECT; 0 if there is none, or the signal aborts. */
function tunnelStatus(socket: Socket, signal: AbortSignal): Promise<number> {
  return new Promise((resolve) => {
    let head = "";
    const end = () => {
      socket.off("data", read).off("close", end);
      signal.removeEventListener("abort", end);
      resolve(Number(/^HTTP\/1\.[01] (\d{3})[^]*\n\r?\n/.exec(head)?.[1] ?? 0));
    };
    const read = (chunk: Uint8Array) => {
      head += new TextDecoder().decode(chunk);
      if (/\n\r?\n/.test(head) || head.length > TUNNEL_ANSWER_CHARS_MAX) end();
    };
    socket.on("data", read).on("close", end);
    signal.addEventListener("abort", end);
    if (signal.aborted) end();
  });
}

/** The checked addresses of `host` for a proxy, IPv4 first because more proxies reach it. */
function targetsOf(host: string, { allows, signal }: ConnectionRules): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const stop = () => reject(signal.reason);
    signal.addEventListener("abort", stop);
    checkedAddresses(host, allows).then((found) => {
      resolve(found.toSorted((a, b) => a.family - b.family).map(({ address }) => address));
    }, (error) => {
      const hint = "if only the proxy can resolve names, set egress.proxyChecksTargets";
      const isRefusal = error instanceof AddressRefusedError;
      reject(isRefusal ? error : new ProxyError(`${error.message}; ${hint}`));
    }).finally(() => signal.removeEventListener("abort", stop));
  });
}

/** A resolver for direct connections. */
function checkedLookup(allows: ConnectionRules["allows"]): LookupFunction {
  return (host, { all }, callback) => {
    checkedAddresses(host, allows).then((found) => {
      if (all) callback(null, found);
      else callback(null, found[0]?.address ?? "", found[0]?.family);
    }, (error) => callback(error, ""));
  };
}

/** The addresses of `host`, if every one of them is allowed (builtin.U1). */
async function checkedAddresses(
  host: string,
  allows: ConnectionRules["allows"],
): Promise<LookupAddress[]> {
  const found = await builtinModule("node:dns").promises.lookup(host, { all: true });
  const bad = found.find(({ address }) => !allows(address));
  if (bad !== undefined) throw refused(host, bad.address);
  return found;
}

function refused(host: string, address: string): AddressRefusedError {
  return new AddressRefusedError(
    `${host} is ${
      host === address ? "" : `at ${address}, `
    }not a public address; the operator can allow it with executors.http.allowPrivate`,
  );
}
