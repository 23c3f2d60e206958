/**
 * The driver for PostgreSQL against real servers that refuse it, hang, lose their standby and fail over.
 * @module
 */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { Fault, type FaultCode } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Store } from "../../runtime/store/port.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import {
  ALIVE_MS,
  findAll,
  idsOf,
  insert,
  lanesOf,
  ME,
  move,
  OTHER,
  outcomes,
  OVER_MS,
  own,
  read,
  shardIn,
} from "../../runtime/store/testing/fixtures.ts";
import { ProxiedStore } from "../support/proxied_store.ts";
import { eventually } from "../support/eventually.ts";
import { PgBouncerProcess } from "../support/pgbouncer_process.ts";
import { HAS_POSTGRES, PostgresProcess, program } from "../support/postgres_process.ts";
import { openPostgres } from "./postgres_store.ts";

const ignore = !HAS_POSTGRES;
const ALL_JOBS = { kind: "job", labels: [], order: "oldest", limit: 500 } as const;

const isFault = (code: FaultCode, text = /./) => (error: unknown) => {
  assert.ok(error instanceof Fault, String(error));
  assert.equal(error.code, code, error.message);
  assert.match(error.message, text);
  return true;
};

/** Repeats a call until the store answers it. */
function answered<Answer>(call: () => Promise<Answer>): Promise<Answer> {
  let last: unknown;
  return eventually(() => call().catch((error) => void (last = error)), {
    what: () => `an answer, not ${last}`,
  });
}

/** The process id of the store's statement that waits for `event`. */
async function waiting(server: PostgresProcess, event: string): Promise<number> {
  const text =
    "select pid from pg_stat_activity where wait_event = $1 and query like '%' || $2 || '%'";
  const [name, part = "store_"] = event.split(" in ");
  return await eventually(
    async () => (await server.sql(text, { values: [name, part] }))[0]?.[0] as number,
    {
      what: `a statement that waits for ${event}`,
    },
  );
}

/** A transaction of another session, which stays open until it is committed or the block ends. */
async function transaction(server: PostgresProcess, text: string) {
  const client = await server.connect();
  const run = (text: string) => client.query({ text, values: [], rowMode: "array" });
  await run(`begin ${text}`);
  return { commit: () => run("commit"), [Symbol.asyncDispose]: () => client.end() };
}

function closing<Opened extends Store>(store: Opened): Opened & AsyncDisposable {
  return Object.assign(store, { [Symbol.asyncDispose]: () => store.close() });
}

