import assert from "node:assert/strict";
import { Database } from "./database.ts";

for (const [synchronous, level, isFull] of [["full", 2, 1], ["normal", 1, 0]] as const) {
  Deno.test(`Database.open() with synchronous ${synchronous} syncs as it says, on macOS too`, () => {
    const database = Database.open({ path: ":memory:", shards: 1, synchronous });
    const settings = ["synchronous", "fullfsync", "checkpoint_fullfsync"]
      .map((name) => database.prepare(`PRAGMA ${name}`).get()?.[0]);
    assert.deepEqual(settings, [level, isFull, isFull]);
    database.close();
  });
}

Deno.test("Database.open() keeps other users out of a new store, an existing one, and their logs", () => {
  const dir = Deno.makeTempDirSync();
  const [path, copy] = [`${dir}/new.db`, `${dir}/old.db`];
  const modes = (store: string) =>
    [store, `${store}-wal`].map((file) => (Deno.statSync(file).mode! & 0o777).toString(8));
  try {
    const database = Database.open({ path, shards: 1 });
    assert.deepEqual(modes(path), ["600", "600"]);
    // As a node of an earlier version leaves them when it is killed.
    for (const suffix of ["", "-wal"]) {
      Deno.copyFileSync(path + suffix, copy + suffix);
      Deno.chmodSync(copy + suffix, 0o644);
    }
    database.close();
    const existing = Database.open({ path: copy, shards: 1 });
    assert.deepEqual(modes(copy), ["600", "600"]);
    existing.close();
  } finally {
    Deno.removeSync(dir, { recursive: true });
  }
});
