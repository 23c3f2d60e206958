/**
 * A store in an application's database, with PostgreSQL's own tools: dumps, restores and logical replication.
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import manifest from "../../deno.json" with { type: "json" };
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import {
  APP_PASSWORD,
  HAS_POSTGRES,
  PostgresProcess,
  program,
} from "../support/postgres_process.ts";
import { Workspace } from "../support/workspace.ts";
import { Application } from "./application.ts";
import { openPostgres } from "./postgres_store.ts";

const PREPARE = [
  ...manifest.tasks["prepare-store"].split(" ").slice(1, -1),
  fileURLToPath(new URL("../../node/prepare_store.ts", import.meta.url)),
];
const SHARDS = 8;
const HANDLER = `export default {
  name: "say", isolation: "inline", run(ctx, text) { ctx.log(text); return text; },
};`;
/** `app` owns the database, `orrery` is the nodes' role, `web` submits, and `backup` reads everything. */
const ROLES = ["orrery", "web", "backup in role pg_read_all_data"]
  .map((role) => `create role ${role} login password '${APP_PASSWORD}';`).join("");
const WAITING = "select orrery.submit('say', '\"waits\"', queue => 'web', id => 'waiting')";

/** A database of a server, for any role. */
function databaseOf(server: PostgresProcess, database: string) {
  const url = (role: string) =>
    `postgres://${role}:${APP_PASSWORD}@127.0.0.1:${server.port}/${database}`;
  const run = async (role: string, text: string) => {
    await using connection = await Application.connect(url(role));
    return await connection.run(text);
  };
  return { url, run };
}
type Database = ReturnType<typeof databaseOf>;

/** What the program has printed; rejects with its complaints. */
async function output(command: string, args: readonly string[], cwd?: string): Promise<string> {
  const done = await new Deno.Command(command, { args: [...args], ...cwd && { cwd } }).output();
  const [out, err] = [done.stdout, done.stderr].map((bytes) => new TextDecoder().decode(bytes));
  if (!done.success) throw new Error(`exit code ${done.code}: ${err}`);
  return out!;
}

/** Submits jobs to a queue of their own, each of which logs its id. */
async function work(client: Client, queue: string): Promise<void> {
  const jobs = [1, 2, 3, 4, 5].map((n) => `${queue}-${n}`)
    .map((id) => ({ id, name: "say", payload: id, queue, tags: [queue] }));
  await client.bulk([...jobs, { name: "say", id: `${queue}-later`, queue, delay: "1h" }]);
  await client.complete(jobs);
}

/** What the API says of a queue's jobs. */
async function picture(client: Client, queue: string) {
  const listed = await client.list(`queue=${queue}`);
  const logOf = async (id: string) => (await client.get(`/job/${id}/logs`)).body;
  return {
    listed,
    tagged: await client.list(`tag=${queue}&state=completed`),
    counts: (await client.counts()).queues[queue],
    jobs: await Promise.all(listed.map(({ id }) => client.job(id))),
    logs: await Promise.all(listed.map(({ id }) => logOf(id))),
  };
}

