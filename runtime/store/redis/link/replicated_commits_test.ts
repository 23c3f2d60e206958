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
  const commits = new ReplicatedCommits(redis as unknown as Redis);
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

Deno.test("ReplicatedCommits refuses shards while reads go to another primary (redis.RC2)", () => {
  const at = (remotePort: number, sentinels: object[] | null = [{}]) =>
    ({ on() {}, options: { sentinels }, stream: { remoteAddress: "::1", remotePort } }) as never;
  const commits = new ReplicatedCommits(at(1), 2);
  assert.throws(() => commits.checkSameServer(at(2)), /two Redis servers/);
  commits.checkSameServer(at(1));
  commits.checkSameServer(at(2, null));
});
