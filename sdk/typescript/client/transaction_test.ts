import assert from "node:assert/strict";
import { createClient } from "../client.ts";
import { type SqlTransaction, submitInTransaction } from "./transaction.ts";

const submit = (transaction: unknown) =>
  submitInTransaction(transaction as SqlTransaction, { name: "a", payload: 1 }, {});
const answering = (result: unknown) => ({ query: () => Promise.resolve(result) });

Deno.test("submitIn finds the id in the answer of each driver, or says that it can't", async () => {
  const rows = [{ id: "j" }];
  for (const result of [rows, { rows }, [rows, { rowCount: 1 }], rows[0], { rows: [["j"]] }]) {
    assert.equal(await submit(answering(result)), "j");
  }
  for (const result of [undefined, 1, [], [[], 1], { rows: [{}] }]) {
    await assert.rejects(
      submit(answering(result)),
      /job's id is unknown: roll the transaction back/,
    );
  }
});

Deno.test("submitIn sends the name of a definition", async () => {
  const db = { query: (_text: string, [name]: unknown[]) => Promise.resolve([{ id: name }]) };
  const job = await createClient({ url: "http://localhost" }).submitIn(db, {
    name: "sweep",
    run() {},
  });
  assert.equal(job.id, "sweep");
});

Deno.test("submitIn names the adapter for a transaction that it can't use", async () => {
  const never = () => assert.fail("it was called");
  const knex = Object.assign(() => never(), { queryBuilder: never });
  await assert.rejects(submit(knex), /^UnsendableError: .* for Knex: pass .*trx\.raw/);
  await assert.rejects(submit({ getQueryInterface: never, query: never }), /for Sequelize/);
  await assert.rejects(submit(undefined), /^UnsendableError: submitIn needs a connection/);
});

Deno.test("submitIn() refuses a pool before any query, and takes a connection", async () => {
  const client = createClient({ url: "http://localhost" });
  let queries = 0;
  const query = () => Promise.resolve([{ id: `${++queries}` }]);
  const pools = {
    "a pool of pg": { query, idleCount: 0 },
    "the pool of postgres.js": Object.assign(() => query(), { reserve() {} }),
    "a DataSource of TypeORM": { query, createQueryRunner() {} },
  };
  for (const [name, db] of Object.entries(pools)) {
    await assert.rejects(client.submitIn(db, "mail", null), new RegExp(`got ${name}, .*: pass `));
  }
  for (const db of [{ query }, Object.assign(() => query(), { savepoint() {}, reserve() {} })]) {
    await client.submitIn(db, "mail", null);
  }
  assert.equal(queries, 2);
});
