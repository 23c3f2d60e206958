/**
 * Connection: the client of one server, of a primary behind Sentinels, or of a Redis Cluster.
 *
 * Invariant: redis.RS3. The client never sends a command twice: a command that was interrupted is an error, because the
 * answer to a repeated write would not tell the outcome of the first.
 * redis.RS6. A connection that is silent for `REDIS_CALL_MS` while an answer is due is closed: a machine without power
 *   closes nothing.
 * @module
 */
import type { Socket } from "node:net";
import { serverCheck } from "../../../server_check_driver.ts";
import { systemClock } from "../../../system/system_clock.ts";
import { deadline } from "../../../async.ts";
import { exponentialBackoff } from "../../../backoff.ts";
import { Cluster, Redis } from "../../../deps.ts";
import { unreachable } from "../../../fault.ts";
import {
  REDIS_CALL_MS,
  REDIS_LOADING_LOOK_MS,
  REDIS_OPEN_MS,
  REDIS_RECONNECT_MAX_MS,
  REDIS_SENTINEL_MS,
  STORE_RETRY_MIN_MS,
} from "../../../limits.ts";
import type { RedisAddress } from "./address.ts";
import type { CredentialOptions } from "./credentials.ts";
import { refusalCode } from "./faults.ts";
import { TIME_LIMITS } from "./time_limits.ts";
import { SCRIPTS } from "../scripts.ts";

/** The client that the driver needs; scripts are further methods of it. */
export type RedisClient = Redis | Cluster;

const scripts = Object.fromEntries(
  Object.entries(SCRIPTS).map(([name, lua]) => [name, { lua, numberOfKeys: 2 }]),
);

function pauseMs(times: number): number {
  return exponentialBackoff(times, {
    minTimeout: STORE_RETRY_MIN_MS,
    maxTimeout: REDIS_RECONNECT_MAX_MS,
  });
}

/** Options of every connection to a server that holds jobs. */
const CONNECTION = {
  autoResendUnfulfilledCommands: false, // (redis.RS3)
  connectTimeout: REDIS_CALL_MS,
  ...TIME_LIMITS, // (redis.RS6)
  // Otherwise it waits for as long as a Redis that loads its data expects to need.
  maxLoadingRetryTime: REDIS_LOADING_LOOK_MS,
  // Otherwise a server could make the client lengthen these limits and switch its connection.
  maintNotifications: "disabled",
} as const;

const OPTIONS = {
  ...CONNECTION,
  lazyConnect: true,
  enableOfflineQueue: false,
  maxRetriesPerRequest: 0,
  scripts,
  retryStrategy: pauseMs,
  // The primary has become a replica: reconnecting finds the new one. The command itself fails.
  reconnectOnError: (error: Error) => refusalCode(error.message) === "READONLY",
} as const;

// A TLS connection that a server refuses reports two errors. The client only listens for one, and the other would end
// the process. It makes further clients itself, for Sentinels and clusters, so this is done for all of them.
const SOCKET = Symbol("socket");
Object.defineProperty(Redis.prototype, "stream", {
  configurable: true,
  get() {
    return this[SOCKET];
  },
  set(socket: Socket | undefined) {
    this[SOCKET] = socket?.on("error", (error) => {
      // Those that only ask where the primaries are would report "Connection is closed" instead.
      if (this.options.enableReadyCheck === false) this.flushQueue(error);
    });
  },
});

