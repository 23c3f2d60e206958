/** `SENTINEL FAILOVER` under load, while the old primary stays healthy. `ORRERY_FAILOVERS` says how often. */
import assert from "node:assert/strict";
import { examine } from "../../runtime/store/redis/doctor.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig, SHARDS } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { RedisWithSentinel } from "../support/redis_with_sentinel.ts";

const ignore = !await hasRedis();
const FAILOVERS = Number(Deno.env.get("ORRERY_FAILOVERS") ?? 1);

type Rig = ClusterRig<RedisWithSentinel>;

async function start(store: object): Promise<Rig> {
  const redis = await RedisWithSentinel.start({ replicas: 2, sentinels: 3 });
  return await ClusterRig.on(redis, ["a", "b"], { inline: ["ledger"], config: { store } });
}

/** Submits jobs throughout one failover, each until it is acknowledged. Returns those of them that are gone. */
async function lostInFailover(rig: Rig, round: number): Promise<string[]> {
  await rig.untilAgreed();
  const ids: string[] = [];
  const submit = async (id: string) => {
    const job = { id, name: "ledger", delivery: "at-most-once" };
    await eventually(
      async () => [202, 409].includes((await rig.anyone.post(job)).status) || undefined,
      { what: `the acceptance of ${id}` },
    );
    ids.push(id);
  };
  let isOver = false;
  const load = Array.from("pqrs", async (producer) => {
    for (let at = 0; !isOver; await pause(200)) await submit(`${producer}-${round}-${at++}`);
  });
  await eventually(() => ids.length >= 20 || undefined, { what: "a steady load" });
  await Promise.all([rig.redis.failOver().finally(() => isOver = true), ...load]);
  const lost: string[] = [];
  for (const id of ids) if ((await rig.anyone.get(`/job/${id}`)).status === 404) lost.push(id);
  console.log(`failover ${round}: ${lost.length} of ${ids.length} jobs lost, at 20 a second`);
  return lost;
}

Deno.test("nodes leave the old primary while it still takes writes", { ignore }, async () => {
  await using rig = await start({});
  for (let round = 1; round <= FAILOVERS; round++) {
    // Nodes that stay until it is demoted lose 200.
    assert.ok((await lostInFailover(rig, round)).length < 100);
  }
});

Deno.test(
  "with all replicas in store.replicas, no job is lost or runs twice",
  { ignore },
  async () => {
    await using rig = await start({ durability: "replicated", replicas: 2 });
    const findings = async (replicas: number | null) => {
      const store = { url: rig.redis.url, durability: "replicated", groups: 1, replicas } as const;
      return JSON.stringify(
        await Array.fromAsync(examine({ store, shards: SHARDS, wallMs: Date.now })),
      );
    };
    assert.match(
      await findings(null),
      /wait for 1 of 2 replicas.*set store.replicas to 2.*no job starts while any one Redis server is down/,
    );
    assert.doesNotMatch(await findings(2), /store.replicas/);
    assert.match(await findings(3), /only 2 of 3 replicas/);
    for (let round = 1; round <= FAILOVERS; round++) {
      assert.deepEqual(await lostInFailover(rig, round), []);
    }
    const starts = (await rig.workspace.ledger()).flatMap((line) =>
      /^start (\S+)/.exec(line)?.[1] ?? []
    );
    assert.ok(starts.length > 0);
    assert.deepEqual(starts, [...new Set(starts)]);
  },
);
