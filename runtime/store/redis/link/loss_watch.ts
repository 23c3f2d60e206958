/**
 * LossWatch: finds the primaries that may evict jobs, or would lose them in a restart, at the start and from then on.
 *
 * Intuition: a replica stands in for an append-only file, and is there to let work go on when one server is down. But a
 * Redis whose replica is down soon looks like one that never had any. So the store remembers the servers that have
 * relied on a replica, by an id that lasts until they restart.
 *
 * Invariant: redis.LW1. Only what a server says of itself is held against it.
 * @module
 */
import { Cluster, type Redis } from "../../../deps.ts";
import { Fault } from "../../../fault.ts";
import { REDIS_SETTINGS_CHECK_MS } from "../../../limits.ts";
import { systemClock } from "../../../system/system_clock.ts";
import { withWaiver } from "../../../data_loss.ts";
import type { RedisClient } from "./connection.ts";
import { primariesOf } from "./store_check.ts";

/** The set of those servers' `run_id`s. */
const REPLICATED_KEY = "{o0}replicated";

/** Despite its name, it also evicts keys without an expiry. */
const UPSTASH_POLICY = "optimistic-volatile";

/** Editing the file alone would lose the data: a Redis that starts with `appendonly yes` ignores its snapshot. */
const TURN_FILE_ON = "run CONFIG SET appendonly yes, and add that setting to its configuration";

/** A way in which a server can lose jobs. */
export interface Risk {
  /** What can be lost, and the cure. It names no host. */
  readonly text: string;
  /** Such a server is refused, unless the loss is accepted. */
  readonly isGrave: boolean;
}

export interface LossOptions {
  readonly acceptDataLoss?: boolean;
  readonly warn: (message: string) => void;
}

/** One per store that writes. */
export class LossWatch {
  #refusal: string | undefined;
  #told: ReadonlySet<string> = new Set();
  #nextMs = 0;

  constructor(private readonly redis: RedisClient, private readonly options: LossOptions) {}

  /** Why new work is refused now, with the cure; undefined: it isn't. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** When the store is opened; rejects with a `Fault` if a primary is refused. */
  async begin(): Promise<void> {
    const found = (await Promise.all(this.#askAll())).flat();
    const refused = found.filter(({ refusal }) => refusal !== undefined);
    if (refused.length > 0) {
      const message = refused.map(({ message }) => message).join(". ");
      throw new Fault("store.open", "mismatch", { message });
    }
    this.#tell(found);
  }

  /** Asks the primaries again if that is due. Never rejects. */
  async check(): Promise<void> {
    if (systemClock.monotonicMs() < this.#nextMs) return;
    const answers = await Promise.allSettled(this.#askAll());
    const found = answers.flatMap((one) => one.status === "fulfilled" ? one.value : []);
    const refusal = found.find((one) => one.refusal !== undefined)?.refusal;
    const isComplete = answers.length > 0 && answers.every(({ status }) => status === "fulfilled");
    // The server that is silent may be the one that was refused.
    if (refusal === undefined && !isComplete) return;
    this.#refusal = refusal;
    this.#tell(found);
  }

  #askAll(): Promise<Verdict[]>[] {
    this.#nextMs = systemClock.monotonicMs() + REDIS_SETTINGS_CHECK_MS;
    return primariesOf(this.redis).map(async (server) => {
      const risks = await risksOf(server, this.redis, { remembers: true });
      return risks.map(({ text, isGrave }) => {
        const refusal = isGrave && !this.options.acceptDataLoss ? withWaiver(text) : undefined;
        return { refusal, message: located(refusal ?? text, server, this.redis) };
      });
    });
  }

  /** Warns once of each risk, for as long as it lasts. */
  #tell(found: readonly Verdict[]): void {
    const messages = new Set(found.map(({ message }) => message));
    for (const message of messages.difference(this.#told)) this.options.warn(message);
    this.#told = messages;
  }
}

interface Verdict {
  readonly refusal: string | undefined;
  /** For the operator. */
  readonly message: string;
}

/** Adds to a message about `server` which one it is, if `redis` has several. */
export function located(message: string, { options }: Redis, redis: RedisClient): string {
  return redis instanceof Cluster
    ? `${message} (primary ${options.host}:${options.port})`
    : message;
}

/** The risks of `server`, a primary of `redis`. `remembers`: it may write to the store. */
export async function risksOf(
  server: Redis,
  redis: RedisClient,
  { remembers }: { readonly remembers: boolean },
): Promise<Risk[]> {
  // Only these sections, because idle nodes ask, too.
  const [memory, persistence] = await Promise.all([
    server.info("memory"),
    server.info("persistence"),
  ]);
  const risks = [evictionRisk(fieldOf(memory, "maxmemory_policy"))];
  if (fieldOf(persistence, "aof_enabled") === "0") {
    risks.push(await restartRisk(await server.info(), redis, remembers));
  }
  return risks.filter((risk) => risk !== undefined);
}

function evictionRisk(policy: string | undefined): Risk | undefined {
  // `volatile-…` only evicts keys with an expiry, which this store never sets.
  if (policy === undefined || policy === "noeviction" || policy.startsWith("volatile-")) return;
  const cure = policy === UPSTASH_POLICY
    ? "turn off Eviction in the Upstash console"
    : "set maxmemory-policy noeviction";
  return { text: `Redis may evict jobs (maxmemory-policy ${policy}): ${cure}`, isGrave: true };
}

/** Of a server without an append-only file. */
async function restartRisk(
  info: string,
  redis: RedisClient,
  remembers: boolean,
): Promise<Risk | undefined> {
  const connected = fieldOf(info, "connected_slaves");
  // Upstash keeps its data on disks of its own. A replica is a primary that has just been replaced.
  const isExempt = fieldOf(info, "upstash_version") || fieldOf(info, "role") === "slave";
  if (isExempt || connected === undefined) return;
  // A backup with `redis-cli --rdb` is listed as a replica, but without a port.
  const hasReplica = Number(connected) > (info.match(/^slave\d+:.*\bport=0,/gm)?.length ?? 0);
  const id = fieldOf(info, "run_id") ?? "";
  if (hasReplica || wasPromoted(info)) {
    // A full Redis refuses this, and a later check repeats it.
    if (remembers) await redis.sadd(REPLICATED_KEY, id).catch(() => {});
  } else if (!await redis.sismember(REPLICATED_KEY, id)) {
    const text = "Redis has neither an append-only file nor a replica, so its restart loses " +
      `jobs: ${TURN_FILE_ON}`;
    return { text, isGrave: true };
  }
  const text = hasReplica
    ? "Redis has no append-only file, so if it restarts before a failover, it loses jobs and " +
      `empties its replicas: ${TURN_FILE_ON}`
    : "Redis has no append-only file, and its replica is missing, so its restart loses " +
      `jobs: bring the replica back, or ${TURN_FILE_ON}`;
  return { text, isGrave: false };
}

/** Since Redis 7, a server that has loaded a snapshot has a second offset, too, but has received nothing. */
function wasPromoted(info: string): boolean {
  return Number(fieldOf(info, "second_repl_offset")) >= 0 &&
    fieldOf(info, "total_net_repl_input_bytes") !== "0";
}

function fieldOf(info: string, name: string): string | undefined {
  return new RegExp(`^${name}:(\\S+)`, "m").exec(info)?.[1];
}
