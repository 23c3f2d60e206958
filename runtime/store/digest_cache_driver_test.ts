import assert from "node:assert/strict";
import { DigestCache, type DigestedRow } from "./digest_cache_driver.ts";

Deno.test("a read gets the values that it has named, although a later one has replaced them", async () => {
  const cache = new DigestCache<string>();
  await cache.read(() => Promise.resolve([{ digest: "1", value: "old" }]));
  const late = Promise.withResolvers<DigestedRow<string>[]>();
  const overtaken = cache.read(() => late.promise);
  await cache.read(() => Promise.resolve([{ digest: "2", value: "new" }]));
  late.resolve([{ digest: "1", value: null }]);
  assert.deepEqual(await overtaken, [{ digest: "1", value: "old" }]);
});

Deno.test("a read names only the digests of the last answer", async () => {
  const cache = new DigestCache<string>();
  const named: (readonly string[])[] = [];
  for (const digest of ["1", "2", "3"]) {
    await cache.read((known) => (named.push(known), Promise.resolve([{ digest, value: "" }])));
  }
  assert.deepEqual(named, [[], ["1"], ["2"]]);
});
