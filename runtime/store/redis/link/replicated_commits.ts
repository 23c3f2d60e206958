/**
 * ReplicatedCommits: commits that are acknowledged when a replica has them, too.
 *
 * Intuition: a connection that waits for a replica is blocked meanwhile, so commits have one of their own: sessions are
 * renewed however long replicas are unreachable.
 *
 * Invariants: redis.RC1. A commit is confirmed on the connection that wrote it: another one's WAIT knows nothing of it.
 * redis.RC2. With a number of replicas, no job starts on an unconfirmed write: its shard is acquired again before that
 * write is read back, and this must be confirmed, too.
 * redis.RC3. A batch that changes nothing writes all the same, because its outcomes may rest on unconfirmed writes, and
 * since Redis 7.2 WAIT covers only the connection's own.
 * @module
 */
import type { Redis } from "../../../deps.ts";
import { Fault } from "../../../fault.ts";
import { REDIS_REPLICA_LOOK_MS, REDIS_REPLICATE_MS } from "../../../limits.ts";
import { serverOf } from "./connection.ts";

/** Commits on a connection of their own. */
export class ReplicatedCommits {
  /** How often the client has connected. */
  connections = 0;
  /** The WAIT under way. */
  #waiting: Promise<number> | undefined;
  /** Shorter after a commit without a replica: accepted jobs go on, though each step is read again after this wait. */
  #waitMs: number = REDIS_REPLICATE_MS;

  /** `reading`: the other client. `replicas`: how many must confirm; null: one, and accepted jobs go on without it. */
  constructor(
    private readonly redis: Redis,
    private readonly options: { readonly reading: Redis; readonly replicas: number | null },
  ) {
    redis.on("ready", () => this.connections++);
  }

  /**
   * Tells whether that operation of the store waits for replicas. Other writes reach them before it, or are made up for
   * when they are missing: a session lapses, an expired actor is deleted again.
   */
  confirms(op: string): boolean {
    return op === "apply" || op === "confirm" || op === "acquire" && this.options.replicas !== null; // (redis.RC2)
  }

  /** Sends a command and waits for the replicas; without them rejects with a `timeout` Fault. */
  async commit<Answer>(op: string, ask: (redis: Redis) => Promise<Answer>): Promise<Answer> {
    const connection = this.connections;
    const answer = await ask(this.redis);
    const wanted = this.options.replicas ?? 1;
    // Answers come in order, so a WAIT that is still unanswered runs after this command, and covers it.
    this.#waiting ??= this.redis.wait(wanted, this.#waitMs).finally(() =>
      this.#waiting = undefined
    );
    const replicas = await this.#waiting;
    if (op !== "apply") this.#checkSameServer(op);
    this.#waitMs = replicas >= wanted ? REDIS_REPLICATE_MS : REDIS_REPLICA_LOOK_MS;
    if (replicas >= wanted && this.connections === connection) return answer; // (redis.RC1)
    const who = wanted === 1
      ? "no replica has"
      : `fewer than ${wanted} replicas (store.replicas) have`;
    const message = `${who} confirmed the write; it may be lost with the primary`;
    throw new Fault(`store.${op}`, "timeout", { message });
  }

  /** After a failover, `reading` may still be at the old primary, which has unconfirmed writes (redis.RC2). */
  #checkSameServer(op: string): void {
    const { reading } = this.options;
    // Without Sentinels, two addresses may be those of one proxy.
    if (!reading.options.sentinels || serverOf(reading) === serverOf(this.redis)) return;
    const message = "this node is connected to two Redis servers; it waits for the failover to end";
    throw new Fault(`store.${op}`, "timeout", { message });
  }

  close(): void {
    this.redis.disconnect();
  }
}
