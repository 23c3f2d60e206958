/**
 * OwnRedis: what `queue.client` gives: the Redis of the application's `connection`, for its own keys.
 * @module
 */
import { EventEmitter } from "node:events";
import { databaseOf } from "./databases.ts";
import { loadRedis } from "./deps.ts";
import { NotSupportedError } from "./differences.ts";
import { watchReplies } from "./given_client.ts";
import { KeyGuard } from "./key_guard.ts";
import { isOfQueue, ownerIdOf, queueKeyOf } from "./keys.ts";
import type { RedisClient, RedisOptions } from "./options.ts";
import { withObjectOptions } from "./redis_commands.ts";

/** The figures that dashboards read from `INFO`. */
const FIGURES = [
  "tcp_port",
  "uptime_in_seconds",
  "used_memory",
  "used_memory_peak",
  "total_system_memory",
  "mem_fragmentation_ratio",
  "connected_clients",
  "blocked_clients",
];
const NO_INFO = [
  "redis_version:none",
  "redis_mode:Orrery",
  "os:none",
  "used_memory_human:0B",
  ...FIGURES.map((name) => `${name}:0`),
].join("\r\n");

/** The usual ones say what is wrong. Others must be absent, because libraries tell clients apart by their methods. */
const COMMANDS = "del eval get hget hgetall hset incr keys publish sadd scan set setex type zadd"
  .split(" ");

interface Owner {
  emit(event: "error", error: unknown): unknown;
  waitUntilReady(): Promise<unknown>;
}

export class OwnRedis {
  /** Frameworks read every property of their providers, so nothing happens until it is awaited. */
  readonly client: Promise<RedisClient> = {
    then: (...reactions) => this.#get().then(...reactions),
    catch: (reaction) => this.#get().catch(reaction),
    finally: (reaction) => this.#get().finally(reaction),
    [Symbol.toStringTag]: "Promise",
  };
  #client: Promise<RedisClient> | undefined;
  #unconnected: Promise<RedisClient> | undefined;
  /** The clients that were made here. */
  readonly #made: RedisClient[] = [];
  #isClosed = false;

  constructor(
    private readonly connection: RedisOptions | undefined,
    private readonly owner: Owner,
  ) {
    watchReplies(connection);
  }

  /** A client that the application has given stays open. */
  close(): void {
    this.#isClosed = true;
    for (const redis of this.#made.splice(0)) {
      if (redis.status === "ready") redis.quit().catch(() => {});
      else redis.disconnect();
    }
  }

  /** For callers that rarely use the client. They must work without a Redis, and without the package ioredis. */
  unconnected(): Promise<RedisClient> {
    return this.#unconnected ??= this.#withoutConnecting() ??
      this.#make().then(
        awaitingFirstConnection,
        (error) => withoutRedis(this.connection, this.owner, error),
      );
  }

  #get(): Promise<RedisClient> {
    return this.#client ??= this.#withoutConnecting() ?? this.#open();
  }

  /** Undefined if `connection` has the options of a Redis. */
  #withoutConnecting(): Promise<RedisClient> | undefined {
    const { connection, owner } = this;
    if (typeof connection?.["duplicate"] === "function") {
      return Promise.resolve(withObjectOptions(connection));
    }
    const hasRedis = connection && !/^https?:/i.test(connection.url ?? "");
    return hasRedis ? undefined : Promise.resolve(withoutRedis(connection, owner));
  }

  async #open(): Promise<RedisClient> {
    const redis = await this.#make();
    if (this.#isClosed) return redis;
    // The application may have shut its Redis down since it moved. Then only a command tries again.
    return await redis.connect().then(() => redis, () => (redis.disconnect(), this.#make()));
  }

  async #make(): Promise<RedisClient> {
    const Redis = await loadRedis<RedisClient>();
    const { url, ...options } = this.connection!;
    const redis = new Redis(...url ? [url] : [], { ...options, lazyConnect: true })
      .on("error", (error: unknown) => this.owner.emit("error", error));
    this.#made.push(redis);
    if (this.#isClosed) this.close();
    return withObjectOptions(redis);
  }
}

/** With `enableOfflineQueue: false`, ioredis would reject the very command that makes it connect. */
function awaitingFirstConnection(redis: RedisClient): RedisClient {
  const { options } = redis;
  if (options?.enableOfflineQueue !== false) return redis;
  options.enableOfflineQueue = true;
  return redis.once("ready", () => options.enableOfflineQueue = false).once("close", () => {
    if (options.enableOfflineQueue) redis.flushQueue(new Error("Connection is closed."));
    options.enableOfflineQueue = false;
  });
}

/** It serves health checks and dashboards, which also pass it on as a `connection`. */
function withoutRedis(
  connection: RedisOptions | undefined,
  owner: Owner,
  reason?: unknown,
): RedisClient {
  const refuse = (name: string) => () =>
    Promise.reject(
      reason ??
        new NotSupportedError("redis", `\`client.${name}\` without a Redis in \`connection\``),
    );
  const guard = new KeyGuard(connection);
  const countOf = (text: unknown) => {
    const key = queueKeyOf(String(text));
    const isOfJob = key !== undefined && !isOfQueue(key) && ownerIdOf(key) === undefined;
    return isOfJob && reason === undefined ? guard.hasJob(key).then(Number) : refuse("exists")();
  };
  return Object.assign(
    new EventEmitter(),
    Object.fromEntries(COMMANDS.map((name) => [name, refuse(name)])),
    {
      url: connection?.url,
      key: connection?.key,
      db: databaseOf(connection).number,
      status: "ready",
      exists: async (...keys: unknown[]) =>
        (await Promise.all(keys.flat().map(countOf))).reduce((sum, one) => sum + one, 0),
      ping: (callback?: unknown) => {
        const answer = owner.waitUntilReady().then(() => "PONG");
        if (typeof callback === "function") {
          answer.then((pong) => callback(null, pong), (error) => callback(error));
        }
        return answer;
      },
      defineCommand(name: string) {
        Object.assign(this, { [name]: refuse(name) });
      },
      info: () => Promise.resolve(NO_INFO),
    },
  );
}
