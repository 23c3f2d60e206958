/**
 * RedisWithSentinel: a primary, its replicas, and Sentinels that promote one when the primary is unreachable.
 * @module
 */
import assert from "node:assert/strict";
import { eventually, HANGS_AFTER_MS } from "./eventually.ts";
import { RedisProcess } from "./redis_process.ts";
import { THIS_COMPUTER } from "./test_network.ts";

export const COPY_AT_ONCE = ["--repl-diskless-sync-delay", "0"];

export class RedisWithSentinel implements AsyncDisposable {
  private constructor(
    readonly primary: RedisProcess,
    readonly replicas: readonly RedisProcess[],
    readonly sentinels: readonly RedisProcess[],
  ) {}

  /** Starts them and waits until all know of each other. */
  static async start(
    {
      replicas: length = 1,
      sentinels: count = 1,
      machine = THIS_COMPUTER,
      priorities = [] as readonly number[],
    } = {},
  ): Promise<RedisWithSentinel> {
    const primary = await RedisProcess.start(COPY_AT_ONCE, machine);
    const following = [...COPY_AT_ONCE, "--replicaof", machine.address, `${primary.port}`];
    const replicas = await Promise.all(
      Array.from(
        { length },
        (_, at) =>
          RedisProcess.start(
            [...following, "--replica-priority", `${priorities[at] ?? 100}`],
            machine,
          ),
      ),
    );
    await Promise.all(replicas.map(untilReplicated));
    const sentinels = await Promise.all(
      Array.from({ length: count }, () => RedisProcess.sentinel(primary.port, [], machine)),
    );
    // A Sentinel that doesn't know a replica can't promote it.
    const all = `slaves=${length},sentinels=${count}`;
    for (const one of sentinels) {
      await eventually(async () => (await one.info("sentinel")).includes(all) || undefined, {
        what: `a Sentinel with ${all}`,
      });
    }
    return new RedisWithSentinel(primary, replicas, sentinels);
  }

  /** The value for `--store`. */
  get url(): string {
    return `redis-sentinel://${this.sentinels.map(({ url }) => new URL(url).host)}/jobs`;
  }

  /** It leads the failovers; the others learn of them later. */
  get #leader(): RedisProcess {
    return this.sentinels.at(-1)!;
  }

  /** Kills or stops the primary. Only then does the Sentinel become impatient, so a busy machine causes no failover before. */
  async failPrimary(signal: "SIGKILL" | "SIGSTOP"): Promise<void> {
    if (signal === "SIGKILL") await this.primary.kill();
    else this.primary.signal(signal);
    await this.giveUpPrimary();
  }

  /** Makes the leading Sentinel replace a dead or frozen primary soon. */
  async giveUpPrimary(): Promise<void> {
    assert.equal(await this.#leader.send("SENTINEL SET jobs down-after-milliseconds 500"), "+OK");
  }

  /** Otherwise a busy machine could make it replace the new primary, too. */
  async bePatient(): Promise<void> {
    await this.#leader.send(`SENTINEL SET jobs down-after-milliseconds ${HANGS_AFTER_MS}`);
  }

  /** A planned failover. Resolves when all other servers follow the new primary. */
  async failOver(): Promise<void> {
    const before = await this.#settledPrimary();
    await this.#leader.send(`SENTINEL SET jobs failover-timeout ${HANGS_AFTER_MS}`);
    await eventually(
      async () => await this.#leader.send("SENTINEL FAILOVER jobs") === "+OK" || undefined,
      { what: "a failover" },
    );
    await this.#settledPrimary(before);
  }

  #settledPrimary(except?: RedisProcess): Promise<RedisProcess> {
    const servers = [this.primary, ...this.replicas].filter((one) => one !== except);
    return eventually(async () => {
      // A Sentinel closes the connections of a server whose role it changes.
      const infos = await Promise.all(
        servers.map((one) => one.info("replication").catch(() => "")),
      );
      return servers.find((_, at) =>
        infos[at]!.match(/state=online/g)?.length === this.replicas.length
      );
    }, { what: "a primary with all replicas" });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of [...this.sentinels, ...this.replicas, this.primary]) {
      await one[Symbol.asyncDispose]();
    }
  }
}

/** Resolves once `replica` has its primary's data. */
export async function untilReplicated(replica: RedisProcess): Promise<void> {
  await eventually(
    async () => (await replica.info("replication")).includes("master_link_status:up") || undefined,
    { what: () => "a replica with a link to its primary" },
  );
}
