/** 0.9.0 finishes jobs with the notes that it doesn't know: the version of the last event, and the time of a try to rerun. */
import assert from "node:assert/strict";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { Client } from "../support/client.ts";
import { EmittingWorker } from "../support/emitting_worker.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

const SHARDS = 4;

/** Its first result can't be stored, so it is undone. It waits once, so that its history is replayed. */
const bookIn = (ledger: string) =>
  `const note = (line) => Deno.writeTextFileSync(${
    JSON.stringify(ledger)
  }, line + "\\n", { append: true });
  export default { name: "book", isolation: "inline", retry: { attempts: 1 }, async run(ctx, isUndo) {
    if (isUndo) return note("undo");
    const isFirst = ctx.idempotencyKey === ctx.jobId;
    const book = () => (note("book"), isFirst ? () => {} : "room");
    const room = await ctx.step("book", book, { undo: { name: "book", payload: () => true } });
    await ctx.waitFor("go");
    return room;
  } };`;

Deno.test("a rollback to 0.9.0", { ignore: !await hasRelease("0.9.0") }, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using workspace = await Workspace.create({ config: { shards: SHARDS } });
  await workspace.writeHandler("book", bookIn(workspace.path("ledger")));
  let node = await workspace.start();
  const raw = new Client(() => node.url);
  const api = () => createClient({ url: node.url });
  /** Stops the node, and reads its jobs. */
  const stored = async (): Promise<(id: string) => JobState> => {
    await node.end("SIGTERM");
    assert.deepEqual(node.lines.filter(({ level }) => level === "error"), []);
    const url = `sqlite:${workspace.path("orrery.db")}`;
    const store = await openStore(url, { shards: SHARDS }, { clock });
    await using _ = { [Symbol.asyncDispose]: () => store.close() };
    const { snapshots } = await store.find({
      kind: JOB_KIND,
      labels: [],
      order: "oldest",
      limit: 100,
    });
    return (id) => decodeJob(snapshots.find((one) => one.id === id)!);
  };
  const writer = new EmittingWorker(raw, "writer");

  await test.step("this version stores them, but not in plain jobs", async () => {
    const booking = await api().submit("book", false, { id: "booking", queue: "bookings" });
    await booking.ended();
    await eventually(async () => (await workspace.ledger()).includes("undo") || undefined, {
      what: "the undo",
    });
    await api().queues.put("bookings", { paused: true });
    await eventually(() => booking.retry().then(() => true, () => undefined), {
      what: "the end of the undo",
    });
    await api().submit("writer", null, { id: "writing" });
    await writer.take();
    await writer.emit("answer", ["one", "two"]);
    await (await api().submit("noop", null, { id: "completed" })).result();
    await api().submit("noop", null, { id: "delayed", delay: "1h" });
    await api().submit("quiet", null, { id: "running" });
    await new EmittingWorker(raw, "quiet").take();

    const job = await stored();
    assert.deepEqual(job("booking").waits?.rerun?.map(({ length }) => length), [4]);
    assert.equal(typeof job("writing").eventVersion, "number");
    for (const id of ["completed", "delayed", "running"]) {
      assert.ok(!("eventVersion" in job(id)), id);
    }
  });

  await test.step("0.9.0 runs the undone step once more", async () => {
    node = await workspace.start({ source });
    await api().queues.put("bookings", { paused: false });
    await raw.reach("booking", "scheduled");
    await api().job("booking").signal("go");
    assert.equal(await api().job("booking").result(), "room");
    assert.deepEqual(await workspace.ledger(), ["book", "undo", "book"]);
  });

  await test.step("it goes on with the stream, and leaves no outdated version behind", async () => {
    await writer.step("answer", ["three"]);
    await writer.report({ kind: "completed", result: '"done"' });
    const writing = api().job("writing");
    assert.deepEqual([await writing.result(), await writing.emitted()], ["done", [
      "one",
      "two",
      "three",
    ]]);
    assert.ok(!("eventVersion" in (await stored())("writing")));
  });
});
