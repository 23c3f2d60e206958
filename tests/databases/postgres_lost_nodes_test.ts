/**
 * Nothing of a lost node stays in PostgreSQL, and nobody else's connection is ended. The role has no special rights.
 * @module
 */
import assert from "node:assert/strict";
import { Client } from "../../runtime/store/postgres/deps.ts";
import { STALLED_MS } from "../../runtime/store/postgres/limits.ts";
import { Link } from "../../runtime/store/postgres/link/link.ts";
import { Server } from "../../runtime/store/postgres/link/server.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import {
  ALIVE_MS,
  insert,
  ME,
  move,
  OTHER,
  outcomes,
  OVER_MS,
  own,
  read,
  shardIn,
} from "../../runtime/store/testing/fixtures.ts";
import { eventually, HANGS_AFTER_MS } from "../support/eventually.ts";
import { PgBouncerProcess } from "../support/pgbouncer_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { openPostgres } from "./postgres_store.ts";
import { SilentLink } from "./silent_link.ts";

const ignore = !HAS_POSTGRES;

/** The servers, and what a step opens on them. */
class Scene implements AsyncDisposable {
  readonly warnings: string[] = [];
  readonly #opened = new AsyncDisposableStack();

  constructor(readonly server: PostgresProcess) {}

  async store(url: string, open = openPostgres) {
    const store = await open(url, { warn: (message) => this.warnings.push(message) });
    return this.#opened.adopt(store, () => store.close());
  }

  link(url: string): Link {
    return this.#opened.adopt(new Link(new Server(url, {}, () => {})), (link) => link.close());
  }

  silentLink(url: string): SilentLink {
    return this.#opened.use(new SilentLink(url));
  }

  /** A connection of the application, with the nodes' role. */
  async application(url: string) {
    const client = new Client({ connectionString: url });
    client.on("error", () => {});
    await client.connect();
    this.#opened.defer(() => void client.connection.stream.destroy());
    return (text: string, ...values: unknown[]) => client.query({ text, values, rowMode: "array" });
  }

  /** A node owns all shards, and vanishes in a commit that moves the job `a` and inserts `b`. Returns its process id. */
  async loseNode(url: string, open = openPostgres): Promise<number> {
    const way = this.silentLink(url);
    const store = await countedEpochs(await this.store(way.url, open));
    await own(store);
    await store.apply([insert("a")]);
    await store.renew(ME, { ttlMs: OVER_MS, opening: false });
    return await this.stall(way, "last-words", () => {
      return store.apply([move("a", 1), insert("b", { body: "last-words" })]);
    });
  }

  /** Has `send` lose the last bytes of its statement with `text`; returns the process that waits for them. */
  async stall(way: SilentLink, text: string, send: () => Promise<unknown>): Promise<number> {
    const stalled = () =>
      this.pids("state = 'active' and wait_event = 'ClientRead' and backend_xid is not null");
    const [before, vanished] = [await stalled(), way.vanishIn(text)];
    send().catch(() => {});
    await vanished;
    return await eventually(async () => (await stalled()).find((pid) => !before.includes(pid)), {
      what: "an open transaction",
    });
  }

  async pids(condition = "true"): Promise<number[]> {
    const text = `select pid from pg_stat_activity where usename = 'app' and ${condition}`;
    return (await this.server.sql(text)).flat() as number[];
  }

