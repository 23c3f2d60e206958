import assert from "node:assert/strict";
import { serveGateway } from "../../gateway/serve.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import type { Store } from "../../runtime/store/port.ts";
import { BACKUP_IDLE_MS } from "../../runtime/store/sqlite/backup_source.ts";
import { SqliteStore } from "../../runtime/store/sqlite/driver.ts";
import { saveStoreFile } from "../../runtime/store/sqlite/store_file.ts";
import { InlineThread } from "../../runtime/store/sqlite/testing/inline_thread.ts";
import { insert, read, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { IS_LINUX, isInstalled } from "../../tools/programs.ts";
import { backup } from "../scenarios/backup.ts";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Tmpfs } from "../support/tmpfs.ts";
import { Workspace } from "../support/workspace.ts";

/** A store of twenty jobs, 2 MB, that have expired. */
async function filled(path: string, pagesMax = 100_000): Promise<Store> {
  const options = { path, shards: SHARDS, pagesMax, synchronous: "normal" } as const;
  const store = await SqliteStore.open(options, () => new InlineThread());
  await add(store, "first", 20);
  return store;
}

function add(store: Store, prefix: string, length: number): Promise<unknown> {
  const job = { body: "x".repeat(100_000), expireAtMs: 1 };
  return store.apply(Array.from({ length }, (_, at) => insert(`${prefix}-${at}`, job)));
}

async function begin(store: Store): Promise<ReadableStream<Uint8Array>> {
  return ((await store.backup?.()) ?? assert.fail("no backup began")).content;
}

Deno.test("a backup under load is restored elsewhere with every job before its moment", async () => {
  await backup({ thousands: 1, jobsPerSecond: 60 });
});

Deno.test("a backup is of one moment, whatever is written while it is read (sqlite.K1)", async () => {
  await using workspace = await Workspace.create();
  const store = await filled(workspace.path("a.db"));
  const content = await begin(store);
  assert.equal(await store.backup?.(), null);
  await store.sweep({ nowMs: 2, limit: 20 });
  await add(store, "later", 100); // More than causes a checkpoint.
  const first = await saveStoreFile(workspace.path("1.db"), () => Promise.resolve(content));
  const second = await saveStoreFile(workspace.path("2.db"), () => begin(store));
  assert.deepEqual([first.actors, second.actors], [{ job: 20 }, { job: 100 }]);
  await store.close();
});

Deno.test("a backup ends when it is cancelled, forgotten, or a commit fails (sqlite.K2)", async () => {
  await using workspace = await Workspace.create();
  const store = await filled(workspace.path("a.db"), 1_000);
  await (await begin(store)).cancel();
  const forgotten = await begin(store);
  await store.sweep({ nowMs: Date.now() + 10 * BACKUP_IDLE_MS, limit: 1 });
  await assert.rejects(Array.fromAsync(forgotten), /not read for a minute/);
  const failed = await begin(store);
  await assert.rejects(add(store, "later", 50), /no space/);
  await assert.rejects(Array.fromAsync(failed), /a commit failed/);
  await store.close();
});

Deno.test(
  "a backup ends before its log fills the disk (sqlite.K2)",
  { ignore: !IS_LINUX },
  async () => {
    await using disk = await Tmpfs.mount(50e6);
    if (disk === undefined) return console.log("skipped: this user may not mount");
    const store = await filled(`${disk.dir}/a.db`);
    const content = await begin(store);
    for (let round = 0; round < 12; round++) await add(store, `later${round}`, 20);
    await assert.rejects(Array.fromAsync(content), /too little space/);
    await store.close();
  },
);

Deno.test("a backup onto a full disk leaves nothing, and the next one can begin (sqlite.K4)", {
  ignore: !IS_LINUX,
}, async () => {
  await using disk = await Tmpfs.mount(1e6);
  if (disk === undefined) return console.log("skipped: this user may not mount");
  await using workspace = await Workspace.create();
  const store = await filled(workspace.path("a.db"));
  await assert.rejects(saveStoreFile(`${disk.dir}/b.db`, () => begin(store)), /No space/);
  assert.deepEqual([...Deno.readDirSync(disk.dir)], []);
  await (await begin(store)).cancel();
  await store.close();
});

Deno.test("a download that nobody reads doesn't keep the server from stopping", async () => {
  const endless = new ReadableStream({ pull: (stream) => stream.enqueue(new Uint8Array(1e6)) });
  const gateway = { fetch: () => new Response(endless), stop: () => Promise.resolve() };
  const served = serveGateway(gateway, {
    clock: systemClock,
    host: "127.0.0.1",
    port: 0,
    stopGraceMs: 1,
    onClosed() {},
  });
  const { body } = await fetch(served.url);
  await served.stop();
  await body?.cancel();
});

Deno.test("restore refuses damaged files and replaces nothing (sqlite.K4); vacuum shrinks", async () => {
  await using workspace = await Workspace.create();
  const [good, bad, to] = [workspace.path("a"), workspace.path("b"), workspace.path("new/c")];
  const store = await filled(good);
  await store.sweep({ nowMs: 2, limit: 19 });
  assert.match((await runCli("restore", good, to)).err, /incomplete without/);
  await store.close();
  const bytes = await Deno.readFile(good);
  const cut = [0, 50, 8_192, -1].map((end) => bytes.slice(0, end));
  for (const damaged of [...cut, bytes.slice().fill(7, 8_192, 16_384)]) {
    await Deno.writeFile(bad, damaged);
    assert.equal((await runCli("restore", bad, to)).code, 1, `${damaged.length} bytes`);
    assert.deepEqual([...Deno.readDirSync(workspace.path("new"))], []);
  }
  assert.match((await runCli("restore", good, bad)).err, /b exists/);
  assert.match((await runCli("restore", good, `${to}/`)).err, /name a file/);
  await Deno.writeTextFile(`${to}-wal`, "");
  assert.match((await runCli("restore", good, to)).err, /c-wal exists/);
  assert.match((await runCli("vacuum", `sqlite:${good}`)).out, /1 job in 0.2 MB, down from 2.1/);
  assert.ok((await Deno.stat(good)).size < bytes.length / 5);
});

Deno.test("Redis is backed up and restored as the manual says", {
  ignore: !isInstalled("redis-server"),
}, async () => {
  await using workspace = await Workspace.create();
  await using source = await RedisProcess.start(["--repl-diskless-sync-delay", "0"]);
  const open = ({ url }: RedisProcess) =>
    openStore(url, { shards: SHARDS }, { clock: systemClock });
  const store = await open(source);
  await store.apply([insert("a")]);
  const args = ["-u", source.url, "--rdb", workspace.path("dump.rdb")];
  assert.ok((await new Deno.Command("redis-cli", { args }).output()).success);
  {
    await using loading = await RedisProcess.start(["--dir", workspace.dir, "--appendonly", "no"]);
    await loading.send("CONFIG SET appendonly yes");
    const done = /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/;
    await eventually(async () => done.test(await loading.info("persistence")) || undefined, {
      what: "the append-only file",
    });
  }
  await using target = await RedisProcess.start(["--dir", workspace.dir]);
  const restored = await open(target);
  assert.deepEqual(await read(restored, "a") ?? "missing", await read(store, "a"));
  await Promise.all([store.close(), restored.close()]);
});
