/** The MongoDB store on a replica set of one member: the contract, large data, and transactions that go wrong. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import { storeContract } from "../../runtime/store/contract.ts";
import { type Document, MongoClient } from "../../runtime/store/mongodb/deps.ts";
import { collectionsOf } from "../../runtime/store/mongodb/documents.ts";
import {
  ACTOR_BYTES_MAX,
  CALL_MS,
  DUE_VISITS_MAX,
  FOLD_EVERY_COMMITS,
  LARGE_VISITS_MAX,
  SEARCH_VISITS_MAX,
} from "../../runtime/store/mongodb/limits.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import type { FindQuery, Store } from "../../runtime/store/port.ts";
import { comparisonWithTwin } from "../../runtime/store/testing/comparison.ts";
import {
  ALIVE_MS,
  append,
  findAll,
  idsOf,
  insert,
  ME,
  move,
  OTHER,
  outcomes,
  OVER_MS,
  own,
  read,
  shardIn,
  SHARDS,
} from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { eventually, HANGS_AFTER_MS } from "../support/eventually.ts";
import { FAIL_POINTS, HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { LONG } from "../support/test_length.ts";
import { LARGE_LABEL, LARGE_MARK, subLane } from "../../runtime/snapshot.ts";

const server = HAS_MONGODB ? await MongoProcess.start(FAIL_POINTS) : undefined as never;
const client = HAS_MONGODB ? await new MongoClient(server.url).connect() : undefined as never;

/** Options that the store must not take from its URL. */
const OVERRULED = "appName=shop&w=0&readPreference=secondary";

/** Unless a test is about the time limit of calls, they may take as long as the machine needs. */
function open(callMs = HANGS_AFTER_MS): Promise<Store> {
  return openStore(`${server.url}?${OVERRULED}`, { shards: SHARDS }, {
    clock: systemClock,
    callMs,
  });
}

/** Faster than creating collections and indexes for each test. */
async function openEmpty(): Promise<Store> {
  const { settings: _settings, ...data } = collectionsOf(client.db());
  await Promise.all(Object.values(data).map((collection) => collection.deleteMany()));
  return await open();
}

if (HAS_MONGODB) {
  addEventListener("unload", () => server.remove());
  storeContract("MongoDB", openEmpty);
  comparisonWithTwin("MongoDB", openEmpty, { sequences: LONG ? 300 : 15 });
}

/** Registers a test with two connections to one empty store, as two nodes have. */
function test(what: string, body: (store: Store, other: Store) => Promise<void>): void {
  Deno.test(`MongoDB: ${what}`, { ignore: !HAS_MONGODB }, async () => {
    const [store, other] = [await openEmpty(), await open()];
    try {
      await body(store, other);
    } finally {
      await server.fail("off");
      await Promise.all([store.close(), other.close()]);
    }
  });
}

function isFault(code: string, message = /./) {
  return (error: unknown) =>
    error instanceof Fault && error.code === code && message.test(error.message);
}

/** Waits until no fold is under way, whose commit a fail point could catch. */
function folded(): Promise<unknown> {
  const { changes } = collectionsOf(client.db());
  const committed = { readConcern: { level: "majority" } } as const;
  return eventually(async () => await changes.countDocuments({}, committed) === 0 || undefined, {
    what: "the changes of counts are folded",
  });
}

/** Index entries and documents that the server reads for `work`, and its sorts in memory. */
async function costOf(work: () => Promise<unknown>) {
  const counters = async () => {
    const { metrics: { queryExecutor, operation } } = await server.command({ serverStatus: 1 });
    return { ...queryExecutor, sorts: operation.scanAndOrder } as Document;
  };
  const before = await counters();
  await work();
  const after = await counters();
  const reads = Math.max(
    after.scanned - before.scanned,
    after.scannedObjects - before.scannedObjects,
  );
  return { reads, sorts: after.sorts - before.sorts };
}