/** A client for `address`, not yet connected. */
export function clientFor(address: RedisAddress, fromFiles: CredentialOptions = {}): RedisClient {
  const secure = () => ({ tls: fromFiles.tls ?? { checkServerIdentity: serverCheck() } });
  switch (address.kind) {
    case "single": {
      const redis = new Redis(address.url, OPTIONS);
      // Afterwards: the empty password of `redis://USER@HOST` would win over an option.
      Object.assign(redis.options, fromFiles);
      // The client may have taken authorities from the URL.
      const { tls } = redis.options;
      if (tls && !fromFiles.tls) redis.options.tls = { ...tls as object, ...secure().tls };
      return redis;
    }
    case "sentinel": {
      const { sentinels, name, db, credentials, sentinelCredentials, tls } = address;
      const { username, password } = sentinelCredentials;
      return new Redis({
        ...OPTIONS,
        ...credentials,
        sentinels: [...sentinels],
        name,
        db,
        ...(username !== undefined && { sentinelUsername: username }),
        ...(password !== undefined && { sentinelPassword: password }),
        // A Sentinel that hangs must not delay the next one.
        sentinelCommandTimeout: REDIS_SENTINEL_MS,
        sentinelRetryStrategy: pauseMs,
        ...(tls && { ...secure(), sentinelTLS: secure().tls, enableTLSForSentinelMode: true }),
        ...fromFiles,
      });
    }
    case "cluster":
      return hearRefusals(
        new Cluster([...address.nodes], {
          lazyConnect: true,
          enableOfflineQueue: false,
          scripts,
          clusterRetryStrategy: pauseMs,
          retryDelayOnFailover: 0, // (redis.RS3)
          // The caller tries again: waiting here would end as a write of unknown outcome.
          retryDelayOnClusterDown: 0,
          redisOptions: {
            ...address.credentials,
            ...CONNECTION,
            ...(address.tls && secure()),
            ...fromFiles,
          },
          // Certificates are issued for names.
          ...(address.tls && { dnsLookup: (host, done) => done(null, host) }),
        }),
      );
    default:
      return unreachable(address);
  }
}

/**
 * While a slot moves, the client sends ASKING to its new primary before each command and ignores the answer. When the
 * connection breaks meanwhile, the command reports it to its caller; the unhandled rejection of ASKING must not end the
 * process.
 */
function hearRefusals(cluster: Cluster): Cluster {
  cluster.on("+node", (primary: Redis) => {
    const asking = primary.asking.bind(primary);
    primary.asking = () => {
      const answer = asking();
      answer.catch(() => {});
      return answer;
    };
  });
  return cluster;
}

/** The client of the primary that has `slot`, as far as `redis` knows. */
export function primaryOf(redis: RedisClient, slot: number): Redis | undefined {
  if (redis instanceof Redis) return redis;
  const address = redis.slots[slot]?.[0];
  return redis.nodes("master").find(({ options }) => `${options.host}:${options.port}` === address);
}

/** The IP address and port that a client is connected to. */
export function serverOf({ stream }: Redis): string {
  return `${stream.remoteAddress} ${stream.remotePort}`;
}

/** Tells whether a client is connected to `server`: a host name or an IP address, a space, and a port. */
export function isConnectedTo(client: Redis, server: string): boolean {
  // The event `lookup` has the name too, but Deno may emit that before the client has the socket.
  const { _host: host, remotePort } = client.stream as Socket & { _host?: string | null };
  return server === serverOf(client) || server === `${host} ${remotePort}`;
}

/** Connects, or rejects after `REDIS_OPEN_MS`: the client of a cluster would otherwise try for ever. */
export async function connectAll(clients: readonly RedisClient[]): Promise<void> {
  const connected = Promise.all(clients.map((client) => client.connect()));
  await deadline(connected, REDIS_OPEN_MS, { clock: systemClock });
}

/** A further client of the same server, not yet connected. It never reconnects, and its calls reject with its errors. */
export function duplicateOf(redis: Redis): Redis {
  const never = () => null;
  return redis.duplicate({
    lazyConnect: true,
    enableReadyCheck: false,
    retryStrategy: never,
    sentinelRetryStrategy: never,
  }).on("error", () => {});
}

/** Asks on a connection of its own, which sends nothing large to begin with. A Redis Cluster is asked on the usual ones. */
export async function askAside<Answer>(
  redis: RedisClient,
  ask: (redis: RedisClient) => Promise<Answer>,
): Promise<Answer> {
  if (!(redis instanceof Redis)) return await ask(redis);
  const own = duplicateOf(redis);
  try {
    await deadline(own.connect(), REDIS_CALL_MS, { clock: systemClock });
    return await ask(own);
  } finally {
    own.disconnect();
  }
}
