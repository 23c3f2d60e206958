import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import type { Redis } from "../../../deps.ts";
import { Fault } from "../../../fault.ts";
import { REDIS_REPLICA_LOOK_MS, REDIS_REPLICATE_MS } from "../../../limits.ts";
import { ReplicatedCommits } from "./replicated_commits.ts";

/** A connection whose WAIT answers with `replicas`. */
class FakeRedis extends EventEmitter {
  replicas = 1;
  readonly waitsMs: number[] = [];
  wait(_replicas: number, ms: number): Promise<number> {
    this.waitsMs.push(ms);
    return Promise.resolve(this.replicas);
  }
}

function setup() {
  const redis = new FakeRedis();
  const commits = new ReplicatedCommits(redis as unknown as Redis, {
    reading: {} as Redis,
    replicas: null,
  });
  redis.emit("ready");
  return { redis, commit: () => commits.commit("apply", () => Promise.resolve("written")) };
}

const inDoubt = (error: unknown) => error instanceof Fault && error.code === "timeout";

Deno.test("commit() succeeds when a replica has it, and times out sooner while there is none", async () => {
  const { redis, commit } = setup();
  assert.equal(await commit(), "written");
  redis.replicas = 0;
  await assert.rejects(commit(), inDoubt);
  await assert.rejects(commit(), inDoubt);
  redis.replicas = 2;
  assert.equal(await commit(), "written");
  await commit();
  const [long, short] = [REDIS_REPLICATE_MS, REDIS_REPLICA_LOOK_MS];
  assert.deepEqual(redis.waitsMs, [long, long, short, short, long]);
});

Deno.test("commit() times out when the connection that confirms it is another one (redis.RC1)", async () => {
  const { redis, commit } = setup();
  const committed = assert.rejects(commit(), inDoubt);
  redis.emit("ready");
  await committed;
});

Deno.test("ReplicatedCommits refuses shards while reads go to another primary (redis.RC2)", async () => {
  const at = (remotePort: number, sentinels: object[] | null = [{}]) =>
    Object.assign(new FakeRedis(), {
      options: { sentinels },
      stream: { remoteAddress: "::1", remotePort },
    }) as never;
  const acquire = (reading: Redis) =>
    new ReplicatedCommits(at(1), { reading, replicas: 1 }).commit(
      "acquire",
      () => Promise.resolve(),
    );
  await assert.rejects(acquire(at(2)), /two Redis servers/);
  await acquire(at(1));
  await acquire(at(2, null));
});

Deno.test("commit() shares no WAIT that was answered just before its command", async () => {
  const [first, second] = [Promise.withResolvers<number>(), Promise.withResolvers<void>()];
  const waits = [first.promise, Promise.resolve(0)];
  const redis = { on() {}, wait: () => waits.shift() } as never;
  const commits = new ReplicatedCommits(redis, { reading: redis, replicas: 1 });
  const early = commits.commit("apply", () => Promise.resolve());
  await Promise.resolve();
  const late = commits.commit("apply", () => second.promise);
  first.resolve(1);
  second.resolve();
  await Promise.all([early, assert.rejects(late, inDoubt)]);
});
