/** Items for lists from `orrery.submit`, on a real PostgreSQL. copy_store_test.ts has those that are carried. */
import assert from "node:assert/strict";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { only } from "../support/protocol_node.ts";
import { Workspace } from "../support/workspace.ts";
import { Application, PAYLOAD_HANDLER } from "./application.ts";

/** Its lists are due only when they are full. */
const DIGEST =
  `export default { name: "digest", isolation: "inline", collect: { wait: "1h", size: 100 },
  run: (_ctx, items) => items };`;

/** While `public.refuses` has a row, the inbox keeps its rows. */
const KEEP_ROWS = `
  create table public.refuses as select 1;
  create function public.keep_row() returns trigger language plpgsql as $$ begin
    if exists (select from public.refuses) then raise 'the row stays'; end if;
    return old;
  end $$;
  create trigger keep before delete on orrery.inbox for each row execute function public.keep_row()`;

const numbers = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at);

async function listsIn(client: Client, queue: string): Promise<unknown[][]> {
  return (await client.list(`queue=${queue}&order=oldest`)).map(({ payload }) => payload as []);
}

async function untilRead(app: Application): Promise<void> {
  await eventually(
    async () => await app.value("select count(*)::int from orrery.inbox") === 0 || undefined,
    { what: "an empty inbox" },
  );
}

Deno.test("items from SQL", { ignore: !HAS_POSTGRES }, async (test) => {
  await using server = await PostgresProcess.start();
  await using workspace = await Workspace.create();
  await workspace.writeHandler("digest", DIGEST);
  await workspace.writeHandler(
    "keyed",
    DIGEST.replace("digest", "keyed").replace("size: 100", "requireKey: true"),
  );
  await workspace.writeHandler("payload", PAYLOAD_HANDLER);
  await using app = await Application.connect(server.url);
  let { client, node } = await workspace.serve({ store: server.url });
  const submitEach = (from: number, to: number, more: string) =>
    app.run(`select orrery.submit('digest', n, ${more}) from generate_series(${from}, ${to}) n`);

  await test.step("a handler that collects gets them in order, and each key once", async () => {
    const keyed = "queue => 'order', idempotency_key => 'event-' || n";
    await submitEach(1, 750, keyed);
    await submitEach(701, 1_200, keyed);
    const request = { name: "digest", payload: 1, queue: "order" };
    await untilRead(app);
    assert.equal((await client.post(request, { "idempotency-key": "event-1" })).status, 200);
    const jobs = await client.complete(await client.list("queue=order&order=oldest"));
    assert.deepEqual(jobs.map(({ result }) => (result as []).length), new Array(12).fill(100));
    assert.deepEqual(jobs.flatMap(({ result }) => result), numbers(1, 1_200));
  });

  await test.step("items with other options get another list", async () => {
    await submitEach(
      1,
      6,
      "queue => 'tags', options => jsonb_build_object('tags', array['user-' || n % 2])",
    );
    await untilRead(app);
    const payloadsOf = async (tag: string) =>
      (await client.list(`queue=tags&tag=${tag}`)).map(({ payload }) => payload);
    assert.deepEqual([await payloadsOf("user-0"), await payloadsOf("user-1")], [[[2, 4, 6]], [[
      1,
      3,
      5,
    ]]]);
  });

  await test.step("a granted role gives keys and sizes, or a whole list", async () => {
    await server.sql(
      `create role web login password 'w'; select orrery.grant_submit('web', '{keys}')`,
    );
    await using web = await Application.connect(server.url.replace(/app:[^@]+/, "web:w"));
    await web.run(`select orrery.submit('digest', n, queue => 'keys', options => jsonb_build_object(
      'collect', jsonb_build_object('key', 'user-' || n % 2, 'size', 3))) from generate_series(1, 6) n`);
    await web.submit(
      `'digest', ' [7, 8]', queue => 'keys', id => 'own', options => '{"collect": false}'`,
    );
    await untilRead(app);
    const jobs = await client.complete(await client.list("queue=keys"));
    assert.deepEqual(jobs.map(({ result }) => result).sort(), [[1, 3, 5], [2, 4, 6], [7, 8]]);
  });

  await test.step("a call without the key that its handler requires makes a failed job", async () => {
    await app.submit("'keyed', 1, queue => 'keyed'");
    await untilRead(app);
    const { state, error } = only(await client.list("queue=keyed"));
    assert.equal(state, "failed");
    assert.match(error!.message, /collect.key: is required, because the handler keyed declares/);
  });

  await test.step("items keep their order among the other calls of an ordered key", async () => {
    await createClient({ url: node.url }).queues.put("line", { perKey: { ordered: true } });
    await app.run(
      `select orrery.submit(case when n = 3 then 'payload' else 'digest' end, n, queue => 'line',
      options => '{"concurrencyKey": "k"}') from generate_series(1, 5) n`,
    );
    await untilRead(app);
    assert.deepEqual((await listsIn(client, "line")).sort(), [[1, 2], 3, [4, 5]]);
  });

  await test.step("the retry of a refused call gives the handler a list", async () => {
    const invalid = (collect: string) => `options => '{"expires": "never", "collect": ${collect}}'`;
    for (
      const [args, why, list] of [
        ["'digest', '[1]', delay => '1s'", /delay: can't be used with collect, which the handler/, [
          [1],
        ]],
        ["'digest', '2', id => 'chosen'", /id: can't be used with collect/, [2]],
        [`'payload', '3', ${invalid('{"wait": "1h"}')}`, /without expires$/, [3]],
        [`'digest', '[4, 5]', ${invalid("false")}`, /without expires$/, [4, 5]],
      ] as const
    ) {
      const id = await app.submit(args);
      assert.match(`${(await client.reach(id, "failed")).error?.message}`, why);
      assert.equal((await client.send(`/job/${id}/retry`)).status, 200);
      assert.deepEqual((await client.reach(id, "completed")).result, list);
    }
  });

  await test.step("none is repeated if the node is killed before it has deleted their rows", async () => {
    await app.run(KEEP_ROWS);
    await submitEach(1, 150, "queue => 'kill'");
    await eventually(
      async () => (await listsIn(client, "kill")).flat().length >= 150 || undefined,
      {
        what: "the items to be in their lists",
      },
    );
    await node.end("SIGKILL");
    assert.equal(await app.value("select count(*)::int from orrery.inbox"), 150);
    await app.run("delete from public.refuses");
    await submitEach(151, 200, "queue => 'kill'");
    ({ client, node } = await workspace.serve({ store: server.url }));
    await untilRead(app);
    assert.deepEqual(await listsIn(client, "kill"), [numbers(1, 100), numbers(101, 200)]);
  });
});

Deno.test(
  "a node of the previous release runs an item from a store that this version has made",
  { ignore: !HAS_POSTGRES || !await hasRelease(PREVIOUS_RELEASE) },
  async () => {
    await using server = await PostgresProcess.start();
    await using workspace = await Workspace.create();
    await workspace.writeHandler("payload", PAYLOAD_HANDLER);
    await (await workspace.start({ store: server.url })).end();
    const source = await folderOfRelease(PREVIOUS_RELEASE);
    const { client } = await workspace.serve({ store: server.url, source });
    await using app = await Application.connect(server.url);
    await app.submit(`'payload', '1', options => '{"collect": {"wait": 0}}'`);
    const { id } = await eventually(async () => (await client.list("name=payload"))[0], {
      what: "the item's list",
    });
    assert.deepEqual((await client.finish(id)).result, [1]);
  },
);
