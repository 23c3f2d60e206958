import assert from "node:assert/strict";
import { Database } from "./engine/database.ts";
import { UnusedSpace } from "./unused_space.ts";

Deno.test("erasing leaves no deleted or replaced text in the file or its log, and all rows as they were", () => {
  const folder = Deno.makeTempDirSync();
  const path = `${folder}/orrery.db`;
  const database = Database.open({ path, shards: 1, synchronous: "normal" });
  const space = new UnusedSpace(database, path);
  try {
    const run = (sql: string) => database.prepare(sql).all();
    const oldTexts = () =>
      [path, `${path}-wal`].flatMap((file) => Deno.readTextFileSync(file).match(/hush/g) ?? []);
    // As version 0.2.0 wrote. Rows of many sizes, in a table and in an index; the free list gets several pages.
    run("PRAGMA secure_delete = OFF");
    const body = database.prepare("INSERT OR REPLACE INTO body VALUES(?, ?)");
    const line = database.prepare("INSERT OR REPLACE INTO journal VALUES(?, 'log', 1, ?)");
    const write = (word: string, step: number) =>
      database.transaction("write", () => {
        for (let seq = 0; seq < 1_200; seq += step) {
          const text = word.repeat(1 + (seq * (37 + step)) % (seq % 4 === 0 ? 3_000 : 90));
          body.run(seq, text);
          line.run(seq, text);
        }
      });
    write("hush", 1);
    run("DELETE FROM body WHERE seq % 3 > 0");
    run("DELETE FROM journal WHERE seq % 3 > 0");
    write("kept", 3);
    const rows = () => [run("SELECT * FROM body"), run("SELECT * FROM journal")];
    const before = rows();
    assert.doesNotMatch(JSON.stringify(before), /hush/);
    assert.ok(oldTexts().length > 0);
    assert.equal(space.wasErased(), false);

    space.erase();
    assert.equal(oldTexts().length, 0);
    assert.equal(space.wasErased(), true);
    assert.deepEqual(rows(), before);
    assert.deepEqual(run("PRAGMA integrity_check"), [["ok"]]);

    write("more", 2);
    run("PRAGMA wal_checkpoint(FULL)");
    assert.equal(oldTexts().length, 0, "cached pages brought old text back");
    assert.deepEqual(run("PRAGMA integrity_check"), [["ok"]]);
  } finally {
    database.close();
    space.close();
    Deno.removeSync(folder, { recursive: true });
  }
});
