/** Faults of Redis under load: accepted jobs end, and the nodes recover by themselves. */
import assert from "node:assert/strict";
import { Redis } from "../../runtime/deps.ts";
import { outage } from "../scenarios/outage.ts";
import type { ClusterRig, RigNode } from "../support/cluster_rig.ts";
import { pause } from "../support/eventually.ts";
import { assertRecovers, FAULT_MS, RunningJobs } from "../support/running_jobs.ts";
import { snapshotRedis } from "../support/redis_snapshot.ts";
import { clusterSuite } from "../support/suite.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";

/** Applies an operator's action to the rig's Redis. */
async function operate({ redis }: ClusterRig, act: (client: Redis) => Promise<unknown>) {
  const client = new Redis({ port: redis.port });
  try {
    await act(client);
  } finally {
    client.disconnect();
  }
}

clusterSuite("nodes on a Redis with faults", {
  names: LONG ? NODE_NAMES : ["a", "b"],
  handlers: ["ledger"],
}, {
  "killed under load: 503 meanwhile, and nothing accepted is lost": async (rig) => {
    const size = LONG ? { kills: 5, awayMs: 5_000 } : { kills: 1, awayMs: 1_000 };
    assert.equal((await outage(rig, size)).length, size.kills);
  },
  "without replicas it takes no writes: ends are kept until it does": async (rig) => {
    const jobs = await RunningJobs.start(rig, "replicas");
    await operate(rig, (client) => client.config("SET", "min-replicas-to-write", "1"));
    await jobs.returnDuringFault();
    await operate(rig, (client) => client.config("SET", "min-replicas-to-write", "0"));
    await jobs.end();
    await assertRecovers(rig);
  },
  "closed to their user: ends are kept until he may write again": async (rig) => {
    const jobs = await RunningJobs.start(rig, "rights");
    await operate(rig, (client) => client.acl("SETUSER", "default", "-@write"));
    await jobs.returnDuringFault();
    await operate(rig, (client) => client.acl("SETUSER", "default", "+@all"));
    await jobs.end();
    await assertRecovers(rig);
  },
  "made a replica that wants a password: ends are kept until it is as it was": async (rig) => {
    const jobs = await RunningJobs.start(rig, "replica");
    await operate(rig, async (client) => {
      await client.replicaof("127.0.0.1", 1);
      await jobs.returnDuringFault(FAULT_MS / 2);
      await client.acl("SETUSER", "default", "resetpass", ">sesame");
      await client.call("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
      await pause(FAULT_MS / 2);
      await client.replicaof("NO", "ONE");
      await client.acl("SETUSER", "default", "nopass");
    });
    await jobs.end();
    await assertRecovers(rig);
  },
  "held by a script that has written, and killed for it: ends are kept until it is back": async (
    rig,
  ) => {
    const jobs = await RunningJobs.start(rig, "busy");
    await operate(rig, async (client) => {
      await client.config("SET", "busy-reply-threshold", 100);
      client.eval("redis.call('SET', 'x', 1) while true do end", 0).catch(() => {});
      await jobs.returnDuringFault();
    });
    await rig.redis.kill();
    await rig.redis.restart();
    await jobs.end();
    await assertRecovers(rig);
  },
  "silent: ends are kept until it answers": async (rig) => {
    const jobs = await RunningJobs.start(rig, "silent");
    rig.redis.signal("SIGSTOP");
    await jobs.returnDuringFault();
    rig.redis.signal("SIGCONT");
    await jobs.end();
    await assertRecovers(rig);
  },
  "full: accepted jobs end meanwhile, new ones are refused": async (rig) => {
    const jobs = await RunningJobs.start(rig, "full");
    const [{ client }] = rig.nodes as [RigNode];
    const item = { name: "noop", payload: 1, collect: { wait: "1d" } };
    const list = await client.submit(item);
    await operate(rig, (client) => client.config("SET", "maxmemory", "1"));
    await jobs.end();
    // Only one of the nodes owns the list.
    for (const { client } of rig.nodes) {
      assert.match((await client.post(item)).body.detail, /no space left/);
    }
    await client.cancel(list.id);
    assert.equal((await client.post({ name: "ledger" })).status, 503);
    await operate(rig, (client) => client.config("SET", "maxmemory", "0"));
    await assertRecovers(rig);
  },
  "set back to when jobs ran: they end once more": async (rig) => {
    const jobs = await RunningJobs.start(rig, "back");
    await operate(rig, async (client) => {
      const setBack = await snapshotRedis(client);
      await jobs.end();
      await setBack();
      await client.call("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
    });
    await jobs.end();
    await assertRecovers(rig);
  },
  "emptied: the cluster begins anew": async (rig) => {
    await operate(rig, (client) => client.flushall());
    await assertRecovers(rig);
    await rig.untilAgreed();
  },
});
