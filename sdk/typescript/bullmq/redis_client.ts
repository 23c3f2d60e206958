/**
 * OwnRedis: what `queue.client` gives: the Redis of the application's `connection`, for its own keys.
 * @module
 */
import { EventEmitter } from "node:events";
import { loadRedis } from "./deps.ts";
import { NotSupportedError, warnOnce } from "./differences.ts";
import type { RedisClient, RedisOptions } from "./options.ts";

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
  ...FIGURES.map((name) => `${name}:0`),
].join("\r\n");

/** The usual ones say what is wrong. Others must be absent, because libraries tell clients apart by their methods. */
const COMMANDS = "del eval exists get hget hgetall hset incr keys publish sadd scan set setex zadd"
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
  /** Set if the connection was opened here. */
  #opened: RedisClient;
  #isClosed = false;

  constructor(
    private readonly connection: RedisOptions | undefined,
    private readonly owner: Owner,
  ) {}

  /** A client that the application has given stays open. */
  close(): void {
    this.#isClosed = true;
    if (this.#opened?.status === "ready") this.#opened.quit().catch(() => {});
    else this.#opened?.disconnect();
  }

  #get(): Promise<RedisClient> {
    warnOnce("database");
    return this.#client ??= this.#open();
  }

  async #open(): Promise<RedisClient> {
    const { connection, owner } = this;
    if (typeof connection?.["duplicate"] === "function") return connection;
    if (!connection || /^https?:/i.test(connection.url ?? "")) {
      return withoutRedis(connection, owner);
    }
    const Redis = await loadRedis<RedisClient>();
    const { url, ...options } = connection;
    const make = () =>
      this.#opened = new Redis(...url ? [url] : [], { ...options, lazyConnect: true })
        .on("error", (error: unknown) => owner.emit("error", error));
    make();
    if (this.#isClosed) this.close();
    else {
      // The application may have shut its Redis down since it moved. Then only a command tries again.
      await this.#opened.connect().catch(
        () => (this.#opened.disconnect(), this.#isClosed || make()),
      );
    }
    return this.#opened;
  }
}

/** It serves health checks and dashboards, which also pass it on as a `connection`. */
function withoutRedis(connection: RedisOptions | undefined, owner: Owner): RedisClient {
  const refuse = (name: string) => () =>
    Promise.reject(
      new NotSupportedError("redis", `\`client.${name}\` without a Redis in \`connection\``),
    );
  return Object.assign(
    new EventEmitter(),
    Object.fromEntries(COMMANDS.map((name) => [name, refuse(name)])),
    {
      url: connection?.url,
      key: connection?.key,
      status: "ready",
      ping: () => owner.waitUntilReady().then(() => "PONG"),
      info: () => Promise.resolve(NO_INFO),
    },
  );
}