  async untilEnded(pid: number): Promise<void> {
    await eventually(async () => !(await this.pids()).includes(pid) || undefined, {
      what: `the end of the connection ${pid}`,
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#opened.disposeAsync();
  }
}

/** Repeats a call until the store answers it. */
function answered<Answer>(call: () => Promise<Answer>): Promise<Answer> {
  let last: unknown;
  return eventually(() => call().catch((error) => void (last = error)), {
    what: () => `an answer, not ${last}`,
  });
}

async function valueOf(link: Link, text: string): Promise<unknown> {
  return (await link.run({ op: "test", text, writes: false }))[0]?.[0];
}

Deno.test("a node that vanishes before the last bytes of a commit", { ignore }, async (test) => {
  await using server = await PostgresProcess.start();
  await using bouncer = await PgBouncerProcess.start(server);

  for (const [way, base] of [["directly", server.url], ["behind PgBouncer", bouncer.url]]) {
    await test.step(`doesn't keep its shards, ${way}`, async () => {
      await using scene = new Scene(server);
      const url = server.newStoreUrl(base);
      const heir = await scene.store(url);
      await heir.renew(OTHER, { ttlMs: ALIVE_MS, opening: true });
      const pid = await scene.loseNode(url);
      const [[began]] = await server.sql(
        `select xact_start::text from pg_stat_activity where pid = ${pid}`,
      ) as [[string]];
      const [outcome] = await answered(() => heir.acquire(OTHER, [shardIn("a")]));
      assert.deepEqual([outcome?.kind, (await read(heir, "a"))?.version], ["acquired", 1]);
      // Until then, its node might have been alive and waiting (postgres.PS1).
      const wasGivenUp = `select now() >= '${began}'::timestamptz + interval '${STALLED_MS} ms'`;
      assert.deepEqual(await server.sql(wasGivenUp), [[true]]);
      await eventually(() => scene.warnings.find((one) => one.includes(`connection ${pid} to`)), {
        what: () => `a warning that names the connection, among: ${scene.warnings}`,
      });
    });
  }

  await test.step({
    name: "doesn't keep its shards if it is of 0.9.0",
    ignore: !await hasRelease("0.9.0"),
    async fn() {
      await using scene = new Scene(server);
      const url = server.newStoreUrl();
      const heir = await scene.store(url);
      const old = await import(
        `${await folderOfRelease("0.9.0")}/tests/databases/postgres_store.ts`
      );
      await scene.loseNode(url, old.openPostgres);
      assert.equal(
        (await answered(() => heir.acquire(OTHER, [shardIn("a")])))[0]?.kind,
        "acquired",
      );
    },
  });

  await test.step("doesn't keep another node from storing the same job", async () => {
    await using scene = new Scene(server);
    const url = server.newStoreUrl();
    const other = await scene.store(url);
    await scene.loseNode(url);
    assert.deepEqual(await answered(() => outcomes(other, [insert("b")])), ["applied"]);
  });

  await test.step("is ended by a node that starts, and nobody else is (postgres.PS1)", async () => {
    await server.sql("create database other owner app");
    await using scene = new Scene(server);
    const url = `${server.url}?schema=ours`;
    const [live, patient] = [await scene.store(url), scene.link(url)];
    const submit = `select "ours".submit(name => $1)`;
    const [inTransaction, way] = [
      await scene.application(server.url),
      scene.silentLink(server.url),
    ];
    await inTransaction("begin");
    await inTransaction(submit, "open");
    const lostApplication = await scene.application(way.url);
    await scene.stall(way, "last-words", () => lostApplication(submit, "last-words"));
    await scene.loseNode(`${server.url}?schema=not_ours`);
    await scene.loseNode(url.replace("/app?", "/other?"));
    // A live node may take this long, as a migration does.
    await inTransaction("select pg_advisory_xact_lock(1)");
    const text = `select pg_advisory_xact_lock(1) from "ours".store_format`;
    const long = patient.run({ op: "test", text, writes: false, answerMs: HANGS_AFTER_MS });
    await eventually(async () => (await scene.pids("wait_event = 'advisory'"))[0], {
      what: "the long statement",
    });
    const pid = await scene.loseNode(url);
    const others = (await scene.pids()).filter((one) => one !== pid);

    await scene.store(url);
    await scene.untilEnded(pid);
    const left = await scene.pids();
    assert.deepEqual(others.filter((one) => !left.includes(one)), []);
    await inTransaction("commit");
    await long;
    assert.deepEqual(await outcomes(live, [insert("b")]), ["applied"]);
  });

  await test.step("stops no node whose role may not see or end connections", async () => {
    await server.sql("revoke all on pg_stat_activity, pg_settings from public");
    await using scene = new Scene(server);
    const store = await countedEpochs(await scene.store(server.newStoreUrl()));
    await own(store);
    assert.deepEqual(await outcomes(store, [insert("a"), move("a", 1)]), ["applied", "applied"]);
  });
});

Deno.test("a connection that a node gives up (postgres.PL5)", { ignore }, async (test) => {
  await using server = await PostgresProcess.start({ settings: { tcp_keepalives_idle: 300 } });
  await using bouncer = await PgBouncerProcess.start(server);
  const giveUp = async (scene: Scene, url: string) => {
    const way = scene.silentLink(url);
    const link = scene.link(way.url);
    const pid = Number(await valueOf(link, "select pg_backend_pid()"));
    way.silence();
    await assert.rejects(link.run({ op: "test", text: "select", writes: false, answerMs: 1 }));
    await eventually(() => way.wasReset || undefined, { what: "a reset" });
    await valueOf(link, "select");
    return pid;
  };

  await test.step("is reset, and ended by the next one", async () => {
    await using scene = new Scene(server);
    await scene.untilEnded(await giveUp(scene, server.url));
  });

  await test.step("is only reset behind PgBouncer, whose idle connections serve others", async () => {
    await using scene = new Scene(server);
    const pid = await giveUp(scene, bouncer.url);
    assert.ok((await scene.pids()).includes(pid));
    assert.doesNotMatch(server.log, new RegExp(`\\[${pid}\\] FATAL`));
  });

  await test.step("has the server's keepalives, unless it is pooled or the URL has others", async () => {
    await using scene = new Scene(server);
    const text =
      "select current_setting('tcp_keepalives_idle') || ' ' || current_setting('tcp_user_timeout')";
    const urls = {
      [server.url]: "10 30000",
      [`${server.url}?options=-c%20tcp_keepalives_idle=77`]: "77 30000",
      [`${server.url}?keepalives=0`]: "300 0",
      [bouncer.url]: "300 0",
    };
    for (const [url, expected] of Object.entries(urls)) {
      assert.equal(await valueOf(scene.link(url), text), expected);
    }
  });
});