Deno.test("a store in one PostgreSQL", { ignore }, async (test) => {
  await using server = await PostgresProcess.start();
  const urlOf = (schema: string) => `${server.url}?schema=${schema}`;
  const open = async (schema: string) => closing(await openPostgres(urlOf(schema)));

  await test.step("nodes that start together create it once", async () => {
    await using bouncer = await PgBouncerProcess.start(server);
    const urls = [server.url, bouncer.url, server.url, bouncer.url];
    const stores = await Promise.all(urls.map((url) => openPostgres(`${url}?schema=Together`)));
    const answers = await Promise.all(stores.map((store) => outcomes(store, [insert("a")])));
    assert.deepEqual(answers.flat().sort(), ["applied", "exists", "exists", "exists"]);
    await Promise.all(stores.map((store) => store.close()));
  });

  await test.step("a new owner waits for the old owner's commit, and then sees it (store.S1)", async () => {
    await using old = closing(await countedEpochs(await open("fence")));
    await using next = await open("fence");
    await own(old);
    await old.apply([insert("a")]);
    await old.renew(ME, { ttlMs: OVER_MS, opening: false });
    await next.renew(OTHER, { ttlMs: ALIVE_MS, opening: true });
    // The write has checked its epoch, and is held up before it changes the row.
    await using hold = await transaction(server, "; select from fence.actor for update");
    const written = outcomes(old, [move("a", 1)]);
    await waiting(server, "transactionid in store_move");
    const seen = next.acquire(OTHER, [shardIn("a")]).then(() => read(next, "a"));
    await waiting(server, "transactionid in store_acquire");
    await hold.commit();
    assert.deepEqual([await written, (await seen)?.version], [["applied"], 2]);
    assert.deepEqual(await outcomes(old, [move("a", 2)]), ["fenced"]);
  });

  await test.step("a commit that is overtaken by others and by a fold is found and counted", async () => {
    await using slow = await open("late");
    await using fast = await open("late");
    await fast.apply([insert("held", { tally: "other" })]);
    await using hold = await transaction(server, "; update late.actor set head = head");
    const index = { labels: ["#l"], tally: "t", expireAtMs: 9 };
    const written = slow.apply([insert("early", { ...index, wakeAtMs: 1 }), insert("held")]);
    await waiting(server, "transactionid");
    await fast.apply([insert("later", { ...index, wakeAtMs: 5, expireAtMs: 99 })]);
    await fast.fold();
    await hold.commit();
    await written;
    for (let folds = 0; folds < 2; folds++) {
      const due = await fast.dueInLane({ lane: "default", untilMs: 9, limit: 9 });
      assert.deepEqual(idsOf(due), ["early", "later"]);
      assert.deepEqual(idsOf(await findAll(fast, { ...ALL_JOBS, labels: ["#l"] })), idsOf(due));
      assert.equal((await fast.tallies("job")).get("t"), 2);
      await fast.fold();
    }
    assert.equal(await fast.sweep({ nowMs: 9, limit: 9 }), 1);
  });

  await test.step("nodes that insert the same ids in opposite orders don't deadlock", async () => {
    await using one = await open("cross");
    await using other = await open("cross");
    for (let round = 0; round < 5; round++) {
      const batch = Array.from({ length: 500 }, (_, at) => insert(`job-${round}-${at}`));
      const both = await Promise.all([outcomes(one, batch), outcomes(other, batch.toReversed())]);
      assert.equal(both.flat().filter((kind) => kind === "applied").length, 500);
    }
  });

  await test.step("separators and other odd characters come back unchanged", async () => {
    await using store = await open("odd");
    const text = `\0\x1c\x1d\x1e\x1f\x1c@ '"\\{,}NULL%_$1 漢🚀`;
    const index = {
      labels: [text, `#${text}`, ""],
      tally: text,
      lane: `job/q/${text}`,
      wakeAtMs: 1,
    };
    const write = insert("a", { ...index, kind: text, body: text });
    await store.apply([write, insert("b", { kind: text })]);
    for (let folds = 0; folds < 2; folds++) {
      for (const label of index.labels) {
        const found = await findAll(store, { ...ALL_JOBS, kind: text, labels: [label] });
        assert.deepEqual(found, [{ ...write.draft, version: 1 }]);
      }
      assert.equal((await store.tallies(text)).get(text), 1);
      const counts = await store.labelCounts({ kind: text, prefix: "#", limit: 9 });
      assert.deepEqual([...counts], [[`#${text}`, 1]]);
      assert.deepEqual(await lanesOf(store), [index.lane]);
      await store.fold();
    }
  });

  await test.step("a search finds rare actors among more than one page may visit", async () => {
    await using store = await open("many");
    const rare = ["job-3", "job-33000", "job-35999"];
    for (let from = 0; from < 36_000; from += 500) {
      await store.apply(Array.from({ length: 500 }, (_, at) => {
        const id = `job-${from + at}`;
        const labels = rare.includes(id) ? ["even", "odd"] : [at % 2 === 0 ? "even" : "odd"];
        return insert(id, { labels, createdAtMs: from + at, body: labels.join() });
      }));
    }
    await store.fold();
    for (const order of ["oldest", "newest"] as const) {
      const found = async (more: object) =>
        idsOf(await findAll(store, { ...ALL_JOBS, order, ...more }));
      const ordered = order === "oldest" ? rare : rare.toReversed();
      assert.deepEqual(await found({ labels: ["even", "odd"] }), ordered);
      assert.deepEqual(await found({ anyOf: ["odd", "none"], text: "even,odd" }), ordered);
      assert.deepEqual(await found({ fromMs: 33_000, toMs: 33_001 }), ["job-33000"]);
    }
  });

  await test.step("an old snapshot doesn't make reads step over finished actors", async () => {
    const opened = await open("old");
    await using store = closing(await countedEpochs(opened));
    await own(store);
    await using _old = await transaction(
      server,
      "isolation level repeatable read; select pg_current_xact_id()",
    );
    for (let round = 0; round < 20; round++) {
      const ids = Array.from({ length: 500 }, (_, at) => `job-${round}-${at}`);
      await store.apply(ids.map((id) => insert(id, { wakeAtMs: round })));
      await store.apply(ids.map((id) => move(id, 1, { tally: "done", expireAtMs: round })));
      await store.sweep({ nowMs: round, limit: 500 });
    }
    await store.apply([insert("next", { wakeAtMs: 50, expireAtMs: 50 })]);
    await opened.fold();
    const client = await server.connect();
    const calls = [
      "store_due_in_lane('default', false, 9, 0, 99, 9, null)",
      "store_due_between(false, 0, 99, 9, null)",
      "store_lanes(99)",
      "store_tallies('job')",
      "store_sweep(49, 9)",
    ];
    for (const call of calls) {
      const text = `explain (analyze, buffers, format json) select old.${call}`;
      const explain = () => client.query({ text, values: [], rowMode: "array" });
      // The first call also reads the catalog.
      const { rows } = await explain().then(explain);
      const [{ Plan }] = rows?.[0]?.[0] as [{ Plan: { "Shared Hit Blocks": number } }];
      // The dead rows fill some 300 pages.
      assert.ok(Plan["Shared Hit Blocks"] < 30, `${call}: ${Plan["Shared Hit Blocks"]} pages`);
    }
    await client.end();
  });

  await test.step("a dump that is restored on another server opens whole", async () => {
    await using store = await open("dumped");
    await store.apply([insert("a", { labels: ["l"], wakeAtMs: 1 })]);
    await store.fold();
    await store.apply([insert("b", { labels: ["l"], wakeAtMs: 0 })]);
    await store.close();
    await using other = await PostgresProcess.start();
    const { success } = await new Deno.Command("sh", {
      args: ["-c", '"$0" -n dumped "$1" | "$2" -q -v ON_ERROR_STOP=1 "$3"'].concat(
        [program("pg_dump"), server.url, program("psql"), other.url],
      ),
      stderr: "inherit",
    }).output();
    assert.ok(success);
    await using restored = closing(await openPostgres(`${other.url}?schema=dumped`));
    await restored.apply([insert("c", { labels: ["l"], wakeAtMs: 2 })]);
    assert.deepEqual(idsOf(await findAll(restored, { ...ALL_JOBS, labels: ["l"] })), [
      "a",
      "b",
      "c",
    ]);
    const due = await restored.dueInLane({ lane: "default", untilMs: 9, limit: 9 });
    assert.deepEqual(idsOf(due), ["b", "a", "c"]);
    assert.equal((await restored.tallies("job")).get("default/new"), 3);
  });

  await test.step("a move that a pooler hides is noticed by the next commit", async () => {
    const moves = {
      serials: "alter sequence serials.actor_serial restart",
      folds: "alter sequence folds.fold_n_seq restart",
      transactions: `insert into transactions.fold (next_xid, open_xids)
        values ((txid_current() + 50)::text::xid8, '{}')`,
    };
    for (const [schema, move] of Object.entries(moves)) {
      await using store = await open(schema);
      await store.apply([insert("a", { labels: ["l"] })]);
      await store.fold();
      await server.sql(move);
      await store.apply([insert("b", { labels: ["l"] })]);
      await server.sql(
        "do $$ begin for n in 1..50 loop perform txid_current(); commit; end loop; end $$",
      );
      const found = await findAll(store, { ...ALL_JOBS, labels: ["l"] });
      assert.deepEqual(idsOf(found), ["a", "b"], schema);
      const isAhead = `select last_value >= (select max(n) from ${schema}.fold) and is_called`;
      assert.deepEqual(await server.sql(`${isAhead} from ${schema}.fold_n_seq`), [[true]], schema);
    }
  });

  await test.step("a server that hangs gives a timeout for the write that was sent", async () => {
    await using store = await open("hang");
    server.signal("SIGSTOP");
    try {
      await Promise.all([
        assert.rejects(store.apply([insert("sent")]), isFault("timeout", /no answer within/)),
        assert.rejects(store.apply([insert("queued")]), isFault("unavailable")),
        assert.rejects(store.tallies("job"), isFault("unavailable")),
      ]);
    } finally {
      server.signal("SIGCONT");
    }
    assert.deepEqual(await answered(() => store.load([actorId("queued")])), [undefined]);
  });

  await test.step("a server that turns read-only is named, and used again afterwards", async () => {
    await using store = await open("readonly");
    await server.set("default_transaction_read_only", "on");
    await assert.rejects(store.apply([insert("a")]), isFault("read-only"));
    await assert.rejects(store.apply([insert("a")]), isFault("read-only", /standby or read-only/));
    await server.set("default_transaction_read_only", "off");
    assert.deepEqual(await answered(() => outcomes(store, [insert("a")])), ["applied"]);
  });
});

