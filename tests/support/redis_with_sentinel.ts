/**
 * RedisWithSentinel: a primary, its replica, and a Sentinel that promotes the replica when the primary is unreachable.
 * @module
 */
import assert from "node:assert/strict";
import { eventually } from "./eventually.ts";
import { RedisProcess } from "./redis_process.ts";

export class RedisWithSentinel implements AsyncDisposable {
  private constructor(
    readonly primary: RedisProcess,
    readonly replica: RedisProcess,
    private readonly sentinel: RedisProcess,
  ) {}

  /** Starts them and waits until all know of each other. */
  static async start(): Promise<RedisWithSentinel> {
    const primary = await RedisProcess.start();
    const replica = await RedisProcess.start(["--replicaof", `127.0.0.1 ${primary.port}`]);
    await untilReplicated(replica);
    const sentinel = await RedisProcess.sentinel(primary.port);
    // A Sentinel that doesn't know the replica can't promote it.
    await eventually(
      async () => (await sentinel.info("sentinel")).includes("slaves=1") || undefined,
      { what: () => "a Sentinel that knows the replica" },
    );
    return new RedisWithSentinel(primary, replica, sentinel);
  }

  /** The value for `--store`. */
  get url(): string {
    return `redis-sentinel://127.0.0.1:${this.sentinel.port}/jobs`;
  }

  /** Kills or stops the primary. Only then does the Sentinel become impatient, so a busy machine causes no failover before. */
  async failPrimary(signal: "SIGKILL" | "SIGSTOP"): Promise<void> {
    if (signal === "SIGKILL") await this.primary.kill();
    else this.primary.signal(signal);
    assert.equal(await this.sentinel.send("SENTINEL SET jobs down-after-milliseconds 500"), "+OK");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of [this.sentinel, this.replica, this.primary]) await one[Symbol.asyncDispose]();
  }
}

/** Resolves once `replica` has its primary's data. */
export async function untilReplicated(replica: RedisProcess): Promise<void> {
  await eventually(
    async () => (await replica.info("replication")).includes("master_link_status:up") || undefined,
    { what: () => "a replica with a link to its primary" },
  );
}
