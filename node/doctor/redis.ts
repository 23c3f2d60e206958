/**
 * Redis: checks the servers as a starting node does, and their memory, replicas, distance and clocks. Writes nothing.
 * @module
 */
import type { Config } from "../../config/schema.ts";
import type { Redis } from "../../runtime/deps.ts";
import { parseRedisUrl } from "../../runtime/store/redis/link/address.ts";
import { RedisCalls } from "../../runtime/store/redis/link/calls.ts";
import { clientFor, connectAll } from "../../runtime/store/redis/link/connection.ts";
import { credentialOptions } from "../../runtime/store/redis/link/credentials.ts";
import { faultOf } from "../../runtime/store/redis/link/faults.ts";
import {
  checkScripts,
  checkServer,
  hasStore,
  primariesOf,
} from "../../runtime/store/redis/link/store_check.ts";
import { error, type Findings, mebibytes, NO_STORE, ok, reasonOf, warning } from "./finding.ts";

/** Jobs start by the node's clock, so this much early or late, ms. */
const SKEW_MS_MAX = 500;
/** Every step of a job waits for one round trip, ms. */
const ROUND_TRIP_MS_MAX = 10;
const MEMORY_SHARE_MAX = 0.8;

/** Throws what keeps it from connecting. */
export async function* checkRedis({ store, shards }: Config, wallMs: () => number): Findings {
  const address = parseRedisUrl(store.url);
  if (address.kind === "cluster" && store.durability === "replicated") {
    yield error("store.durability", "replicated needs redis:// or redis-sentinel://");
  }
  const client = clientFor(address, credentialOptions(store, () => {}));
  const calls = new RedisCalls(client, null);
  try {
    await connectAll([client]);
    for (const server of primariesOf(client)) {
      yield* checkSettings(server, store);
      yield* checkClock(server, wallMs);
    }
    await checkScripts(client);
    const exists = await hasStore(client, { shards, groups: store.groups });
    yield exists ? ok("store", "Redis has a suitable replica") : NO_STORE;
  } catch (thrown) {
    throw faultOf("store.open", calls.refusal ?? thrown, { writes: false });
  } finally {
    calls.close();
  }
}

async function* checkSettings(server: Redis, { durability }: Config["store"]): Findings {
  const info = await server.info();
  const number = (name: string) => Number(new RegExp(`^${name}:(\\d+)`, "m").exec(info)?.[1]);
  const warnings: string[] = [];
  try {
    await checkServer(server, (message) => warnings.push(message));
  } catch (thrown) {
    yield error("store", reasonOf(thrown));
  }
  for (const message of warnings) yield warning("store", message);
  // Upstash keeps its data on disk, and reports their size and its limit under other names.
  const [used, most, limit] = number("max_data_size") > 0
    ? [number("total_data_size"), number("max_data_size"), "the database's size limit"]
    : [number("used_memory"), number("maxmemory"), "maxmemory"];
  if (most > 0 && used > MEMORY_SHARE_MAX * most) {
    yield warning(
      "store",
      `Redis uses ${mebibytes(used)} of ${mebibytes(most)}, and rejects jobs when it is ` +
        `full: raise ${limit}, or shorten retention`,
    );
  }
  if (/^(aof_last_write|rdb_last_bgsave)_status:err/m.test(info)) {
    yield error("store", "Redis can't write to its disk: see its log");
  }
  if (durability === "replicated" && number("connected_slaves") === 0) {
    yield error("store.durability", "Redis has no replica, so submissions get 504: add one");
  }
}

/** By the fastest of some round trips, as NTP does. */
async function* checkClock(server: Redis, wallMs: () => number): Findings {
  let [tripMs, aheadMs] = [Infinity, 0];
  for (let round = 0; round < 10; round++) {
    const sentMs = wallMs();
    const [seconds, micros] = await server.time();
    const tookMs = wallMs() - sentMs;
    if (tookMs >= tripMs) continue;
    tripMs = tookMs;
    aheadMs = sentMs + tookMs / 2 - (Number(seconds) * 1_000 + Number(micros) / 1_000);
  }
  if (tripMs > ROUND_TRIP_MS_MAX) {
    yield warning("store", `Redis takes ${tripMs} ms to answer: run it closer to the nodes`);
  }
  const skew = `${(Math.abs(aheadMs) / 1_000).toFixed(1)} s ${aheadMs > 0 ? "ahead of" : "behind"}`;
  yield Math.abs(aheadMs) - tripMs / 2 > SKEW_MS_MAX
    ? warning(
      "clock",
      `${skew} Redis's, so jobs may start early or late: synchronize both with NTP`,
    )
    : ok("clock", "agrees with Redis's");
}