Deno.test("a store in a PostgreSQL with a synchronous standby", { ignore }, async (test) => {
  await using primary = await PostgresProcess.start();
  await using bouncer = await PgBouncerProcess.start(primary);
  await using direct = closing(await openPostgres(primary.url, { durability: "replicated" }));

  await test.step("durability replicated refuses writes until there is one", async () => {
    await assert.rejects(
      direct.apply([insert("a")]),
      isFault("unavailable", /synchronous_standby_names/),
    );
  });
  await using standby = await primary.startStandby({ synchronous: true });
  const hosts = [freePort(), standby.port, primary.port].map((port) => `127.0.0.1:${port}`);
  await using store = closing(await openPostgres(primary.url.replace(/@[^/]+/, `@${hosts}`)));

  await test.step("the primary is found among several hosts, and a standby alone is named", async () => {
    assert.deepEqual(await outcomes(store, [insert("a")]), ["applied"]);
    assert.deepEqual(await outcomes(direct, [insert("a")]), ["exists"]);
    await assert.rejects(openPostgres(standby.url), isFault("read-only", /standby or read-only/));
  });

  await test.step("while it is away, nothing is acknowledged (postgres.PL2, postgres.PL3)", async () => {
    await using pooled = closing(await openPostgres(bouncer.url));
    standby.signal("SIGSTOP");
    try {
      const cancelled = assert.rejects(
        store.apply([insert("b")]),
        isFault("timeout", /without the/),
      );
      await primary.sql(
        `select pg_cancel_backend(${await waiting(primary, "SyncRep in store_insert")})`,
      );
      await cancelled;
      // The primary has this job now, but a failover would lose it.
      const away = isFault("timeout", /standby may be away/);
      await Promise.all(
        [store, pooled].map((one) => assert.rejects(one.apply([insert("b")]), away)),
      );
      await Promise.all([store, pooled].map((one) => answered(() => one.load([actorId("b")]))));
      await eventually(async () => {
        const left = await primary.sql("select from pg_stat_activity where wait_event = 'SyncRep'");
        return left.length === 0 || undefined;
      }, { what: "the end of the statements that were given up" });
    } finally {
      standby.signal("SIGCONT");
    }
    assert.deepEqual(await outcomes(store, [insert("b")]), ["exists"]);
  });

  await test.step("when the primary falls silent, the promoted standby is found", async () => {
    await store.renew(ME, { ttlMs: ALIVE_MS, opening: true });
    primary.signal("SIGSTOP");
    await standby.promote();
    const renewal = await answered(() => store.renew(ME, { ttlMs: ALIVE_MS, opening: false }));
    assert.deepEqual([renewal.kind, renewal.forgetful], ["live", true]);
    // The connection for commits has not timed out by itself (postgres.PD1).
    assert.deepEqual(await outcomes(store, [insert("b"), insert("c")]), ["exists", "applied"]);
    await primary.kill();
  });
});

Deno.test(
  "on a slow connection, reads keep no commit from being sent, and all stay in order (postgres.PL4)",
  { ignore },
  async () => {
    await using server = await ProxiedStore.start("postgres");
    const store = await openPostgres(server.url);
    try {
      server.delayMs = 300;
      const reads = () => Promise.all(Array.from({ length: 12 }, () => store.load([actorId("a")])));
      const [before, written, after] = await Promise.all([
        reads(),
        store.apply([insert("a")]),
        reads(),
      ]);
      assert.deepEqual(written, [{ kind: "applied" }]);
      assert.deepEqual([before, after].map((all) => all.filter(([one]) => one).length), [0, 12]);
    } finally {
      await store.close();
    }
  },
);
