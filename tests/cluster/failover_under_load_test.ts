/**
 * With no settings, under load: a failover of Redis loses no accepted job, and work goes on without a replica.
 * `ORRERY_TESTS=long` makes five rounds of each, whose even ones vary the fault, and checks how long submissions fail.
 */
import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { RedisCluster } from "../support/redis_cluster.ts";
import type { RedisProcess } from "../support/redis_process.ts";
import { RedisWithSentinel, untilReplicated } from "../support/redis_with_sentinel.ts";
import { LONG } from "../support/test_length.ts";

const ignore = !await hasRedis();
const ROUNDS = LONG ? [1, 2, 3, 4, 5] : [1];

interface Round {
  readonly redis: RedisWithSentinel | RedisCluster;
  /** Resolves to the moment from which the recovery is timed. */
  readonly fault: () => Promise<number>;
}

interface Submission {
  readonly beganMs: number;
  readonly acceptedMs: number;
  readonly wasRefused: boolean;
}

/** When a producer had its first new job accepted after `sinceMs`, and was refused no more. */
function recoveredMs(submissions: readonly Submission[], sinceMs: number): number {
  const first = submissions.find(({ beganMs }) => beganMs >= sinceMs) ?? submissions.at(-1)!;
  return submissions.findLast((one) => one === first || one.wasRefused)!.acceptedMs;
}

/** Submits jobs throughout the fault, each until it is accepted, and checks them. Returns how long that failed, ms. */
async function underLoad({ redis, fault }: Round, title: string): Promise<number> {
  const store = redis instanceof RedisCluster ? { groups: redis.primaries.length } : {};
  await using rig = await ClusterRig.on(redis, ["a", "b"], {
    inline: ["ledger"],
    config: { store },
  });
  await rig.untilBalanced();
  const ids: string[] = [];
  let isOver = false;
  const submit = async (id: string): Promise<Submission> => {
    const beganMs = performance.now();
    let tries = 0;
    await eventually(async () => {
      tries++;
      const { status } = await rig.anyone.post({ id, name: "ledger", delivery: "at-most-once" });
      return [202, 409].includes(status) || undefined;
    }, { what: `the acceptance of ${id}` });
    ids.push(id);
    return { beganMs, acceptedMs: performance.now(), wasRefused: tries > 1 };
  };
  const load = Promise.all(Array.from("pqrstuvw", async (producer) => {
    const made: Submission[] = [];
    for (; !isOver; await pause(100)) made.push(await submit(`${producer}-${made.length}`));
    return made;
  }));
  const untilMore = (before = ids.length) =>
    eventually(() => ids.length >= before + 100 || undefined, { what: "a steady load" });
  const run = async () => {
    await untilMore();
    const sinceMs = await fault();
    await untilMore();
    return sinceMs;
  };
  const [sinceMs, producers] = await Promise.all([run().finally(() => isOver = true), load]);
  const stored = new Set((await rig.anyone.list()).map(({ id }) => id));
  const lost = ids.filter((id) => !stored.has(id));
  const recoveryMs = Math.round(
    Math.max(...producers.map((one) => recoveredMs(one, sinceMs))) - sinceMs,
  );
  console.log(`${title}: lost ${lost.length} of ${ids.length}, recovered after ${recoveryMs} ms`);
  assert.deepEqual(lost, []);
  await rig.anyone.complete([await rig.anyone.submit({ name: "ledger" })]);
  const starts = (await rig.workspace.ledger()).flatMap((line) =>
    /^start (\S+)/.exec(line)?.[1] ?? []
  );
  assert.deepEqual(starts, [...new Set(starts)]);
  return recoveryMs;
}

function test(
  title: string,
  { withinMs }: { readonly withinMs: number },
  prepare: (isVaried: boolean) => Promise<Round>,
): void {
  for (const round of ROUNDS) {
    const name = `${title}, round ${round}`;
    Deno.test(name, { ignore }, async () => {
      const recoveryMs = await underLoad(await prepare(round % 2 === 0), name);
      if (LONG) assert.ok(recoveryMs <= withinMs, `submissions failed for ${recoveryMs} ms`);
    });
  }
}

