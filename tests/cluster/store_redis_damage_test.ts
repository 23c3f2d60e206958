/** Damaged records and old data in Redis: a real server. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Redis } from "../../runtime/deps.ts";
import { actorId } from "../../runtime/ids.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import {
  ALIVE_MS,
  findAll,
  insert,
  move,
  OTHER,
  outcomes,
  own,
  read,
  SHARDS,
} from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { UnreadableRecords } from "../../runtime/system/unreadable_records.ts";
import { faultOf, type StoredKinds } from "../../runtime/unreadable.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

const KINDS: StoredKinds = { job: { read: ({ head, body }) => JSON.parse(`[${head},${body}]`) } };

/** Ways to damage a record, and whether what it is found by can still be read. */
const DAMAGES: Record<string, readonly [(record: Buffer) => Buffer, isIndexWhole: boolean]> = {
  "its end is missing": [(record) => record.subarray(0, -3), true],
  "bytes follow its end": [(record) => Buffer.concat([record, Buffer.from("more")]), true],
  "its head is a number": [
    (record) => Buffer.concat([record.subarray(0, record.indexOf('{"is"') - 1), Buffer.of(7, 8)]),
    true,
  ],
  "only its header is left": [(record) => record.subarray(0, 14), false],
  "it is other text": [() => Buffer.from("something else was written here"), false],
  "it is two bytes": [() => Buffer.of(0xdd, 0xff), false],
  "it is empty": [() => Buffer.of(), false],
};

Deno.test("redis: damaged records and old data", { ignore: !await hasRedis() }, async (t) => {
  await using redis = await RedisProcess.start();
  const client = new Redis({ port: redis.port });
  const store = await openStore(redis.url, { shards: SHARDS }, { clock: systemClock });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => client.disconnect());
  stack.defer(() => store.close());
  await own(store);
  const epochs = new Map((await store.fences()).map(({ shard, epoch }) => [shard, epoch]));
  const moved = (id: string, version: number, more: Parameters<typeof move>[2] = {}) =>
    move(id, version, { epoch: epochs.get(insert(id).draft.shard)!, ...more });
  const records = new UnreadableRecords({ store, kinds: KINDS, clock: systemClock, report() {} });
  const all = (indexOnly = false) =>
    findAll(store, { kind: "job", labels: [], order: "oldest", limit: 10, indexOnly });
  const ids = (found: readonly { readonly id: string }[]) => found.map(({ id }) => id);

  for (const [what, [damage, isIndexWhole]] of Object.entries(DAMAGES)) {
    await t.step(`a record affects no other, and can be deleted, if ${what}`, async () => {
      const index = { lane: "job/q/key", wakeAtMs: 5_000, expireAtMs: 9_000 };
      await store.apply(["a", "bad", "swept", "z"].map((id) => insert(id, index)));
      for (const key of ["{o0}a:bad", "{o0}a:swept"]) {
        await client.set(key, damage((await client.getBuffer(key))!));
      }
      const isReadable = [true, false, false, true];
      const loaded = await store.load(["a", "bad", "swept", "z"].map((id) => actorId(id)));
      for (const found of [loaded, await all()]) {
        assert.deepEqual(found.map((one) => faultOf(KINDS, one!) === null), isReadable);
      }
      const listed = isIndexWhole ? ["a", "bad", "swept", "z"] : ["a", "z"];
      assert.deepEqual(ids(await all(true)), listed);
      const due = () => store.dueBetween({ fromMs: 0, untilMs: 6_000, limit: 100 });
      assert.deepEqual(ids((await due()).entries), listed);
      const writes = [moved("bad", 7), moved("a", 1, index)];
      assert.deepEqual(await outcomes(store, writes), ["conflict", "applied"]);

      assert.equal(typeof await records.repair(actorId("bad")), "object");
      assert.equal(await read(store, "bad"), undefined);
      await store.apply([insert("bad", index)]);
      assert.deepEqual(ids(await all()), ["a", "swept", "z", "bad"]);
      await store.sweep({ nowMs: 9_000, limit: 100 });
      assert.deepEqual([await all(), (await due()).entries], [[], []]);
      assert.deepEqual(await client.keys("{o0}a:*"), []);
      if (isIndexWhole) assert.equal((await store.tallies("job")).size, 0);
    });
  }

  await t.step("a node starts with such records, reports them, and replaces them", async () => {
    await using other = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const calendar = { dates: ["2099-01-01"] };
    const before = await workspace.serve({ store: other.url });
    await ask(before.client, "POST /job", { id: "bad", name: "noop", delay: "1h" });
    await ask(before.client, "PUT /calendar/h", calendar);
    await before.node.end();
    for (const id of ["bad", "h@calendar"]) await other.send(`SET {o0}a:${id} garbage`);
    const { client } = await workspace.serve({ store: other.url });
    assert.match(
      JSON.stringify((await client.send("/job/bad", { method: "GET" })).body),
      /unreadable-record/,
    );
    await ask(client, "DELETE /job/bad");
    assert.equal((await client.send("/job/bad", { method: "GET" })).status, 404);
    await ask(client, "PUT /calendar/h", calendar);
    assert.deepEqual((await ask(client, "GET /calendar/h"))["dates"], calendar.dates);
  });

  await t.step("replaced values leave the append-only file", async () => {
    const { 1: folder } = await client.config("GET", "dir") as string[];
    const hasOldText = (path = folder!): boolean =>
      [...Deno.readDirSync(path)].some(({ name, isDirectory }) =>
        isDirectory
          ? hasOldText(`${path}/${name}`)
          : Deno.readTextFileSync(`${path}/${name}`).includes("hush")
      );
    await store.apply([insert("secret", { body: '"hush"' })]);
    await store.apply([moved("secret", 1, { carries: { body: '"encrypted"' } })]);
    assert.ok(hasOldText());
    await store.eraseOldData?.({ again: true });
    await eventually(() => {
      try {
        return hasOldText() ? undefined : true;
      } catch {
        return undefined; // Redis has just removed a file.
      }
    }, { what: "the rewrite" });
  });
});

for (const later of [0, 3]) {
  Deno.test(
    `redis: a starting node rebuilds the deleted index of keys, which has ${later} new jobs`,
    { ignore: !await hasRedis() },
    async () => {
      await using redis = await RedisProcess.start();
      await using stack = new AsyncDisposableStack();
      const store = await openStore(redis.url, { shards: SHARDS }, { clock: systemClock });
      stack.defer(() => store.close());
      await own(store);
      const lane = "job/q/key";
      const add = (name: string, length: number) =>
        store.apply(
          Array.from({ length }, (_, at) => insert(`${name}-${at}`, { lane, wakeAtMs: 5 })),
        );
      const start = async () => {
        await store.leave(OTHER);
        await store.renew(OTHER, { ttlMs: ALIVE_MS, opening: true });
      };
      await add("old", 50);
      assert.equal(await redis.send("UNLINK {o0}o"), ":1");
      await add("new", later);

      await start();
      const [due] = await store.dueInLanes({ lanes: [{ lane, limit: 100 }], untilMs: 5 });
      assert.equal(due?.length, 50 + later);
      await start();
      assert.equal(await redis.send("EXISTS {o0}od"), ":0", "a complete index is not rebuilt");
    },
  );
}