Deno.test("a store in an application's database", { ignore: !HAS_POSTGRES }, async (test) => {
  await using origin = await PostgresProcess.start({ settings: { wal_level: "logical" } });
  await using other = await PostgresProcess.start();
  await using workspace = await Workspace.create({ config: { shards: SHARDS } });
  await workspace.writeHandler("say", HANDLER);
  const source = databaseOf(origin, "app");
  await origin.sql(`${ROLES} create schema orrery authorization orrery`);
  await source.run(
    "app",
    "create table orders (id int primary key); insert into orders values (7)",
  );

  const prepare = (...args: string[]) =>
    output(Deno.execPath(), [...PREPARE, ...args], workspace.dir);
  const file = workspace.path("dump");
  const dump = (role: string, ...flags: string[]) =>
    output(program("pg_dump"), ["-Fc", "-f", file, ...flags, source.url(role)]);
  let databases = 0;
  /** Restores the last dump into a new database of the other server. */
  const restore = async (role: string, ...flags: string[]): Promise<Database> => {
    const name = `copy_${++databases}`;
    await other.sql(`create database ${name} owner app`);
    const target = databaseOf(other, name);
    const args = ["--single-transaction", ...flags, "-d", target.url(role), file];
    await output(program("pg_restore"), args);
    return target;
  };

  await test.step("prepare-store creates it, and says why if it can't", async () => {
    await assert.rejects(prepare("--store", source.url("web")), /exit code 1: .*lacks rights/);
    const said = await prepare("--store", source.url("orrery"));
    assert.match(said, /is ready, with 8 shards/);
    assert.doesNotMatch(said, /s3cret/);
    assert.deepEqual(await origin.sql("select from orrery.session"), []);
    await source.run("orrery", "select orrery.grant_submit('web', '{web}')");
  });

  const first = await workspace.serve({ store: source.url("orrery") });
  await work(first.client, "old");
  const before = await picture(first.client, "old");
  assert.match(JSON.stringify(before.logs), /old-3/);
  await first.node.end();
  await source.run("web", WAITING);

  /** A node on the copy shows the old jobs, also beside new ones, and runs the one that waited. */
  const assertSame = async (store: string) => {
    const { node, client } = await workspace.serve({ store });
    assert.equal((await client.reach("waiting", "completed")).result, "waits");
    await work(client, "new");
    assert.deepEqual(await picture(client, "old"), before);
    const { listed, logs } = await picture(client, "new");
    assert.equal(listed.length, 6);
    assert.doesNotMatch(JSON.stringify(logs), /old-/);
    assert.equal((await client.list()).length, 13);
    await node.end("SIGKILL");
  };
  const assertWebOnly = async ({ run }: Database) => {
    await run("web", "select orrery.submit('say', queue => 'web.mail')");
    await assert.rejects(run("web", "select orrery.submit('say', queue => 'b')"), /may not submit/);
    const insert = "insert into orrery.inbox (id, request, payload) values ('x', '{}', '1')";
    await assert.rejects(run("web", insert), /not granted these namespaces/);
  };

  await test.step("a role that reads all data dumps it, for a server without the roles", async () => {
    assert.deepEqual(await source.run("backup", "select id from orrery.inbox"), [["waiting"]]);
    await dump("backup");
    const copy = await restore("app", "--no-owner", "--no-acl");
    assert.deepEqual(await copy.run("app", "select id from orders"), [[7]]);
    await assertSame(copy.url("app"));
    await other.sql(ROLES);
    await assert.rejects(copy.run("web", WAITING), /permission denied/);
    await copy.run("app", "select orrery.grant_submit('web', '{web}')");
    await assertWebOnly(copy);
    await assert.rejects(copy.run("web", "select orrery.grant_submit('web')"), /permission denied/);
  });

  await test.step("with owners and privileges, the rights to submit come along", async () => {
    const copy = await restore("postgres");
    await assertSame(copy.url("orrery"));
    await assertWebOnly(copy);
  });

  await test.step("each owner dumps its own part, and is refused the other's", async () => {
    for (const role of ["app", "orrery"]) await assert.rejects(dump(role), /permission denied/);
    await dump("app", "--exclude-schema", "orrery");
    assert.deepEqual(await (await restore("app")).run("app", "select id from orders"), [[7]]);
    await dump("orrery", "--schema", "orrery");
    const copy = await restore("app", "--no-owner");
    assert.deepEqual(await copy.run("app", "select id from orrery.inbox"), [["waiting"]]);
    await origin.sql("grant orrery to app");
    await dump("app");
  });

  await test.step("a dump without data takes jobs from SQL, and a node starts on it", async () => {
    await dump("backup", "--schema-only");
    const copy = await restore("postgres");
    await copy.run("web", WAITING);
    const { node, client } = await workspace.serve({ store: copy.url("orrery") });
    await client.reach("waiting", "completed");
    assert.deepEqual((await client.list()).map(({ id }) => id), ["waiting"]);
    await node.end("SIGKILL");
    await copy.run("orrery", "truncate orrery.store_parameter");
    await assert.rejects(openPostgres(copy.url("orrery")), /restore all of its tables/);
  });

  await test.step("a logical replica is promoted without a repair of its sequences", async () => {
    const copy = await restore("postgres");
    await origin.sql("create publication everything for all tables");
    await copy.run(
      "postgres",
      `create subscription move connection '${source.url("postgres")}' publication everything
        with (enabled = false)`,
    );
    await assert.rejects(openPostgres(copy.url("orrery")), /a subscription has yet to fill/);
    await other.set("wal_retrieve_retry_interval", "10ms");
    await copy.run("postgres", "alter subscription move enable");
    // These changes come as a stream, or with the first copy of their tables.
    await (await openPostgres(source.url("orrery"), { shards: SHARDS })).close();
    await source.run("app", "insert into orders values (8)");
    const caughtUp = `select from orders where id = 8
      and not exists (select from pg_subscription_rel where srsubstate <> 'r')`;
    await eventually(async () => {
      // The subscriber finishes a table's copy only when something arrives.
      await origin.sql("update orders set id = id");
      return (await copy.run("postgres", caughtUp))[0];
    }, { what: () => `the replica, which logged: ${other.log.slice(-1_000)}` });
    await copy.run("postgres", "drop subscription move");
    await assertSame(copy.url("orrery"));
    await assertWebOnly(copy);
    const owned = "select pg_get_serial_sequence('orrery.actor', 'serial')";
    assert.deepEqual(await copy.run("orrery", owned), [["orrery.actor_serial"]]);
  });
});