/** Resolves to the last moment at which none of them was a primary. */
async function promotion(replicas: readonly RedisProcess[]): Promise<number> {
  for (let beforeMs = performance.now();; await pause(50)) {
    const askedMs = performance.now();
    // A Sentinel closes the connections of a server whose role it changes.
    const infos = await Promise.all(replicas.map((one) => one.info("replication").catch(() => "")));
    if (infos.some((info) => info.includes("role:master"))) return beforeMs;
    beforeMs = askedMs;
  }
}

/** On one machine, a replica has every write at once, unless its link breaks shortly before the primary dies. */
async function killAheadOf(replica: RedisProcess, primary: RedisProcess): Promise<void> {
  replica.signal("SIGSTOP");
  await primary.send("CLIENT KILL TYPE replica");
  await pause(300);
  await primary.kill();
  replica.signal("SIGCONT");
}

async function startCluster(): Promise<[RedisCluster, RedisProcess, RedisProcess]> {
  const redis = await RedisCluster.start(3);
  await redis.addReplicas();
  return [redis, redis.primaries[1]!, redis.replicas[1]!];
}

const AFTER_PROMOTION = { withinMs: 5_000 };
/** A frozen replica is given up later than a dead one. */
const AFTER_LOSS = { withinMs: 10_000 };

test("Sentinel: a planned failover", AFTER_PROMOTION, async (isVaried) => {
  const redis = await RedisWithSentinel.start({ replicas: isVaried ? 2 : 1, sentinels: 3 });
  const fault = async () => (await Promise.all([promotion(redis.replicas), redis.failOver()]))[0];
  return { redis, fault };
});

test("Sentinel: a killed primary", AFTER_PROMOTION, async (isVaried) => {
  const redis = await RedisWithSentinel.start({ replicas: isVaried ? 2 : 1, sentinels: 3 });
  const fault = async () => {
    await (isVaried ? redis.primary.kill() : killAheadOf(redis.replicas[0]!, redis.primary));
    await redis.giveUpPrimary();
    const sinceMs = await promotion(redis.replicas);
    await redis.bePatient();
    return sinceMs;
  };
  return { redis, fault };
});

test("Sentinel: the only replica is down", AFTER_LOSS, async (isVaried) => {
  const redis = await RedisWithSentinel.start({ sentinels: 3 });
  const fault = () => {
    redis.replicas[0]!.signal(isVaried ? "SIGSTOP" : "SIGKILL");
    return Promise.resolve(performance.now());
  };
  return { redis, fault };
});

test("Redis Cluster: a planned failover", AFTER_PROMOTION, async (isVaried) => {
  const [redis, primary, replica] = await startCluster();
  const fault = async () => {
    const promoted = promotion([replica]);
    assert.equal(await replica.send(`CLUSTER FAILOVER ${isVaried ? "FORCE" : ""}`), "+OK");
    await untilReplicated(primary);
    return await promoted;
  };
  return { redis, fault };
});

test("Redis Cluster: a killed primary", AFTER_PROMOTION, async (isVaried) => {
  const [redis, primary, replica] = await startCluster();
  const fault = async () => {
    await (isVaried ? primary.kill() : killAheadOf(replica, primary));
    await redis.giveUp(primary);
    return await promotion([replica]);
  };
  return { redis, fault };
});

test("Redis Cluster: a primary's only replica is down", AFTER_LOSS, async (isVaried) => {
  const [redis, , replica] = await startCluster();
  const fault = async () => {
    replica.signal(isVaried ? "SIGSTOP" : "SIGKILL");
    const sinceMs = performance.now();
    if (isVaried) await redis.giveUp(replica);
    return sinceMs;
  };
  return { redis, fault };
});