test("an actor of 15 MiB is stored, and a larger one is refused", async (store) => {
  await own(store);
  const body = "x".repeat(ACTOR_BYTES_MAX - 100);
  assert.deepEqual(await outcomes(store, [insert("a", { body }), move("a", 1)]), [
    "applied",
    "applied",
  ]);
  assert.equal((await read(store, "a"))?.body.length, body.length);
  const tooLarge = insert("b", { body: "ä".repeat(ACTOR_BYTES_MAX / 2) });
  await assert.rejects(store.apply([tooLarge]), isFault("corrupt", /b has \d+ bytes/));
  // Only the server knows the size of the body that a new head joins.
  const grown = move("a", 2, { head: "x".repeat(2 ** 21) });
  await assert.rejects(store.apply([grown]), isFault("corrupt", /larger than the 16 MiB/));
  assert.equal((await read(store, "a"))?.version, 2);
});

test("a journal may be larger than a document, and is deleted with its actor", async (store) => {
  await own(store);
  await store.apply([insert("a", { expireAtMs: 1 })]);
  const lines = Array<string>(15).fill("x".repeat(256 * 1024));
  for (let part = 0; part < 5; part++) await store.apply([append("a", lines)]);
  const query = { id: actorId("a"), stream: "log", after: 0, limit: JOURNAL_LINES_MAX };
  assert.equal((await store.journal(query)).length, 75);
  // More lines than one transaction of a sweep deletes.
  const full = Array<string>(JOURNAL_LINES_MAX).fill("line");
  for (const id of "bcdef") await store.apply([insert(id, { expireAtMs: 1 }), append(id, full)]);
  assert.equal(await store.sweep({ nowMs: 1, limit: 10 }), 6);
  assert.equal(await collectionsOf(client.db()).lines.countDocuments(), 0);
});

test("a page of a search for a text reads only a few large actors (store.S7)", async (store) => {
  const ids = Array.from({ length: 12 }, (_, at) => `large-${at}`);
  await store.apply(ids.map((id) => insert(id, { labels: [LARGE_LABEL], body: "needle" })));
  for (const order of ["oldest", "newest"] as const) {
    const query: FindQuery = { kind: "job", labels: [], text: "needle", order, limit: 50 };
    assert.equal((await store.find(query)).snapshots.length, LARGE_VISITS_MAX.text + 1);
    assert.equal((await findAll(store, query)).length, ids.length);
  }
});

test("reads by time, and pages without texts, visit only some large actors (store.S7)", async (store) => {
  const large = { labels: [LARGE_LABEL], lane: subLane("job/default", `resize${LARGE_MARK}`) };
  const ids = Array.from({ length: 500 }, (_, at) => `job-${at}`);
  await store.apply(ids.map((id, at) => insert(id, { wakeAtMs: at, ...at >= 100 && large })));
  const span = { fromMs: 0, untilMs: 1_000, limit: 1_000 };
  assert.equal((await store.dueBetween(span)).completeToMs, 100 + DUE_VISITS_MAX.large);
  const due: string[] = [];
  while (span.fromMs < span.untilMs) {
    const { entries, completeToMs } = await store.dueBetween(span);
    due.push(...entries.map(({ id }) => id));
    span.fromMs = completeToMs;
  }
  assert.deepEqual(due, ids);
  const query: FindQuery = {
    kind: "job",
    labels: [],
    order: "newest",
    limit: 500,
    indexOnly: true,
  };
  assert.equal((await store.find(query)).snapshots.length, LARGE_VISITS_MAX.search + 1);
  assert.equal((await findAll(store, query)).length, ids.length);
});

