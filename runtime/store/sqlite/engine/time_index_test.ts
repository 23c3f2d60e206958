import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { insert, SHARDS } from "../../testing/fixtures.ts";
import { Engine } from "./engine.ts";

Deno.test("the entries of deleted actors go, also between actors that stay", () => {
  const folder = Deno.makeTempDirSync();
  try {
    const path = `${folder}/store.db`;
    const engine = new Engine({ path, shards: SHARDS });
    const atMs = (second: number) => 1_000_000 + second * 1_000;
    for (let second = 0; second < 1_000; second++) {
      const expireAtMs = second % 100 === 0 ? null : atMs(second);
      engine.apply([insert(`job-${second}`, { createdAtMs: atMs(second), expireAtMs })]);
      engine.sweep({ nowMs: atMs(second - 200), limit: 500 });
    }
    engine.sweep({ nowMs: atMs(1_000), limit: 500 });
    const { snapshots } = engine.find({
      ...{ kind: "job", labels: [], order: "oldest", limit: 10 },
      ...{ fromMs: atMs(200), toMs: atMs(401) },
    });
    assert.deepEqual(snapshots.map(({ id }) => id), ["job-200", "job-300", "job-400"]);
    engine.close();
    using database = new DatabaseSync(path);
    const { length } = database.prepare("SELECT at FROM mark").all();
    assert.ok(length < 20, `${length} entries for 10 actors`);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});
