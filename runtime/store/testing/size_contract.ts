/**
 * The contract for reads of large actors and long journals.
 * @module
 */
import assert from "node:assert/strict";
import { actorId } from "../../ids.ts";
import { LARGE_PROBE_BYTES, PAGE_BYTES_MAX } from "../../limits.ts";
import { bytesOfDraft } from "../batch.ts";
import { LARGE_LABEL } from "../../snapshot.ts";
import type { Check } from "../contract.ts";
import { linkCheckOf } from "../link_check.ts";
import type { FindQuery } from "../port.ts";
import { append, findAll, idsOf, insert, move, own, SHARDS } from "./fixtures.ts";

/** Three bytes for each character. */
const LARGE = "漢".repeat(80_000);
const LARGE_BYTES = 240_000;
const OLDEST: FindQuery = { kind: "job", labels: ["all"], order: "oldest", limit: 500 };

/** Registers the tests. */
export function sizeContract(check: Check): void {
  check("echo() returns a large text, and a link check changes nothing", async (store) => {
    const text = "x".repeat(LARGE_PROBE_BYTES);
    assert.equal(await store.echo?.(text) ?? text, text);
    const writes = linkCheckOf(SHARDS);
    const write = writes.find((one) => one.kind === "append")!;
    const kinds = async () => (await store.apply(writes)).map(({ kind }) => kind);
    assert.ok(!(await kinds()).includes("applied"));
    await own(store);
    assert.deepEqual(await kinds(), ["fenced", "fenced", "fenced"]);
    assert.deepEqual(await store.load([write.id]), [undefined]);
    assert.deepEqual(await store.journal({ ...write, after: 0, limit: 1 }), []);
  });

  check("find() cuts pages by their bytes, and load() returns all (store.S7)", async (store) => {
    const ids = Array.from({ length: 30 }, (_, at) => actorId(`large-${at}`));
    for (const id of ids) await store.apply([insert(id, { labels: ["all"], body: LARGE })]);
    const { snapshots, cursor } = await store.find(OLDEST);
    const bytes = snapshots.reduce((sum, one) => sum + bytesOfDraft(one), 0);
    // Each storage group may go beyond its share by one actor.
    assert.ok(bytes < 1.5 * PAGE_BYTES_MAX && cursor !== null, `a page of ${bytes} bytes`);
    assert.deepEqual(idsOf(await findAll(store, OLDEST)), ids);
    assert.deepEqual(idsOf(await findAll(store, { ...OLDEST, order: "newest" })), ids.toReversed());
    const loaded = await store.load([actorId("nobody"), ...ids]);
    assert.deepEqual(loaded.map((one) => one?.id), [undefined, ...ids]);
    assert.ok(loaded.slice(1).every((one) => one?.body === LARGE));
    const counted = await store.find({ ...OLDEST, indexOnly: true });
    assert.deepEqual([idsOf(counted.snapshots), counted.cursor], [ids, null]);
  });

  check("find() and load() with indexOnly return all but heads and bodies", async (store) => {
    await own(store);
    const many = Array.from({ length: 30 }, (_, at) => `${at}=${"x".repeat(200)}`);
    const index = { wakeAtMs: 5_000, expireAtMs: 9_000, rank: 3, tally: "t" };
    await store.apply([
      insert("small", { ...index, labels: ["all"] }),
      insert("labelled", { labels: ["all", ...many] }),
      insert("large", { body: LARGE }),
      move("large", 1, { ...index, labels: ["all", "b"], head: LARGE }),
    ]);
    const ids = ["small", "labelled", "large", "nobody"].map(actorId);
    const expected = (await store.load(ids)).map((one) => one && { ...one, head: "", body: "" });
    assert.deepEqual(await store.load(ids, { indexOnly: true }), expected);
    const found = await findAll(store, { ...OLDEST, indexOnly: true });
    assert.deepEqual(found, expected.slice(0, 3));
    assert.equal(await store.sweep({ nowMs: 9_000, limit: 10 }), 2);
  });

  check(
    "load() with withoutLarge leaves out the heads and bodies of large actors",
    async (store) => {
      const index = { wakeAtMs: 5_000, expireAtMs: 9_000, rank: 3, tally: "t" };
      await store.apply([
        insert("small", { ...index, labels: [`tag=${LARGE_LABEL}`] }),
        insert("large", { ...index, labels: ["all", LARGE_LABEL], body: LARGE }),
      ]);
      const ids = ["small", "large", "nobody"].map(actorId);
      const [small, large] = await store.load(ids);
      assert.deepEqual(await store.load(ids, { withoutLarge: true }), [small, {
        ...large,
        head: "",
        body: "",
      }, undefined]);
    },
  );

  check("journal() ends with the line that reaches bytesMax, or reads all", async (store) => {
    await own(store);
    const lines = Array.from({ length: 12 }, () => LARGE);
    await store.apply([insert("a"), append("a", lines)]);
    const query = { id: actorId("a"), stream: "log", after: 1, limit: 100 };
    const numbers = async (more: object) =>
      (await store.journal({ ...query, ...more })).map(({ n }) => n);
    assert.deepEqual(await numbers({}), [2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
    assert.deepEqual(await numbers({ limit: 7 }), [2, 3, 4, 5, 6, 7, 8]);
    assert.deepEqual(await numbers({ bytesMax: 6 * LARGE_BYTES }), [2, 3, 4, 5, 6, 7]);
    assert.deepEqual(await numbers({ bytesMax: 1 }), [2]);
  });
}
