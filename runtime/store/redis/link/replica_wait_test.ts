import assert from "node:assert/strict";
import type { Clock } from "../../../clock.ts";
import { REDIS_NO_REPLICA_MS, REDIS_REPLICATE_MS } from "../../../limits.ts";
import { ReplicaWait } from "./replica_wait.ts";

/** A primary at offset 9. */
class FakeRedis {
  stream = {};
  readonly options = { host: "p", port: 1 };
  role = "master";
  /** The confirmed offset of each replica. */
  replicas: Record<string, number> = {};
  /** The replicas in `CLUSTER SLOTS`. */
  listed: unknown[] = [];
  readonly waits: [replicas: number, ms: number][] = [];
  answer = () => Promise.resolve(Object.values(this.replicas).filter((has) => has >= 9).length);

  wait(replicas: number, ms: number): Promise<number> {
    this.waits.push([replicas, ms]);
    return this.answer();
  }

  info(): Promise<string> {
    const lines = Object.entries(this.replicas).map(([host, has], at) =>
      `slave${at}:ip=${host},port=1,state=online,offset=${has},lag=0`
    );
    return Promise.resolve([`role:${this.role}`, ...lines, "master_repl_offset:9"].join("\r\n"));
  }

  cluster(): Promise<unknown> {
    return Promise.resolve([[0, 1, ["q", 1], ["z", 1]], [2, 3, ["p", 1], ...this.listed]]);
  }
}

function setup(replicas: Record<string, number>, { isClustered = false, reported = 0 } = {}) {
  const redis = Object.assign(new FakeRedis(), { replicas });
  const time = { ms: 0 };
  const clock: Clock = {
    wallMs: () => time.ms,
    monotonicMs: () => time.ms,
    after(ms, fire) {
      time.ms += ms;
      queueMicrotask(fire);
      return { cancel() {} };
    },
  };
  const sentinels = { promotable: () => reported, isBarred: (one: string) => one === "far 1" };
  const warnings: string[] = [];
  const wait = new ReplicaWait(redis as never, {
    clock,
    sentinels: isClustered ? undefined : sentinels as never,
    isClustered,
    warn: (message) => warnings.push(message),
  });
  const lookForAMinute = async () => {
    for (let at = 0; at < 60; at++, time.ms += 1_000) await wait.look();
  };
  return { redis, wait, warnings, lookForAMinute };
}

Deno.test("confirm() waits for all replicas, and not at all without one", async () => {
  const alone = setup({});
  await alone.wait.confirm(0);
  assert.deepEqual(alone.redis.waits, []);
  const { redis, wait } = setup({ a: 9, b: 8 });
  await assert.rejects(wait.confirm(0), /only 1 of 2 replicas/);
  redis.replicas.b = 9;
  await wait.confirm(0);
  assert.deepEqual(redis.waits, [[2, REDIS_REPLICATE_MS], [2, REDIS_REPLICATE_MS]]);
});

Deno.test("confirm() fails sooner while a required replica is missing", async () => {
  const { redis, wait } = setup({});
  for (const _ of [1, 2]) await assert.rejects(wait.confirm(1), /no replica/);
  redis.replicas = { a: 9 };
  for (const _ of [1, 2]) await wait.confirm(1);
  const [long, short] = [REDIS_REPLICATE_MS, REDIS_NO_REPLICA_MS];
  assert.deepEqual(redis.waits.map(([, ms]) => ms), [long, short, short, long]);
});

Deno.test("confirm() waits for a replica that has left as long as a Sentinel counts it", async () => {
  const { wait, lookForAMinute } = setup({}, { reported: 1 });
  await lookForAMinute();
  await assert.rejects(wait.confirm(0), /no replica/);
});

Deno.test("confirm() waits for a silent replica until the Redis Cluster has given it up", async () => {
  const { redis, wait, lookForAMinute } = setup({ a: 5 }, { isClustered: true });
  redis.listed = [["a", 1]];
  await lookForAMinute();
  await assert.rejects(wait.confirm(0), /no replica/);
  redis.listed = [];
  await wait.look();
  await wait.confirm(0);
});

Deno.test("a barred replica is not awaited, and stands for no other (redis.RC4)", async () => {
  const { redis, wait } = setup({ near: 9, far: 5 });
  await wait.confirm(0);
  redis.replicas = { near: 5, far: 9 };
  await assert.rejects(wait.confirm(0), /no replica/);
});

Deno.test("confirm() fails when the connection or the server's role has changed (redis.RC1)", async () => {
  const { redis, wait } = setup({ a: 9 });
  await wait.look();
  const confirmed = wait.confirm(0);
  redis.stream = {};
  await assert.rejects(confirmed, /connection has changed/);
  Object.assign(redis, { role: "slave", replicas: {} });
  await assert.rejects(wait.confirm(0), /primary has changed/);
});

Deno.test("confirm() shares a WAIT, but none that was answered just before its write", async () => {
  const { redis, wait } = setup({ a: 9 });
  await wait.look();
  const [first, write] = [Promise.withResolvers<number>(), Promise.withResolvers<void>()];
  const answers = [first.promise, Promise.resolve(0)];
  redis.answer = () => answers.shift()!;
  const early = [wait.confirm(0), wait.confirm(0)];
  const late = write.promise.then(() => wait.confirm(0));
  first.resolve(1);
  write.resolve();
  await Promise.all([...early, assert.rejects(late, /no replica/)]);
});

Deno.test("a server without WAIT goes on, unless a replica is required or the user lacks a right", async () => {
  const { redis, wait, warnings } = setup({ a: 9 });
  redis.answer = () => Promise.reject(new Error("NOPERM this user has no permissions"));
  await assert.rejects(wait.confirm(0), /NOPERM/);
  redis.answer = () => Promise.reject(new Error("ERR unknown command 'wait'"));
  await assert.rejects(wait.confirm(1), /unknown command/);
  for (const _ of [1, 2]) await wait.confirm(0);
  assert.deepEqual([warnings.length, redis.waits.length], [1, 3]);
});
