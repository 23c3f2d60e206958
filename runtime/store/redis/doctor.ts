/**
 * Doctor: checks the servers as a starting node does, and their memory, replicas, distance and clocks. Writes nothing.
 * @module
 */
import type { Redis } from "../../deps.ts";
import type { ExamineRequest } from "../open_request.ts";
import { parseRedisUrl } from "./link/address.ts";
import { RedisCalls } from "./link/calls.ts";
import { clientFor, connectAll, type RedisClient } from "./link/connection.ts";
import { credentialOptions } from "./link/credentials.ts";
import { faultOf } from "./link/faults.ts";
import { located, risksOf } from "./link/loss_watch.ts";
import { waitsForReplicas } from "./link/replicated_commits.ts";
import { checkScripts, checkServer, hasStore, primariesOf } from "./link/store_check.ts";
import {
  error,
  type Findings,
  mebibytes,
  NO_STORE,
  note,
  ok,
  reasonOf,
  warning,
} from "../../finding.ts";
import { withWaiver } from "../../data_loss.ts";
import type { StoreSettings } from "../kind.ts";
import { checkServerClock } from "../server_clock_driver.ts";

const MEMORY_SHARE_MAX = 0.8;

/** Throws what keeps it from connecting. */
export async function* examine({ store, shards, wallMs }: ExamineRequest): Findings {
  const address = parseRedisUrl(store.url);
  const client = clientFor(address, credentialOptions(store, () => {}));
  const calls = new RedisCalls(client, null);
  try {
    await connectAll([client]);
    const servers = new Set<string>();
    for (const server of primariesOf(client)) {
      const info = await server.info();
      servers.add(described(info, waitsForReplicas(address, store.durability)));
      yield* checkRisks(server, client, store);
      yield* checkSettings(server, info, store);
      yield* checkServerClock({ title: "Redis", serverMs: () => timeOf(server), wallMs });
    }
    await checkScripts(client);
    const exists = await hasStore(client, { shards, groups: store.groups });
    yield* exists ? [...servers].map((text) => ok("store", text)) : [NO_STORE];
  } catch (thrown) {
    throw faultOf("store.open", calls.refusal ?? thrown, { writes: false });
  } finally {
    calls.close();
  }
}

/** The replicas that have got the primary's data; undefined: the server doesn't tell. */
function replicasIn(info: string): number | undefined {
  const connected = /^connected_slaves:(\d+)/m.exec(info)?.[1];
  const copying = info.match(/^slave\d+:.*state=(?!online)/gm)?.length ?? 0;
  return connected === undefined ? undefined : Number(connected) - copying;
}

function described(info: string, waits: boolean): string {
  // Valkey also reports the version of Redis that it began with.
  const valkey = /^valkey_version:(\S+)/m.exec(info)?.[1];
  const redis = /^redis_version:(\S+)/m.exec(info)?.[1] ?? "";
  const server = valkey ? `Valkey ${valkey}` : `Redis ${redis}`.trim();
  const replicas = replicasIn(info);
  if (replicas === undefined) return `${server}, which doesn't tell whether it has replicas`;
  if (replicas === 0) return `${server} with no replica`;
  const risk = waits
    ? ""
    : '; a failover can lose the last writes, unless store.durability is "replicated"';
  return `${server} with ${replicas} replica${replicas === 1 ? "" : "s"}${risk}`;
}

async function* checkRisks(
  server: Redis,
  client: RedisClient,
  { acceptDataLoss }: StoreSettings,
): Findings {
  for (const { text, isGrave } of await risksOf(server, client, { remembers: false })) {
    if (acceptDataLoss) yield note("store", located(text, server, client));
    else if (isGrave) yield error("store", located(withWaiver(text), server, client));
    else yield warning("store", located(text, server, client));
  }
}

async function* checkSettings(
  server: Redis,
  info: string,
  { durability }: StoreSettings,
): Findings {
  const number = (name: string) => Number(new RegExp(`^${name}:(\\d+)`, "m").exec(info)?.[1]);
  try {
    await checkServer(server);
  } catch (thrown) {
    yield error("store", reasonOf(thrown));
  }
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
  if (durability === "replicated" && replicasIn(info) === 0) {
    yield error(
      "store.durability",
      "Redis has no replica, so submissions get 504: add one, or let it finish copying",
    );
  }
}

async function timeOf(server: Redis): Promise<number> {
  const [seconds, micros] = await server.time();
  return Number(seconds) * 1_000 + Number(micros) / 1_000;
}
