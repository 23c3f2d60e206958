/**
 * Store: a site's store, whose servers all run on one machine.
 * @module
 */
import { MongoProcess } from "../support/mongo_process.ts";
import { PostgresProcess } from "../support/postgres_process.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { RedisWithSentinel } from "../support/redis_with_sentinel.ts";
import type { TestMachine } from "../support/test_network.ts";

export type StoreName = "redis" | "postgres" | "mongodb" | "sentinel";
export type Store = RedisProcess | PostgresProcess | MongoProcess | RedisWithSentinel;

export function startStore(name: StoreName, machine: TestMachine): Promise<Store> {
  switch (name) {
    case "redis":
      return RedisProcess.start([], machine);
    case "postgres":
      return PostgresProcess.start({ machine });
    case "mongodb":
      return MongoProcess.start([], { machine });
    case "sentinel":
      return RedisWithSentinel.start({ machine });
  }
}
