/** One job's stream goes through a backup and a restore of each store, and through `copy-store` from each to the next. */
import assert from "node:assert/strict";
import { copyStore } from "../../node/copy/copy_store.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { type DumpedStore, STORES, type Texts } from "../stored/stores.ts";
import { runCli } from "../support/cli.ts";
import type { Client } from "../support/client.ts";
import { EmittingWorker } from "../support/emitting_worker.ts";
import { eventually } from "../support/eventually.ts";
import { readerAt, StreamReader } from "../support/stream_reader.ts";
import { Workspace } from "../support/workspace.ts";

const SHARDS = 4;
const HANDLER = "writer";
/** More than one journal holds. */
const WORDS = Array.from({ length: JOURNAL_LINES_MAX + 100 }, (_, at) => `word ${at}`);

/** A job that fails after each of its steps, and a reader that comes back after each retry. */
class Story {
  /** Of the node that runs now. */
  url = "";
  readonly #reader = new StreamReader((headers) =>
    fetch(`${this.url}/job/story/stream`, { headers })
  );
  readonly #values: string[] = [];

  /** Adds a stored step and a failed try, and reads on from the last event. */
  async goOn(client: Client, step: string, values: readonly string[]): Promise<void> {
    const worker = new EmittingWorker(client, HANDLER);
    if (this.#values.length === 0) await client.submit({ id: "story", name: HANDLER });
    else assert.equal((await client.send("/job/story/retry")).status, 200);
    await worker.take();
    await worker.step(step, values);
    await worker.emit("last", ["taken back"]);
    await worker.fail();
    this.#values.push(...values);
    assert.deepEqual(await this.#reader.readToEnd(), this.#values);
    assert.ok(!this.#reader.story.includes("discard null"), "the reader had to begin again");
  }

  async assertWhole(): Promise<void> {
    assert.deepEqual(await readerAt(this.url, "story").readToEnd(), this.#values);
    assert.equal(await this.#reader.read(), 204);
  }
}

async function copy(from: DumpedStore, to: DumpedStore): Promise<void> {
  const open = ({ url }: DumpedStore) => openStore(url, { shards: SHARDS }, { clock });
  const [source, target] = [await open(from), await open(to)];
  await copyStore({ source, target, shards: SHARDS, clock })
    .finally(() => Promise.all([source.close(), target.close()]));
}

/** A node locks its SQLite file. */
async function dumpOfBackup(url: string): Promise<Texts> {
  await using store = await STORES.sqlite.start();
  const response = await fetch(`${url}/backup`, { method: "POST" });
  await Deno.writeFile(store.url.replace("sqlite:", ""), await response.bytes());
  return await store.dump();
}

/** Each job's chunk is in the store's dump, until the job is deleted or begins anew. */
async function assertNothingIsLeft(client: Client, dump: DumpedStore["dump"]): Promise<void> {
  const worker = new EmittingWorker(client, HANDLER);
  const complete = () => worker.report({ kind: "completed", result: "null" });
  const send = async (path: string, json: object) =>
    assert.equal((await client.send(path, { json })).status, 200);
  const ways: Record<string, (id: string) => Promise<void>> = {
    retention: complete,
    purge: (id) => complete().then(() => send("/jobs/purge", { ids: [id] })),
    fromStart: async (id) => {
      await complete();
      await send(`/job/${id}/retry`, { fromStart: true });
      await worker.take().then(complete);
    },
    continueAsNew: async () => {
      await worker.report({ kind: "continued", payload: "null", unread: [] });
      await worker.take().then(complete);
    },
  };
  for (const [id, end] of Object.entries(ways)) {
    const isStored = async () => JSON.stringify(await dump()).includes(`before-${id}`);
    await client.submit({
      id,
      name: HANDLER,
      retention: { completed: id === "retention" ? 1 : "1d" },
    });
    await worker.take();
    await worker.step("answer", [`before-${id}`]);
    assert.ok(await isStored());
    await end(id);
    await eventually(async () => !await isStored() || undefined, {
      what: `the deletion of the chunk after ${id}`,
      everyMs: 300,
    });
  }
  await send("/jobs/purge", { state: "completed" });
}

Deno.test("a stream survives backups and copies, and goes with its job or run", {
  ignore: Object.values(STORES).some(({ isInstalled }) => !isInstalled),
}, async (test) => {
  await using workspace = await Workspace.create({ config: { shards: SHARDS } });
  await using stores = new AsyncDisposableStack();
  const story = new Story();
  let last = stores.use(await STORES.sqlite.start());

  await test.step("orrery backup and orrery restore", async () => {
    const { node, client } = await workspace.serve();
    story.url = node.url;
    await story.goOn(client, "first", WORDS);
    const file = workspace.path("backup.db");
    const path = last.url.replace("sqlite:", "");
    for (const args of [["backup", file, "--url", node.url], ["restore", file, path]]) {
      const { code, err } = await runCli(...args);
      assert.equal(code, 0, err);
    }
    await node.end();
  });

  for (const kind of ["postgres", "mongodb", "redis", "sqlite"] as const) {
    await test.step(`a copy to ${kind}, and a dump of that`, async () => {
      await using copied = await STORES[kind].start();
      await copy(last, copied);
      last = stores.use(await STORES[kind].start());
      await last.restore(await copied.dump());
      const { node, client } = await workspace.serve({ store: last.url });
      story.url = node.url;
      await story.assertWhole();
      await story.goOn(client, kind, [`on ${kind}`]);
      await assertNothingIsLeft(
        client,
        kind === "sqlite" ? () => dumpOfBackup(node.url) : last.dump,
      );
      assert.equal((await node.end()).code, 0);
    });
  }
});
