/**
 * RedisCluster: a Redis Cluster for one test, of primaries with equal ranges of slots, and perhaps their replicas.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { Redis } from "../../runtime/deps.ts";
import { eventually, HANGS_AFTER_MS } from "./eventually.ts";
import { RedisProcess } from "./redis_process.ts";
import { COPY_AT_ONCE, untilReplicated } from "./redis_with_sentinel.ts";

const SLOTS = 16_384;

/** A slot that is being moved. */
export interface SlotMove {
  /** Moves the source's keys that match. */
  readonly keys: (pattern: string) => Promise<void>;
  /** Moves the rest, and gives the slot to its new primary. */
  readonly end: () => Promise<void>;
}

function startServer(bus: number, more: readonly string[]): Promise<RedisProcess> {
  const clustered = ["--cluster-enabled", "yes", "--cluster-port", `${bus}`];
  return RedisProcess.start([...clustered, "--cluster-announce-ip", "127.0.0.1", ...more]);
}

/** A running one. */
export class RedisCluster implements AsyncDisposable {
  /** In the order of their primaries. */
  readonly replicas: RedisProcess[] = [];

  private constructor(
    readonly primaries: readonly RedisProcess[],
    private readonly buses: readonly number[],
  ) {}

  /** Starts so many primaries and waits until all know all and take writes. */
  static async start(
    count: number,
    more: () => readonly string[] = () => [],
  ): Promise<RedisCluster> {
    const buses = Array.from({ length: count }, freePort);
    const primaries = await Promise.all(buses.map((bus) => startServer(bus, more())));
    const cluster = new RedisCluster(primaries, buses);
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

  /** Gives each primary a replica, and waits until all primaries know them. Silent servers are awaited patiently. */
  async addReplicas(more: readonly string[] = []): Promise<void> {
    const ids = await this.each((client) => client.call("CLUSTER", "MYID"));
    await Promise.all(this.primaries.map(async (primary, at) => {
      await primary.send("CONFIG SET repl-diskless-sync-delay 0");
      const replica = this.replicas[at] = await startServer(freePort(), [...COPY_AT_ONCE, ...more]);
      for (const [other, { port }] of this.primaries.entries()) {
        await replica.send(`CLUSTER MEET 127.0.0.1 ${port} ${this.buses[other]}`);
      }
      await eventually(
        async () => await replica.send(`CLUSTER REPLICATE ${ids[at]}`) === "+OK" || undefined,
        { what: "a replica that knows its primary" },
      );
      await untilReplicated(replica);
    }));
    await eventually(async () => {
      const views = await this.each((client) => client.cluster("NODES"));
      return views.every((view) => String(view).match(/ slave /g)?.length === ids.length) ||
        undefined;
    }, { what: "primaries that know all replicas" });
    await this.#setNodeTimeout(HANGS_AFTER_MS, [...this.primaries, ...this.replicas]);
  }

  /** Makes the others give up a dead or frozen server soon. */
  giveUp(lost: RedisProcess): Promise<void> {
    const others = [...this.primaries, ...this.replicas].filter((one) => one !== lost);
    return this.#setNodeTimeout(3_000, others);
  }

  async #setNodeTimeout(ms: number, servers: readonly RedisProcess[]): Promise<void> {
    for (const one of servers) await one.send(`CONFIG SET cluster-node-timeout ${ms}`);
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
    for (const one of [...this.replicas, ...this.primaries]) await one[Symbol.asyncDispose]();
  }
}
