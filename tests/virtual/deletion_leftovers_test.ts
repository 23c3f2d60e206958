/** What the store keeps of deleted jobs, with every option and after every way of deleting them. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { DEADLINES } from "../../actors/deadline/looks.ts";
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import { draftOfEntry } from "../../actors/outbox/outbox.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Store } from "../../runtime/store/port.ts";
import { SqliteStore } from "../../runtime/store/sqlite/driver.ts";
import { SPACE } from "../../runtime/store/sqlite/engine/terms.ts";
import { InlineThread } from "../../runtime/store/sqlite/testing/inline_thread.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import {
  deletionNode,
  deletionTrial,
  FAR,
  leftoversOf,
  repeatOn,
  SHARD,
  START_MS,
  WAYS,
} from "../support/deletion_trial.ts";

const DAY_MS = 86_400_000;

for (const [at, way] of (Object.keys(WAYS) as (keyof typeof WAYS)[]).entries()) {
  Deno.test(`jobs that are deleted by ${way} leave nothing`, async () => {
    await deletionTrial(way, { seed: at, before: at % 2 === 0 ? "1m" : "45m" });
  });

  Deno.test(`flows whose jobs are deleted by ${way} leave nothing`, async () => {
    await deletionTrial(way, { seed: at, before: "45m", withFlows: true });
  });
}

Deno.test("deleted jobs leave no row in SQLite", async () => {
  const folder = await Deno.makeTempDir();
  const rowsAfter = async (name: string, use: (store: Store) => Promise<void>) => {
    const path = `${folder}/${name}.db`;
    const store = await SqliteStore.open({ path, shards: 1 }, () => new InlineThread());
    await use(store).finally(() => store.close());
    using database = new DatabaseSync(path);
    // Counters and the names of kinds stay.
    database.exec(`DELETE FROM meta; DELETE FROM term WHERE space = ${SPACE.kind}`);
    const tables = database.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'").all();
    return tables.map(({ name }) => [name, database.prepare(`SELECT * FROM ${name}`).all().length]);
  };
  try {
    const used = await deletionTrial("their retention", { seed: 10, before: "1m" });
    assert.deepEqual(
      await rowsAfter("used", (store) => repeatOn(store, used)),
      await rowsAfter("empty", async (store) => repeatOn(store, await deletionNode())),
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("the deadlines that 0.10.0 has stored go with their jobs, or soon if those are gone", async () => {
  const nowMs = START_MS - DAY_MS;
  const sla = { startWithinMs: null, finishWithinMs: null, cancelAfterMs: 10 * DAY_MS };
  const retention = { completedMs: 2 * DAY_MS, failedMs: 0 };
  const job = newJob(specOf({ name: "nobody", runAtMs: nowMs, sla, retention }), nowMs);
  const momentsMs = [nowMs + sla.cancelAfterMs];
  const drafts = [
    ...["gone@deadline", "gone@deadline-1", "ended@deadline-1", "waits@deadline-1"].map((id) =>
      draftOfEntry(DEADLINES, { id: actorId(id), content: null, nowMs, momentsMs })
    ),
    draftOfState({ ...job, state: "completed", finishedAtMs: nowMs }, actorId("ended")),
    draftOfState(job, actorId("waits")),
  ];
  const node = await deletionNode((store) =>
    store.apply(drafts.map((draft) => ({ kind: "insert", draft: { ...draft, shard: SHARD } })))
  );
  const waiting = ["deadline waits@deadline-1", "job waits"];
  const ended = ["deadline ended@deadline-1", "job ended"];
  await node.pass("15m");
  assert.deepEqual(new Set(await leftoversOf(node)), new Set([...waiting, ...ended]));
  await node.pass("1d");
  assert.deepEqual(new Set(await leftoversOf(node)), new Set(waiting));
  await node.pass("8d");
  assert.deepEqual(await leftoversOf(node), []);
});

Deno.test("a job that is retried shortly before its deletion still has its deadlines", async () => {
  const { ask, pass, store } = await deletionNode();
  const sla = { succeedWithin: "5d", cancelAfter: "6d" };
  await ask("POST /job", { id: "again", name: "nobody", sla, retention: { failed: "2d" } });
  await ask("DELETE /job/again");
  await pass("47h");
  await ask("POST /job/again/retry");
  await pass("3d");
  const versionOf = async () => (await store.load([actorId("again")]))[0]!.version;
  const before = await versionOf();
  await pass("2h");
  assert.equal(await versionOf(), before + 1, "the miss is stored at its moment");
  await pass("3d");
  assert.equal((await ask<Job>("GET /job/again")).error?.name, "JobDeadlineExceeded");
});

for (const lifeMs of [1_000, 11 * 60_000]) {
  Deno.test(`of jobs that have one id for ${lifeMs} ms each, only the last keeps its deadline`, async () => {
    const node = await deletionNode();
    const { ask, pass } = node;
    const job = { id: "same", name: "nobody", expires: "3d" };
    for (let times = 0; times < 3; times++) {
      await ask("POST /job", { ...job, retention: { failed: 0 } });
      await pass(`${lifeMs}ms`);
      await ask("DELETE /job/same");
    }
    await ask("POST /job", job);
    await pass("71h");
    assert.equal((await ask<Job>("GET /job/same")).state, "pending");
    await pass("2h");
    assert.equal((await ask<Job>("GET /job/same")).error?.name, "JobExpired");
    await pass("2h");
    assert.deepEqual(await leftoversOf(node), []);
  });
}

/** The kinds of the records that a job writes until it is deleted, once for each write. */
async function writesOf(options: object): Promise<string[]> {
  const { ask, pass, written } = await deletionNode();
  await ask("POST /job", { id: "one", name: "completes", ...options });
  await pass("40d");
  return written.flatMap((write) => [
    write.kind === "insert" ? write.draft : write,
    ...write.kind === "transition" ? write.carries?.inserts ?? [] : [],
  ]).flatMap(({ id }) => /^one(?:@([a-z]+)|$)/.exec(id)?.slice(1) ?? []).map((kind) =>
    kind ?? "job"
  );
}

Deno.test("a job without deadlines writes only itself, however late it ends", async () => {
  for (const options of [{}, { delay: "1d" }, { delay: "1d", name: "fails" }]) {
    assert.deepEqual(new Set(await writesOf(options)), new Set(["job"]));
  }
});

Deno.test("a far deadline is written three times, and once more each time that its job's wait doubles", async () => {
  const count = async (options: object) =>
    (await writesOf({ ...FAR, ...options })).filter((kind) => kind !== "job").length;
  assert.equal(await count({ retention: { completed: "30d" } }), 3);
  assert.ok(await count({ delay: "30d" }) < 20);
});

Deno.test("a key doesn't look every ten minutes while its ended job is kept for the window", async () => {
  const { ask, send, pass, written } = await deletionNode();
  const job = { name: "completes", delay: "1d", unique: { key: "k", window: "7d" } };
  await ask(`POST /job/${(await ask<Job>("POST /job", job)).id}/run`);
  await pass("167h");
  assert.equal((await send("POST /job", job)).status, 409);
  assert.ok(written.filter((one) => "id" in one && one.id.endsWith("@unique")).length < 10);
});
