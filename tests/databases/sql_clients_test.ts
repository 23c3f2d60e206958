/**
 * The three clients submit in the application's own transaction: with pg, Drizzle, psycopg, asyncpg,
 * SQLAlchemy, database/sql and pgx.
 */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createClient, type SqlTransaction } from "../../sdk/typescript/client.ts";
import { isInstalled } from "../../tools/programs.ts";
import { GO, pip, PYTHON, run } from "../sdk/conformance/languages.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { PgBouncerProcess } from "../support/pgbouncer_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Workspace } from "../support/workspace.ts";
import { Application, PAYLOAD_HANDLER } from "./application.ts";
import { drizzle, sql } from "./deps.ts";

const CLIENTS = fileURLToPath(new URL("clients/", import.meta.url));
const DRIVERS = ["psycopg==3.3.11", "asyncpg==0.32.0", "SQLAlchemy==2.1.11", "greenlet==3.5.6"];
const PAYLOAD = { order: 4711 };

Deno.test("clients submit in a transaction", { ignore: !HAS_POSTGRES }, async (test) => {
  await using server = await PostgresProcess.start();
  await using workspace = await Workspace.create();
  await workspace.writeHandler("payload", PAYLOAD_HANDLER);
  const { node, client: api } = await workspace.serve({ store: server.url });
  await using app = await Application.connect(server.url);
  await app.run("create table purchase (n int)");
  const client = createClient({ url: node.url });
  // The store's own types of `pg` lack this form of a query.
  const db = app.connection as unknown as SqlTransaction;

  /** The first job was rolled back, and the others have run. */
  async function assertJobs([rolledBack, ...committed]: readonly string[]): Promise<void> {
    assert.ok(committed.length > 0);
    for (const id of committed) {
      const { result, queue } = await api.reach(id, "completed");
      assert.deepEqual([result, queue], [PAYLOAD, "mail"]);
    }
    assert.equal((await api.get(`/job/${rolledBack}`)).status, 404);
  }

  await test.step("pg", async () => {
    await app.run("begin");
    const rolledBack = await client.submitIn(db, "payload", null);
    await app.run("rollback; begin");
    const options = { queue: "mail", runAt: new Date(), idempotencyKey: "from-pg" };
    const job = await client.submitIn(db, "payload", PAYLOAD, options);
    await app.run("commit");
    assert.deepEqual(await job.result(), PAYLOAD);
    await assertJobs([rolledBack.id, job.id]);
    const text = await client.submitIn(db, "payload", `it's $1 "ü"`);
    assert.equal(await text.result(), `it's $1 "ü"`);
    await assert.rejects(
      client.submitIn(db, "a", 1, { priority: 10 }),
      /priority must/,
    );
  });

  await test.step("Drizzle", async () => {
    const orm = drizzle(server.url);
    const ids: string[] = [];
    const purchase = (commits: boolean) =>
      orm.transaction(async (tx) => {
        await tx.execute(sql`insert into purchase values (${4711})`);
        const job = await client.submitIn(
          (...query) => tx.execute(sql(...query)),
          "payload",
          PAYLOAD,
          {
            queue: "mail",
            delay: "1ms",
          },
        );
        ids.push(job.id);
        if (!commits) tx.rollback();
      });
    await assert.rejects(purchase(false), /Rollback/);
    await purchase(true);
    await orm.$client.end();
    await assertJobs(ids);
  });

  await test.step({
    name: "psycopg, asyncpg and SQLAlchemy",
    ignore: !isInstalled("python3"),
    async fn() {
      const target = workspace.path("python");
      await pip(["install", "--quiet", "--no-compile", "--target", target, ...DRIVERS]);
      const env = { PYTHONPATH: `${target}:${PYTHON}/src`, PYTHONDONTWRITEBYTECODE: "1" };
      const output = await run(["python3", `${CLIENTS}python_app.py`, server.url], { env });
      const pairs = output.trim().split("\n");
      assert.equal(pairs.length, 11, output);
      for (const pair of pairs) await assertJobs(pair.split(" "));
    },
  });

  await test.step({
    name: "database/sql",
    ignore: !isInstalled("go"),
    async fn() {
      const program = workspace.path("go-app");
      await run(["go", "build", "-o", program, "."], { cwd: `${CLIENTS}go` });
      await assertJobs((await run([program, server.url])).trim().split("\n"));
    },
  });

  await test.step({
    name: "pgx, and the examples for those who come from River",
    ignore: !isInstalled("go"),
    async fn() {
      await using bouncer = await PgBouncerProcess.start(server);
      const cwd = workspace.path("go");
      cpSync(`${CLIENTS}go`, cwd, { recursive: true });
      const [go, river] = [
        new ManualExamples("go/client-and-worker.md"),
        new ManualExamples("migrating/river.md"),
      ];
      const file = `${cwd}/manual_test.go`;
      await Deno.writeTextFile(
        file,
        (await Deno.readTextFile(file))
          .replace(/\/\/ go\/client-and-worker\.md: (.*)/g, (_, part) => go.block(part))
          .replace(/\/\/ migrating\/river\.md: (.*)/g, (_, part) => river.block(part)),
      );
      river.assertAllUsed();
      await run(["go", "mod", "edit", `-replace=orrery=${GO}`], { cwd });
      const env = { NODE_URL: node.url, DATABASE_URL: server.url, BOUNCER_URL: bouncer.url };
      await run(["go", "test", "-count=1", "-parallel=16"], { cwd, env });
    },
  });
});
