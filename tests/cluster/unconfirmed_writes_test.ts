/** With no settings, while a replica is frozen and its Redis Cluster hasn't given it up. */
import assert from "node:assert/strict";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import { ALL_SHARDS, insert, ME } from "../../runtime/store/testing/fixtures.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { RedisCluster } from "../support/redis_cluster.ts";
import { Workspace } from "../support/workspace.ts";

const ignore = !await hasRedis();

async function setup(stack: AsyncDisposableStack) {
  const redis = stack.use(await RedisCluster.start(1));
  await redis.addReplicas();
  const { url, primaries: [primary], replicas: [replica] } = redis;
  const options = { url, shards: ALL_SHARDS.length, warn() {} };
  const open = async () => stack.adopt(await RedisStore.open(options), (store) => store.close());
  await primary!.send("SET some data");
  // The cluster lists a replica once it has heard that it has data.
  await eventually(async () => {
    const [ranges] = await redis.each((client) => client.cluster("SLOTS"));
    return ranges![0]!.length > 3 || undefined;
  }, { what: "a listed replica" });
  return { url, primary: primary!, replica: replica!, open };
}

Deno.test(
  "an insert that finds another node's unconfirmed one is in doubt too",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { primary, replica, open } = await setup(stack);
    const [one, other] = [await open(), await open()];
    replica.signal("SIGSTOP");
    await assert.rejects(one.apply([insert("a")]), /no replica/);
    await primary.send("CONFIG SET maxmemory 1");
    const changes = async () =>
      /changes_since_last_save:(\d+)/.exec(await primary.info("persistence"))![1];
    const before = await changes();
    await assert.rejects(other.apply([insert("a")]), /no replica/);
    assert.notEqual(
      await changes(),
      before,
      "since Redis 7.2, a WAIT without a write passes at once",
    );
  },
);

Deno.test("many shards in doubt don't overrun the connection", { ignore }, async () => {
  await using stack = new AsyncDisposableStack();
  const { replica, open } = await setup(stack);
  const store = await open();
  replica.signal("SIGSTOP");
  const acquire = () => assert.rejects(store.acquire(ME, ALL_SHARDS.slice(0, 1)), /no replica/);
  await Promise.all(Array.from({ length: 256 }, acquire));
});

Deno.test(
  "a repeated submission is answered only once the replica has its job",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { url, replica } = await setup(stack);
    const workspace = stack.use(
      await Workspace.create({ inline: ["ledger"] }),
    );
    const node = await workspace.start({ store: url });
    const job = { name: "ledger", delay: "1h" };
    const post = async (path: string, body: object, key?: string) => {
      const headers = {
        "content-type": "application/json",
        ...(key && { "idempotency-key": key }),
      };
      const answer = await fetch(node.url + path, {
        method: "POST",
        headers,
        body: JSON.stringify(body),
      });
      await answer.body?.cancel();
      return answer.status;
    };
    const submit = () =>
      Promise.all([
        post("/job", { ...job, id: "own" }),
        post("/job", job, "job-key"),
        post("/job", { ...job, unique: { key: "kept", onConflict: "keep" } }),
        post("/job", { ...job, unique: { key: "held", onConflict: "reject" } }),
        post("/flow", { jobs: [{ key: "only", job }] }, "flow-key"),
      ]);
    replica.signal("SIGSTOP");
    for (const round of ["first", "repeated"]) {
      const statuses = await submit();
      assert.ok(statuses.every((status) => status >= 503), `${round}: ${statuses}`);
    }
    replica.signal("SIGCONT");
    let statuses = "";
    await eventually(
      async () => (statuses = `${await submit()}`) === "409,200,200,409,200" || undefined,
      {
        what: () => `the answers to repetitions: ${statuses}`,
      },
    );
  },
);