test("no read visits or sorts all actors (store.S7)", async (store) => {
  const actors = 2 * SEARCH_VISITS_MAX;
  for (let first = 0; first < actors; first += 500) {
    await store.apply(Array.from({ length: 500 }, (_, step) => {
      const at = first + step;
      const labels = ["all", at % 2 === 0 ? "even" : "odd", ...at === 7 ? ["rare"] : []];
      const lane = at % 2 === 0 ? "job/plain" : `job/keyed/${at % 4}`;
      const times = { createdAtMs: Date.now(), wakeAtMs: 100 + at, expireAtMs: 100 + at };
      return insert(`job-${at}`, { labels, lane, rank: at % 3, ...times });
    }));
  }
  const newest: FindQuery = { kind: "job", labels: [], order: "newest", limit: 10 };
  const due = { lane: "job/plain", untilMs: Infinity, limit: 10 };
  const range = { fromMs: 0, untilMs: Infinity, limit: 10 };
  const cheap: Record<string, () => Promise<unknown>> = {
    "all": () => store.find(newest),
    "any of two labels": () => store.find({ ...newest, anyOf: ["even", "odd"] }),
    "long ago": () => store.find({ ...newest, toMs: Date.now() - 3_600_000 }),
    "a lane": () => store.dueInLane(due),
    "a lane of two shards": () => store.dueInLane({ ...due, shards: [shardIn("a"), shardIn("b")] }),
    "a lane with nothing due": () => store.dueInLane({ ...due, untilMs: 5 }),
    "the rest of a lane": () => store.dueInLane({ ...due, from: { rank: 2, wakeAtMs: 1e6 } }),
    "a range": () => store.dueBetween(range),
    "a range of keys": () => store.dueBetween({ ...range, keyed: true }),
    "due lanes": () => store.lanes({ after: null, limit: 9, due: { untilMs: 5 } }),
    "lanes": () => store.lanes({ after: null, limit: 9 }),
    "lanes with keys": () => store.lanes({ after: "", limit: 9 }),
    "a sweep": () => store.sweep({ nowMs: 100, limit: 10 }),
  };
  for (const [what, work] of Object.entries(cheap)) {
    const { reads, sorts } = await costOf(work);
    assert.ok(reads < 300 && sorts === 0, `${what}: ${reads} reads, ${sorts} sorts`);
  }
  const rare = await store.find({ ...newest, labels: ["all", "rare"] });
  assert.deepEqual([idsOf(rare.snapshots), rare.cursor], [["job-7"], null]);
  const text = { ...newest, labels: ["all"], text: `"job-7"` };
  const page = await store.find(text);
  assert.ok(page.snapshots.length === 0 && page.cursor !== null);
  assert.deepEqual(idsOf(await findAll(store, text)), ["job-7"]);
});

test("nodes that insert the same ids at once store and count each once", async (...stores) => {
  const commits = FOLD_EVERY_COMMITS + 2;
  const applied = await Promise.all(stores.map(async (store, which) => {
    const all: string[] = [];
    for (let at = 0; at < commits; at++) {
      const ids = [`both-${at}`, `own-${which}-${at}`];
      all.push(...await outcomes(store, ids.map((id) => insert(id, { labels: ["#all"] }))));
    }
    return all.filter((kind) => kind === "applied").length;
  }));
  const [store] = stores;
  assert.equal(applied.reduce((sum, count) => sum + count), 3 * commits);
  assert.deepEqual([...await store.tallies("job")], [["default/new", 3 * commits]]);
  const counts = await store.labelCounts({ kind: "job", prefix: "#", limit: 1 });
  assert.deepEqual([...counts], [["#all", 3 * commits]]);
  const oldest = await findAll(store, { kind: "job", labels: [], order: "oldest", limit: 7 });
  assert.equal(new Set(idsOf(oldest)).size, 3 * commits);
});

test("labelCounts() looks past totals that later commits have brought to zero", async (store) => {
  await own(store);
  const ids = [..."abcdef"];
  await store.apply(ids.map((id) => insert(id, { labels: [`#${id}`] })));
  await folded();
  await store.apply(ids.slice(0, 5).map((id) => move(id, 1)));
  assert.deepEqual([...await store.labelCounts({ kind: "job", prefix: "#", limit: 1 })], [[
    "#f",
    1,
  ]]);
});

