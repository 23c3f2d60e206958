/**
 * ReplicaWait: waits until the replicas that could be promoted have the writes of one connection to a primary.
 *
 * Intuition: the primary knows which replicas keep up, but not whether one that has fallen silent is being promoted. The
 * Sentinels or the Redis Cluster know that, but may not tell, and learn of new replicas late. The higher number counts.
 *
 * Invariants: redis.RC1. A commit is confirmed on the connection that wrote it: another one's WAIT knows nothing of it.
 * redis.RC4. A replica that is never promoted is not waited for, and its confirmation stands for no other's.
 * @module
 */
import { delay } from "../../../async.ts";
import type { Clock } from "../../../clock.ts";
import type { Redis } from "../../../deps.ts";
import { REDIS_NO_REPLICA_MS, REDIS_REPLICATE_MS } from "../../../limits.ts";
import { isConnectedTo } from "./connection.ts";
import { InSyncReplicas, replicationOf } from "./in_sync_replicas.ts";
import type { SentinelReports } from "./sentinel_reports.ts";

export interface ReplicaWaitOptions {
  readonly clock: Clock;
  readonly sentinels: SentinelReports | undefined;
  /** The primary belongs to a Redis Cluster. */
  readonly isClustered: boolean;
  readonly warn: (message: string) => void;
}

/** A WAIT, and the primary's offset before it if that must be checked too (redis.RC4). */
interface Waiting {
  readonly wanted: number;
  readonly untilMs: number;
  readonly answers: Promise<[confirmed: number, info: string | undefined]>;
}

export class ReplicaWait {
  readonly #inSync = new InSyncReplicas();
  /** The connection on which the server has last said that it is a primary. */
  #seenOn: Redis["stream"] | undefined;
  #looking: Promise<void> | undefined;
  /** How many replicas could be promoted. */
  #promotable = 0;
  /** The connected replicas that are never promoted. */
  #barred: readonly string[] = [];
  #waiting: Waiting | undefined;
  #lastWaitFailed = false;
  #hasWait = true;

  constructor(private readonly redis: Redis, private readonly options: ReplicaWaitOptions) {}

  get hasReplicas(): boolean {
    return this.#promotable > 0;
  }

  /** Counts the replicas again. */
  look(): Promise<void> {
    return this.#looking ??= this.#look().finally(() => this.#looking = undefined);
  }

  /** Call it as soon as a write is answered. Rejects if it may be lost; `least` replicas must have it in any case. */
  async confirm(least: number): Promise<void> {
    const { stream } = this.redis;
    if (this.#seenOn !== stream) await this.look();
    if (this.#seenOn !== stream) throw new Error("the primary has changed");
    const wanted = Math.max(least, this.#hasWait ? this.#promotable : 0);
    if (wanted === 0) return;
    try {
      // Answers come in order, so a WAIT that is still unanswered runs after this write, and covers it.
      await this.#check(this.#waiting ??= this.#wait(wanted));
    } catch (error) {
      const lacksWait = /^ERR (unknown command|.*not (available|supported))/i;
      if (least > 0 || !lacksWait.test((error as Error).message)) throw error;
      if (this.#hasWait) this.options.warn("Redis has no WAIT, so a failover can lose jobs");
      this.#hasWait = false;
    }
    if (this.redis.stream !== stream) throw new Error("the connection has changed"); // (redis.RC1)
  }

  async #look(): Promise<void> {
    const { redis, options: { clock, sentinels, isClustered } } = this;
    const replication = replicationOf(await redis.info("replication"));
    const { stream } = redis;
    if (!replication.isPrimary) return this.#seenOn = undefined;
    this.#inSync.update(replication, clock.monotonicMs());
    const { awaited, silent } = this.#inSync;
    const isBarred = (address: string) => sentinels?.isBarred(address) === true;
    const reported = isClustered && silent > 0
      ? Math.min(awaited.length + silent, await this.#notFailedInCluster())
      : sentinels?.promotable((address) => isConnectedTo(redis, address)) ?? 0;
    this.#promotable = Math.max(reported, awaited.filter((one) => !isBarred(one)).length);
    this.#barred = [...replication.replicas.keys()].filter(isBarred);
    this.#seenOn = stream;
  }

  /** `CLUSTER SLOTS` leaves out a replica once most primaries have agreed that it has failed. */
  async #notFailedInCluster(): Promise<number> {
    const { host, port } = this.redis.options;
    const ranges = await this.redis.cluster("SLOTS");
    const own = ranges.find(([, , primary]) => primary?.[0] === host && primary?.[1] === port);
    return own?.slice(3).length ?? 0;
  }

  #wait(wanted: number): Waiting {
    const { redis } = this;
    // Accepted jobs go on without a replica that is required, though each step is read again after this wait.
    const ms = this.#lastWaitFailed && !this.hasReplicas ? REDIS_NO_REPLICA_MS : REDIS_REPLICATE_MS;
    const info = this.hasReplicas && this.#barred.length > 0
      ? redis.info("replication")
      : undefined;
    const confirmed = redis.wait(wanted, ms).finally(() => this.#waiting = undefined);
    const untilMs = this.options.clock.monotonicMs() + ms;
    return { wanted, untilMs, answers: Promise.all([confirmed, info]) };
  }

  async #check({ wanted, untilMs, answers }: Waiting): Promise<void> {
    const { clock } = this.options;
    let [confirmed, info] = await answers;
    if (info !== undefined && confirmed >= wanted) {
      const { offset } = replicationOf(info);
      while ((confirmed = await this.#having(offset)) < wanted && clock.monotonicMs() < untilMs) {
        await delay(1, { clock });
      }
    }
    this.#lastWaitFailed = confirmed < wanted;
    if (confirmed >= wanted) return;
    const who = confirmed === 0 ? "no replica has" : `only ${confirmed} of ${wanted} replicas have`;
    throw new Error(`${who} confirmed the write`);
  }

  /** How many replicas that aren't barred have confirmed `offset` (redis.RC4). */
  async #having(offset: number): Promise<number> {
    const { replicas } = replicationOf(await this.redis.info("replication"));
    return [...replicas].filter(([one, has]) => has >= offset && !this.#barred.includes(one))
      .length;
  }
}
