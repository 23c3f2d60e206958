/**
 * RedisCluster: a Redis Cluster for one test, of primaries with equal ranges of slots.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { Redis } from "../../runtime/deps.ts";
import { eventually } from "./eventually.ts";
import { RedisProcess } from "./redis_process.ts";

const SLOTS = 16_384;

/** A slot that is being moved. */
export interface SlotMove {
  /** Moves the source's keys that match. */
  readonly keys: (pattern: string) => Promise<void>;
  /** Moves the rest, and gives the slot to its new primary. */
  readonly end: () => Promise<void>;
}

/** A running one. */
export class RedisCluster implements AsyncDisposable {
  private constructor(readonly primaries: readonly RedisProcess[]) {}

  /** Starts so many primaries and waits until all know all and take writes. */
  static async start(
    count: number,
    more: () => readonly string[] = () => [],
  ): Promise<RedisCluster> {
    const buses = Array.from({ length: count }, freePort);
    const primaries = await Promise.all(buses.map((bus) => {
      const announced = ["--cluster-announce-ip", "127.0.0.1"];
      return RedisProcess.start([
        "--cluster-enabled",
        "yes",
        "--cluster-port",
        `${bus}`,
        ...announced,
        ...more(),
      ]);
    }));
    const cluster = new RedisCluster(primaries);
    for (const [at, primary] of primaries.entries()) {
      const [first, end] = [at, at + 1].map((part) => Math.round(part * SLOTS / count));
      await primary.send(`CLUSTER ADDSLOTSRANGE ${first} ${Number(end) - 1}`);
      // Two with the same epoch would need time to agree.
      await primary.send(`CLUSTER SET-CONFIG-EPOCH ${at + 1}`);
    }
    for (const [at, { port }] of primaries.entries()) {
      await primaries[0]?.send(`CLUSTER MEET 127.0.0.1 ${port} ${buses[at]}`);
    }
    await cluster.untilHealthy();
    return cluster;
  }

  /** The value for `--store`. */
  get url(): string {
    return `redis-cluster://${this.primaries.map(({ port }) => `127.0.0.1:${port}`).join(",")}`;
  }

  /** Resolves when every primary reports that the cluster is complete. */
  async untilHealthy(): Promise<void> {
    const whole = /cluster_state:ok[^]*cluster_slots_ok:16384[^]*cluster_size:(\d+)/;
    await eventually(async () => {
      const states = await this.each((client) => client.cluster("INFO"));
      const sizes = states.map((state) => Number(whole.exec(String(state))?.[1]));
      return sizes.every((size) => size === this.primaries.length) || undefined;
    }, { what: () => "a cluster that is whole" });
  }

  /** The initial primary of a slot. */
  primaryOf(slot: number): RedisProcess {
    return this.primaries[Math.floor(slot * this.primaries.length / SLOTS)] as RedisProcess;
  }

  /** Begins to move a slot to another primary, as `redis-cli --cluster reshard` does. */
  async beginMove(slot: number): Promise<SlotMove> {
    const ids = await this.each((client) => client.call("CLUSTER", "MYID"));
    const from = Math.floor(slot * this.primaries.length / SLOTS);
    const to = (from + 1) % this.primaries.length;
    const [source, target] = [from, to].map((at) => this.primaries[at]) as [
      RedisProcess,
      RedisProcess,
    ];
    await target.send(`CLUSTER SETSLOT ${slot} IMPORTING ${ids[from]}`);
    await source.send(`CLUSTER SETSLOT ${slot} MIGRATING ${ids[to]}`);
    const keys = async (pattern: string) => {
      const client = new Redis({ port: source.port });
      try {
        const found = await client.keys(pattern);
        if (found.length === 0) return;
        await client.migrate("127.0.0.1", target.port, "", 0, 5_000, "KEYS", ...found);
      } finally {
        client.disconnect();
      }
    };
    const end = async () => {
      await keys("*");
      for (const one of [target, source]) await one.send(`CLUSTER SETSLOT ${slot} NODE ${ids[to]}`);
    };
    return { keys, end };
  }

  /** Asks every primary on a connection of its own. */
  each<Answer>(ask: (client: Redis) => Promise<Answer>): Promise<Answer[]> {
    return Promise.all(this.primaries.map(async ({ port }) => {
      const client = new Redis({ port });
      try {
        return await ask(client);
      } finally {
        client.disconnect();
      }
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const primary of this.primaries) await primary[Symbol.asyncDispose]();
  }
}