test(
  "an owner that stalls before its commit is fenced by a takeover (mongodb.W1, mongodb.C3)",
  async (store, other) => {
    await own(store);
    await store.apply([insert("a")]);
    await store.renew(ME, { ttlMs: OVER_MS, opening: false });
    await other.renew(OTHER, { ttlMs: ALIVE_MS, opening: true });
    await folded();
    const stall = {
      failCommands: ["commitTransaction"],
      blockConnection: true,
      blockTimeMS: 2_500,
    };
    const reached = await server.fail("once", stall);
    const late = store.apply([move("a", 1)]).then(([outcome]) => outcome?.kind, () => "given up");
    await reached();
    assert.equal((await other.acquire(OTHER, [shardIn("a")]))[0]?.kind, "acquired");
    const seen = await read(other, "a");
    // On a busy machine the commit may come first. It must not come after the new owner's read.
    assert.equal(seen?.version, await late === "applied" ? 2 : 1);
    assert.deepEqual(await read(other, "a"), seen);
  },
);

test(
  "a renewal that stalls doesn't outlive the takeover of its shard (mongodb.O1)",
  async (store, other) => {
    await store.renew(ME, { ttlMs: ALIVE_MS, opening: true });
    await store.acquire(ME, [shardIn("a")]);
    await store.renew(ME, { ttlMs: 500, opening: false });
    const stall = { failCommands: ["update"], blockConnection: true, blockTimeMS: 1_500 };
    await server.fail("once", { ...stall, namespace: "orrery.orrery_sessions" });
    const renewal = store.renew(ME, { ttlMs: ALIVE_MS, opening: false });
    let isAnswered = false;
    void renewal.finally(() => isAnswered = true);
    const taken = await eventually(async () => {
      const wasAnswered = isAnswered;
      const [outcome] = await other.acquire(OTHER, [shardIn("a")]);
      return outcome?.kind === "acquired" || (wasAnswered ? false : undefined);
    }, { what: "the takeover or the renewal" });
    assert.equal((await renewal).kind, taken ? "lapsed" : "live");
  },
);

test("a commit whose answer is lost is applied once, and an unconfirmed one is a timeout", async (store) => {
  const failCommands = ["commitTransaction"];
  await server.fail("once", { failCommands, closeConnection: true });
  assert.deepEqual(await outcomes(store, [insert("a")]), ["applied"]);
  await folded();
  const writeConcernError = { code: 64, errmsg: "waiting for replication timed out" };
  const limited = await open(CALL_MS);
  await server.fail("alwaysOn", { failCommands, writeConcernError });
  await assert.rejects(limited.apply([insert("b")]), isFault("timeout", /majority/));
  await limited.close();
  await server.fail("alwaysOn", { failCommands: ["insert"], errorCode: 14031 });
  await assert.rejects(store.apply([insert("c")]), isFault("full"));
  assert.deepEqual([...await store.tallies("job")], [["default/new", 2]]);
});

test("another number of shards, a later format and dropped collections are named", async (store) => {
  const reopen = (shards: number) => openStore(server.url, { shards }, { clock: systemClock });
  await assert.rejects(reopen(16), isFault("mismatch", /has 8 shards, not 16/));
  const { settings, actors } = collectionsOf(client.db());
  await settings.updateOne({}, { $inc: { format: 1 } });
  await assert.rejects(reopen(SHARDS), isFault("mismatch", /upgrade Orrery/));
  await settings.drop();
  await assert.rejects(own(store), isFault("mismatch", /were dropped/));
  await actors.dropIndex("wakes");
  const due = () => store.dueBetween({ fromMs: 0, untilMs: 9, limit: 9 });
  await assert.rejects(due(), isFault("mismatch", /index of orrery_actors is missing/));
  // Creating what is missing may take longer than one call.
  await server.fail("once", {
    failCommands: ["create"],
    blockConnection: true,
    blockTimeMS: 4_500,
  });
  for (const again of await Promise.all([1, 2, 3].map(() => open(CALL_MS)))) await again.close();
  await due();
});
