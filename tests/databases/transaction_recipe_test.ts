/** The transaction of docs/recipes.md, with a real node and a real PostgreSQL. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, type Middleware } from "../../sdk/typescript/worker.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Workspace } from "../support/workspace.ts";
import { Application } from "./application.ts";
import { Pool } from "./deps.ts";

const failAfterCommit: Middleware = async (ctx, next) => {
  await next();
  if (ctx.tags.includes("flaky") && ctx.attempt === 1) throw new Error("after the commit");
};

Deno.test("the recipe's transaction writes once", { ignore: !HAS_POSTGRES }, async (test) => {
  await using server = await PostgresProcess.start();
  await using app = await Application.connect(server.url);
  await using workspace = await Workspace.create();
  await using stack = new AsyncDisposableStack();
  const { url } = await workspace.start();
  const client = createClient({ url });
  const page = new ManualExamples("recipes.md");
  await app.run(`${page.block("create table")}
    create table accounts (id int primary key, cents int check (cents >= 0));
    insert into accounts select generate_series(1, 5), 0`);
  const pool = new Pool({ connectionString: server.url });
  stack.defer(() => pool.end());
  const { default: credit } = await page
    .import<{ default: JobDefinition }>('name: "credit"', { scope: { pool } });
  const worker = createWorker({
    url,
    handlers: [{ ...credit, grace: "1ms", retry: { attempts: 2, base: "1ms" } }],
    middleware: [failAfterCommit],
    logger: { warn() {}, error() {} },
  });
  stack.defer(() => worker.stop());
  await worker.start();
  const balance = (id: number) => app.value("select cents from accounts where id = $1", id);

  await test.step("when jobs fail after their commit, among healthy ones", async () => {
    await Promise.all(Array.from({ length: 90 }, async (_, at) => {
      const [tags, outcomes] = at % 3 === 0 ? [["flaky"], ["error", "ok"]] : [[], ["ok"]];
      const job = await client.submit("credit", { id: 1, cents: 1 }, { tags });
      assert.deepEqual((await job.ended()).attempts?.map((one) => one.outcome), outcomes);
    }));
    assert.equal(await balance(1), 90);
  });

  await test.step("when the write fails, and the job is retried by hand", async () => {
    const job = await client.submit("credit", { id: 2, cents: -1 });
    await assert.rejects(job.result(), /check constraint/);
    await app.run("update accounts set cents = 10 where id = 2");
    await job.retry();
    await job.result();
    assert.equal(await balance(2), 9);
  });

  const blocked = (count: number) =>
    eventually(async () => {
      const rows = await app.run("select pid from pg_locks where not granted");
      return rows.length === count ? rows.flat() : undefined;
    }, { what: `${count} attempts wait for a lock` });

  for (const [id, end] of [[3, "commits"], [4, "rolls back"]] as const) {
    await test.step(`when two attempts overlap, and the first ${end}`, async () => {
      await app.run(`begin; select from accounts where id = ${id} for update`);
      const job = await client.submit("credit", { id, cents: 1 });
      const [first] = await blocked(1);
      await worker.stop({ timeout: "1ms" });
      await worker.start();
      await blocked(2);
      if (end === "rolls back") {
        await app.run("select pg_cancel_backend($1)", first);
        await blocked(1);
      }
      await app.run("commit");
      await job.result();
      assert.equal(await balance(id), 1);
    });
  }

  await test.step("for each job of a reused id, and for each retry from the start", async () => {
    const submit = () => client.submit("credit", { id: 5, cents: 1 }, { id: "monthly" });
    const job = await submit();
    await job.result();
    await job.purge();
    await (await submit()).result();
    assert.equal(await balance(5), 2);
    await job.retry({ fromStart: true });
    await job.result();
    assert.equal(await balance(5), 3);
  });
});
