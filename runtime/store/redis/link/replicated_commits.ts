/**
 * ReplicatedCommits: commits that are acknowledged when the replicas that could be promoted have them, too.
 *
 * Intuition: a connection that waits for a replica is blocked meanwhile, so commits have one of their own to each
 * primary: sessions are renewed however long replicas are unreachable.
 *
 * Invariants: redis.RC2. No job starts on a write that a replica which could be promoted lacks: its shard is acquired
 * again before that write is read back, and this must be confirmed, too.
 * redis.RC3. A batch that changes nothing writes all the same, because its outcomes may rest on unconfirmed writes, and
 * since Redis 7.2 WAIT covers only the connection's own.
 * @module
 */
import { Cluster, type Redis } from "../../../deps.ts";
import { Fault } from "../../../fault.ts";
import { REDIS_REPLICA_LOOK_MS } from "../../../limits.ts";
import { systemClock } from "../../../system/system_clock.ts";
import type { Durability } from "../../kind.ts";
import { slotOf } from "../group_mapping.ts";
import type { RedisAddress } from "./address.ts";
import { primaryOf, type RedisClient, serverOf } from "./connection.ts";
import { faultOf, refusalCode } from "./faults.ts";
import { ReplicaWait } from "./replica_wait.ts";
import type { SentinelReports } from "./sentinel_reports.ts";
import { primariesOf } from "./store_check.ts";

export interface ReplicatedOptions {
  /** The other client. */
  readonly reading: RedisClient;
  /** Without a replica, nothing is acknowledged, but accepted jobs go on. */
  readonly requiresReplica: boolean;
  readonly warn: (message: string) => void;
}

/** The keys of a script: its group's prefix, and another one. */
type ScriptKeys = readonly [prefix: string, other: string];

const REDIRECTIONS: readonly unknown[] = ["MOVED", "ASK", "TRYAGAIN"];

/** Nothing says whether the replicas of a single server are ever promoted. */
export function waitsForReplicas({ kind }: RedisAddress, durability: Durability): boolean {
  return durability === "replicated" || durability === "auto" && kind !== "single";
}

export class ReplicatedCommits {
  /** How often the client has connected. */
  connections = 0;
  readonly #waits = new WeakMap<Redis, ReplicaWait>();
  #sentinels: SentinelReports | undefined;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(readonly redis: RedisClient, private readonly options: ReplicatedOptions) {
    for (const event of ["ready", "+node"]) redis.on(event, () => this.connections++);
  }

  /** Once the client is connected. */
  async begin(sentinels: SentinelReports | undefined): Promise<void> {
    this.#sentinels = sentinels;
    const look = () => primariesOf(this.redis).map((one) => this.#waitOf(one).look());
    // After a look that fails, the last count holds.
    this.#timer = setInterval(() => Promise.allSettled(look()), REDIS_REPLICA_LOOK_MS);
    await Promise.all(look());
  }

  /** Whether commits wait at present. */
  get isWaiting(): boolean {
    return this.options.requiresReplica ||
      primariesOf(this.redis).some((one) => this.#waits.get(one)?.hasReplicas);
  }

  /**
   * Tells whether that operation of the store waits for replicas. Other writes reach them before it, or are made up for
   * when they are missing: a session lapses, an expired actor is deleted again.
   */
  confirms(op: string): boolean {
    return op === "apply" || op === "confirm" || op === "acquire"; // (redis.RC2)
  }

  /** Runs a script and waits for the replicas; without them rejects with a `timeout` Fault. */
  async commit<Answer>(
    op: string,
    keys: ScriptKeys,
    ask: (redis: Redis) => Promise<Answer>,
  ): Promise<Answer> {
    const { redis } = this;
    const [primary, answer] = redis instanceof Cluster
      ? await askPrimary(redis, { op, keys }, ask)
      : [redis, await ask(redis)];
    try {
      await this.#waitOf(primary).confirm(Number(this.options.requiresReplica && op !== "acquire"));
    } catch (error) {
      const message = `${(error as Error).message}; it may be lost with the primary`;
      throw new Fault(`store.${op}`, "timeout", { message });
    }
    if (op === "apply" || this.#readsFrom(primary, keys)) return answer;
    const message = "this node is connected to two Redis servers; it waits for the failover to end";
    throw new Fault(`store.${op}`, "timeout", { message });
  }

  close(): void {
    clearInterval(this.#timer);
    this.redis.disconnect();
  }

  #waitOf(primary: Redis): ReplicaWait {
    return this.#waits.getOrInsertComputed(primary, () =>
      new ReplicaWait(primary, {
        clock: systemClock,
        sentinels: this.#sentinels,
        isClustered: this.redis instanceof Cluster,
        warn: this.options.warn,
      }));
  }

  /** After a failover, `reading` may still be at the old primary, which has unconfirmed writes (redis.RC2). */
  #readsFrom(primary: Redis, keys: ScriptKeys): boolean {
    const { reading } = this.options;
    if (reading instanceof Cluster) {
      const { host, port } = primary.options;
      return reading.slots[slotOfKeys(keys)]?.[0] === `${host}:${port}`;
    }
    // Without Sentinels, two addresses may be those of one proxy.
    return !reading.options.sentinels || serverOf(reading) === serverOf(primary);
  }
}

function slotOfKeys([prefix]: ScriptKeys): number {
  return slotOf(prefix.slice(1, -1));
}

/**
 * The client of a cluster doesn't tell which server has answered, so the script goes to the primary directly. When that
 * isn't known, a read lets the client find it.
 */
async function askPrimary<Answer>(
  cluster: Cluster,
  { op, keys }: { readonly op: string; readonly keys: ScriptKeys },
  ask: (redis: Redis) => Promise<Answer>,
): Promise<[Redis, Answer]> {
  const slot = slotOfKeys(keys);
  const known = primaryOf(cluster, slot);
  try {
    if (known?.status === "ready") return [known, await ask(known)];
  } catch (error) {
    if (!REDIRECTIONS.includes(refusalCode((error as Error).message))) throw error;
  }
  await cluster.exists(...keys).catch((error) => {
    throw faultOf(`store.${op}`, error, { writes: false });
  });
  const found = primaryOf(cluster, slot);
  if (found !== undefined) return [found, await ask(found)];
  throw new Fault(`store.${op}`, "unavailable", { message: `Redis: slot ${slot} has no primary` });
}
