/**
 * Address: the URLs of the three kinds of Redis that can hold a store.
 *
 *     redis://[USER:PASSWORD@]HOST:PORT[/DB]                      one server
 *     redis-sentinel://[USER:PASSWORD@]HOST:PORT,…/NAME[/DB]      the primary that Sentinels call NAME
 *     redis-cluster://[USER:PASSWORD@]HOST:PORT,…                 a Redis Cluster, through any of its nodes
 *
 * With `rediss` in place of `redis` every connection goes through TLS. Sentinels have credentials of their own:
 * `?sentinelUsername=USER&sentinelPassword=PASSWORD` at the end.
 *
 * The platform's parser refuses a URL with several hosts, hence this one. Passwords are percent-decoded; no message
 * repeats any of the text (redis.RS2).
 * @module
 */
import { Fault } from "../../../fault.ts";
import { checkedSingleUrl, unknownParameter } from "./single_url.ts";

/** The address of one server. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Absent ones are not sent. */
export interface Credentials {
  readonly username?: string;
  readonly password?: string;
}

/** A parsed address; a single server's URL is checked, and left to the client. */
export type RedisAddress =
  | { readonly kind: "single"; readonly url: string }
  | {
    readonly kind: "sentinel";
    readonly sentinels: readonly HostPort[];
    readonly name: string;
    readonly db: number;
    readonly credentials: Credentials;
    readonly sentinelCredentials: Credentials;
    readonly tls: boolean;
  }
  | {
    readonly kind: "cluster";
    readonly nodes: readonly HostPort[];
    readonly credentials: Credentials;
    readonly tls: boolean;
  };

const SINGLE = /^rediss?:\/\/[^/]/;
const SEVERAL =
  /^redis(s?)-(sentinel|cluster):\/\/(?:([^:@/]*)(?::([^@/]*))?@)?([^@/?]+)(?:\/([^/?]+))?(?:\/(\d+))?(?:\?(.*))?$/;
const SENTINEL_PARAMETER = /^sentinel(Username|Password)=([^=]*)$/;
const HOST = /^(\[[0-9a-fA-F:]+\]|[^:[\]]+):(\d{1,5})$/;

/** The address in `url`; throws a `mismatch` Fault (`store.open`) that names the expected form. */
export function parseRedisUrl(url: string): RedisAddress {
  if (SINGLE.test(url) && URL.canParse(url)) return { kind: "single", url: checkedSingleUrl(url) };
  const [, secure, kind, username, password, hosts = "", name, db = "0", query] =
    SEVERAL.exec(url) ?? [];
  const [tls, credentials] = [secure === "s", credentialsOf(username, password)];
  // After an @, the query may be the rest of a password.
  if (query && !query.includes("@")) {
    const known = kind === "sentinel" ? ["sentinelUsername", "sentinelPassword"] : [];
    const unknown = new URLSearchParams(query).keys().find((one) => !known.includes(one));
    if (unknown !== undefined) throw unknownParameter(unknown, known);
  }
  if (kind === "sentinel" && name !== undefined) {
    const sentinelCredentials = sentinelCredentialsOf(query);
    const sentinels = hostsOf(hosts);
    return { kind, sentinels, name, db: Number(db), credentials, sentinelCredentials, tls };
  }
  if (kind === "cluster" && name === undefined && query === undefined) {
    return { kind, nodes: hostsOf(hosts), credentials, tls };
  }
  throw unreadable();
}

function sentinelCredentialsOf(query: string | undefined): Credentials {
  if (query === undefined) return {};
  const given = new Map<string, string | undefined>();
  for (const parameter of query.split("&")) {
    const [, name, value] = SENTINEL_PARAMETER.exec(parameter) ?? [];
    if (name === undefined || given.has(name)) throw unreadable();
    given.set(name, value);
  }
  return credentialsOf(given.get("Username"), given.get("Password"));
}

function hostsOf(text: string): HostPort[] {
  return text.split(",").map((part) => {
    const [, host, port] = HOST.exec(part) ?? [];
    if (host === undefined || Number(port) < 1 || Number(port) > 65_535) throw unreadable();
    return { host: host.replace(/^\[|\]$/g, ""), port: Number(port) };
  });
}

function credentialsOf(username: string | undefined, password: string | undefined): Credentials {
  try {
    return {
      ...(username ? { username: decodeURIComponent(username) } : {}),
      ...(password ? { password: decodeURIComponent(password) } : {}),
    };
  } catch {
    throw unreadable();
  }
}

function unreadable(): Fault {
  const message = "the store's address is invalid: use redis://HOST:PORT/DB, " +
    "redis-sentinel://HOST:PORT,HOST:PORT/NAME or redis-cluster://HOST:PORT,HOST:PORT (rediss… " +
    "for TLS), and percent-encode special characters in the password";
  return new Fault("store.open", "mismatch", { message });
}
