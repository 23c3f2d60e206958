/**
 * The inbox of PostgreSQL at the points where a reader can die or fall behind, which random faults seldom hit.
 */
import assert from "node:assert/strict";
import { draftOfJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { ticketOf } from "../../actors/order/ids.ts";
import { heldDraft } from "../../actors/order/turns.ts";
import { actorId, shardOf } from "../../runtime/ids.ts";
import type { InboxRow } from "../../runtime/store/inbox.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { insert, outcomes, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Workspace } from "../support/workspace.ts";
import { Application } from "./application.ts";

Deno.test("the inbox of PostgreSQL", { ignore: !HAS_POSTGRES }, async (test) => {
  await using server = await PostgresProcess.start();
  await using stack = new AsyncDisposableStack();
  const store = stack.adopt(
    await openStore(server.url, { shards: SHARDS }, { clock }),
    (one) => one.close(),
  );
  const inbox = store.inbox!;
  await using app = await Application.connect(server.url);
  const ids = async () => (await inbox.read(0)).map(({ id }) => id);

  await test.step("a receipt counts once, also after its job is deleted (store.I1)", async () => {
    await app.submit("'a', id => 'plain'");
    await app.submit("'a', id => 'keyed', concurrency_key => 'k'");
    await app.submit("'a', id => 'late'");
    const rows = await inbox.read(0);
    const writes = rows.map(({ id, n }) => ({ ...insert(id, { expireAtMs: 1 }), receipt: n }));
    assert.deepEqual(
      await outcomes(store, [insert("late"), ...writes, insert("other")]),
      ["applied", "applied", "applied", "exists", "applied"],
    );
    assert.equal(await store.sweep({ nowMs: 2, limit: 10 }), 2);
    assert.deepEqual(await outcomes(store, [...writes.slice(0, 2), insert("more")]), [
      "exists",
      "exists",
      "applied",
    ]);
    const left = await inbox.read(0);
    assert.deepEqual(left.map(({ id, taken }) => [id, taken]), [["keyed", true], ["late", false]]);
    await inbox.discard(left.map(({ n }) => n));
    assert.deepEqual(await ids(), []);
  });

  await test.step("reads skip the rows that an old snapshot keeps, and find late commits", async () => {
    await using old = await Application.connect(server.url);
    await old.run("begin isolation level repeatable read");
    const late = await old.submit("'a'");
    await app.run("select orrery.submit('a') from generate_series(1, 2000)");
    for (let rows; (rows = await inbox.read(0)).length > 0;) {
      await inbox.discard(rows.map(({ n }) => n));
    }
    const entriesRead = async (seen: string) => {
      const count = "select pg_stat_get_xact_tuples_returned('orrery.inbox_pkey'::regclass)::int";
      await app.run("begin");
      const before = await app.value<number>(count);
      await app.run(`select orrery.store_inbox_read(0, ${seen}, null, 10, 1000)`);
      const entries = await app.value<number>(count) - before;
      await app.run("commit");
      return entries;
    };
    assert.ok(await entriesRead("null") >= 2_000);
    assert.ok(await entriesRead("pg_current_snapshot()") < 10);
    await old.run("commit");
    assert.deepEqual([await ids(), await ids()], [[late], [late]]);
    await app.run("delete from orrery.inbox");
  });

  await test.step("a job whose reader died before it joined its ordered key keeps its place", async () => {
    const call = "'ledger', queue => 'line', concurrency_key => 'k'";
    const order = [await app.submit(`${call}, idempotency_key => 'first'`), await app.submit(call)];
    const [first] = await inbox.read(0) as [InboxRow];
    const [id, nowMs] = [actorId(first.id), Date.now()];
    const spec = {
      ...SPEC_DEFAULTS,
      name: "ledger",
      queue: "line",
      concurrencyKey: "k",
      runAtMs: nowMs,
    };
    const held = heldDraft(draftOfJob(spec, { id, nowMs }), ticketOf("dead reader"));
    const draft = { ...held, shard: shardOf(id, SHARDS) };
    await store.apply([{ kind: "insert", draft, receipt: first.n }]);

    const config = { shards: SHARDS, queues: { line: { perKey: { ordered: true } } } };
    await using workspace = await Workspace.create({ inline: ["ledger"], config });
    const { client } = await workspace.serve({ store: server.url });
    await client.reach(order[1]!, "completed");
    const ended = (await workspace.ledger()).filter((line) => line.startsWith("end"));
    assert.deepEqual(ended.map((line) => line.split(" ")[1]), order);
    assert.deepEqual(await ids(), []);
  });
});
