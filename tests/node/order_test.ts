import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { readLedger } from "../support/reconciliation.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

const withoutRedis = !await hasRedis();

for (const kind of ["SQLite", "Redis"]) {
  Deno.test(
    `jobs with equal due times run in the order of submission on ${kind}, also after a restart`,
    {
      ignore: kind === "Redis" && withoutRedis,
    },
    async () => {
      await using redis = kind === "Redis" ? await RedisProcess.start() : undefined;
      const one = { concurrency: 1 };
      await using workspace = await Workspace.create({
        inline: ["ledger"],
        config: { queues: { now: one, soon: one, paused: one } },
      });
      const store = redis === undefined ? {} : { store: redis.url };
      let { node, client } = await workspace.serve(store);
      const submit = async (queue: string, fields: object = {}) => {
        const ids = Array.from({ length: 20 }, (_, at) => [`${queue}-${at}`, crypto.randomUUID()])
          .flat();
        const { body } = await client.bulk(
          ids.map((id) => ({ id, name: "ledger", queue, ...fields })),
        );
        assert.equal(body.accepted, ids.length);
        return ids;
      };
      const assertOrder = async (ids: readonly string[]) => {
        const jobs = await client.complete(ids.map((id) => ({ id })));
        const starts = readLedger(await workspace.ledger())
          .filter(({ what, jobId }) => what === "start" && ids.includes(jobId));
        assert.deepEqual(starts.map(({ jobId }) => jobId), ids);
        assert.ok(starts[0]!.atMs >= Date.parse(jobs[0]!.runAt), "started early");
      };
      const soon = await submit("soon", { runAt: new Date(Date.now() + 1_000).toISOString() });
      await assertOrder(await submit("now"));
      await assertOrder(soon);

      await client.queue("paused", { paused: true });
      const runAt = new Date().toISOString();
      const before = await submit("paused", { runAt });
      await node.end("SIGTERM");
      ({ node, client } = await workspace.serve(store));
      // The order holds once the node has read its backlog.
      await eventually(async () => {
        const metrics = await (await fetch(`${node.url}/metrics`)).text();
        const held = Number(/^orrery_wakeups_held (\d+)/m.exec(metrics)?.[1]);
        return held >= before.length || undefined;
      }, { what: "the backlog in memory" });
      const { id } = await client.submit({ id: "0-last", name: "ledger", queue: "paused", runAt });
      await client.queue("paused", { paused: false });
      await assertOrder([...before, id]);
    },
  );

  Deno.test(
    `older jobs stay first when the configuration makes their queue ordered on ${kind}`,
    { ignore: kind === "Redis" && withoutRedis },
    async () => {
      await using redis = kind === "Redis" ? await RedisProcess.start() : undefined;
      await using workspace = await Workspace.create({ inline: ["ledger"] });
      const store = redis === undefined ? {} : { store: redis.url };
      const before = await workspace.serve(store);
      const job = (id: string) => ({ id, name: "ledger", queue: "accounts", concurrencyKey: "k" });
      const older = Array.from({ length: 40 }, () => job(crypto.randomUUID()));
      await before.client.queue("accounts", { paused: true });
      await before.client.bulk(older);
      await before.node.end("SIGTERM");
      await workspace.configure({ queues: { accounts: { perKey: { ordered: true } } } });
      const { client } = await workspace.serve(store);
      await client.submit(job("newer"));
      await client.queue("accounts", { paused: false });
      const jobs = await client.complete([...older, job("newer")]);
      const starts = readLedger(await workspace.ledger()).filter(({ what }) => what === "start");
      assert.deepEqual(starts.map(({ jobId }) => jobId), jobs.map(({ id }) => id));
    },
  );
}
