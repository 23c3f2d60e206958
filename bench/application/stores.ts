/**
 * Stores: an empty store of each kind, on a server of its own.
 *
 * @module
 */
import { MongoProcess } from "../../tests/support/mongo_process.ts";
import { PostgresProcess } from "../../tests/support/postgres_process.ts";
import { RedisCluster } from "../../tests/support/redis_cluster.ts";
import { DURABILITY, startRedis } from "../harness/redis.ts";
import { PROJECT } from "./project.ts";

/** A running store. Disposing of it stops the server and deletes the data. */
export interface Store extends AsyncDisposable {
  readonly url: string;
  /** Its server, whose processor time counts with that of its children. */
  readonly pids: readonly number[];
  /** Those of its servers, if they are Redis. */
  readonly redisPorts?: readonly number[];
  /** The flags that a node needs for it. */
  readonly flags?: readonly string[];
}

/** PostgreSQL with its default settings: the tests turn this one off. */
export const DURABLE_POSTGRES = { settings: { fsync: "on" } } as const;

/** Starts a store, by its name on the command line. */
export const STORES = {
  async redis() {
    const redis = await startRedis();
    if (redis === undefined) throw new Error("this benchmark needs redis-server on this machine");
    return {
      url: `redis://127.0.0.1:${redis.port}`,
      pids: [redis.pid],
      redisPorts: [redis.port],
      [Symbol.asyncDispose]: redis.stop,
    };
  },
  async postgres() {
    // Each worker of graphile-worker has connections of its own.
    const settings = { ...DURABLE_POSTGRES.settings, max_connections: 300 };
    const server = await PostgresProcess.start({ settings });
    return {
      url: server.url,
      pids: [server.pid],
      [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
    };
  },
  async sqlite() {
    // Not the system's temporary folder, which may be in memory.
    const dir = await Deno.makeTempDir({ dir: "data", prefix: "bench-store-" });
    const url = `sqlite:${await Deno.realPath(dir)}/orrery.db`;
    return { url, pids: [], [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
  },
  async mongodb() {
    const server = await MongoProcess.start([], { parent: "data" });
    return {
      url: server.url,
      pids: [server.pid],
      [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
    };
  },
} satisfies Record<string, () => Promise<Store>>;

export type StoreName = keyof typeof STORES;

/** Starts a Redis Cluster with a storage group for each primary. */
export async function startRedisCluster(primaries: number): Promise<Store> {
  const config = `${PROJECT}/groups.json`;
  await Deno.writeTextFile(config, JSON.stringify({ store: { groups: primaries } }));
  const cluster = await RedisCluster.start(primaries, () => DURABILITY);
  return {
    url: cluster.url,
    pids: cluster.primaries.map(({ pid }) => pid),
    redisPorts: cluster.primaries.map(({ port }) => port),
    flags: ["--config", config],
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}
