/** Ordered keys on a node with virtual time, as its store sees them. */
import assert from "node:assert/strict";
import { decodeOrderedKey } from "../../../actors/order/behaviour.ts";
import { orderedKeyId } from "../../../actors/order/ids.ts";
import { defineJob } from "../../../mod.ts";
import { makeWorld } from "../../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../../node/test_node/time_keeper.ts";
import { Fault } from "../../../runtime/fault.ts";
import { bytesOf, writesOf } from "../../../runtime/store/batch.ts";
import type { Write } from "../../../runtime/store/port.ts";

const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);
const jobOf = (n: number, key = "a") => ({
  id: `job-${n}`,
  name: "note",
  payload: n,
  queue: "q",
  concurrencyKey: key,
});

/** The store refuses a commit with a write that `faults.refuses`. */
function setup() {
  const ran: unknown[] = [];
  const note = defineJob({ name: "note", run: (_, payload) => void ran.push(payload) });
  const config = { queues: { q: { perKey: { ordered: true } } } };
  const world = makeWorld({ handlers: [note], config, startMs: 1_800_000_000_000 });
  const time = new TimeKeeper(world, { patienceMs: 60_000 });
  const written = { writes: 0, bytes: 0 };
  const faults = { refuses: (_: Write) => false };
  const apply = world.store.apply.bind(world.store);
  world.store.apply = (batch) => {
    if (batch.some(faults.refuses)) {
      return Promise.reject(new Fault("store.apply", "unavailable", { message: "refused" }));
    }
    for (const write of batch) {
      written.writes += writesOf(write);
      written.bytes += bytesOf(write);
    }
    return apply(batch);
  };
  /** The status of each job. */
  const submit = async (jobs: readonly unknown[]): Promise<number[]> => {
    const init = { method: "POST", headers: { "content-type": "application/json" } };
    const request = new Request("http://localhost/jobs", { ...init, body: JSON.stringify(jobs) });
    const response = await time.fetch(request);
    const { errors = [] } = await response.json();
    const statuses = jobs.map(() => response.status);
    for (const { index, status } of errors) statuses[index] = status;
    return statuses;
  };
  /** The records of ordered keys that have not expired. */
  const records = async () => {
    let swept: number;
    do swept = await world.store.sweep({ nowMs: time.nowMs, limit: 500 }); while (swept > 0);
    const kinds = ["order", "order-page", "order-news"];
    const tallies = await Promise.all(kinds.map((kind) => world.store.tallies(kind)));
    return tallies.flatMap((tally) => [...tally]);
  };
  return { time, ran, written, faults, submit, records, store: world.store };
}

const inserts = (id: string) => (write: Write) => write.kind === "insert" && write.draft.id === id;

Deno.test("a job costs the same behind a long backlog, waiting costs nothing, and nothing is left", async () => {
  const costOf = async (count: number) => {
    const { time, ran, written, submit, records } = setup();
    await submit([{ ...jobOf(0), delay: "5m" }, ...upTo(count).slice(1).map((n) => jobOf(n))]);
    await time.pass("1m");
    const before = written.writes;
    await time.pass("3m");
    assert.ok(written.writes - before < 10, `${written.writes - before} writes while blocked`);
    await time.pass("2m");
    assert.deepEqual(ran, upTo(count));
    assert.deepEqual(await records(), []);
    return { writes: written.writes / count, bytes: written.bytes / count };
  };
  const [short, long] = [await costOf(256), await costOf(1_024)];
  assert.ok(long.writes < 1.1 * short.writes, `${long.writes} and ${short.writes} writes`);
  assert.ok(long.bytes < 1.2 * short.bytes, `${long.bytes} and ${short.bytes} bytes`);
});

Deno.test("when a job can't be stored, the later ones of its key fail too, and a repetition keeps the order", async () => {
  const { time, ran, faults, submit } = setup();
  const jobs = upTo(300).map((n) => jobOf(n));
  faults.refuses = inserts("job-150");
  const statuses = await submit(jobs);
  const accepted = statuses.indexOf(503);
  assert.ok(accepted > 0 && statuses.slice(accepted).every((status) => status >= 503));
  faults.refuses = () => false;
  await time.pass("1s");
  assert.deepEqual(ran, upTo(accepted));
  await submit(jobs);
  await time.pass("1m");
  assert.deepEqual(ran, upTo(300));
});

Deno.test("the rest of a long request is refused for a key that has failed, and for no other", async () => {
  const { time, ran, faults } = setup();
  const lines = new TransformStream<string, string>();
  const body = lines.readable.pipeThrough(new TextEncoderStream());
  const type = "application/x-ndjson";
  const init = { method: "POST", headers: { "content-type": type, "accept": type }, body };
  const response = await time.fetch(new Request("http://localhost/jobs", init));
  const [writer, reader] = [lines.writable.getWriter(), response.body!.getReader()];
  const send = async (job: unknown) => {
    void writer.write(`${JSON.stringify(job)}\n`);
    const [{ value }] = await Promise.all([reader.read(), time.pass("1s")]);
    return JSON.parse(new TextDecoder().decode(value)).status ?? 202;
  };
  faults.refuses = inserts("job-1");
  assert.deepEqual([await send(jobOf(0)), await send(jobOf(1))], [202, 503]);
  await time.pass("1s");
  assert.deepEqual([await send(jobOf(2)), await send(jobOf(3, "b"))], [503, 202]);
  await writer.close();
  await time.pass("1s");
  assert.deepEqual(ran, [0, 3]);
});

Deno.test("stored jobs that could not join their key do so in order, when they are repeated or after a while", async () => {
  for (const isRepeated of [true, false]) {
    const { time, ran, faults, submit, records } = setup();
    const jobs = upTo(5).map((n) => jobOf(n));
    faults.refuses = (write) => write.kind === "insert" && write.draft.kind === "order";
    assert.deepEqual(await submit(jobs), jobs.map(() => 504));
    faults.refuses = () => false;
    await time.pass("1s");
    if (isRepeated) assert.deepEqual(await submit(jobs), jobs.map(() => 409));
    await time.pass(isRepeated ? "1s" : "30s");
    assert.deepEqual(ran, upTo(5));
    await time.pass("2m");
    assert.deepEqual([ran.length, await records()], [5, []]);
  }
});

Deno.test("a key that fails gets an outbox entry of its own, and the others don't join again", async () => {
  const { time, ran, faults, submit, records, store } = setup();
  await submit([{ ...jobOf(0), delay: "1h" }]);
  const key = orderedKeyId("q", "a");
  faults.refuses = (write) => write.kind === "insert" && write.draft.kind === "order";
  assert.deepEqual(await submit([jobOf(1), jobOf(2, "b")]), [202, 504]);
  faults.refuses = () => false;
  await time.pass("1m");
  const { front, back } = decodeOrderedKey((await store.load([key]))[0]!);
  assert.deepEqual([ran, front.length + back.length], [[2], 2]);
  await time.pass("2h");
  assert.deepEqual([ran, await records()], [[2, 0, 1], []]);
});

Deno.test("a key goes on within seconds if it misses the end of a quick or a slow job (order.T5)", async () => {
  for (const delay of [500, 60_000]) {
    const { time, ran, faults, submit } = setup();
    await submit([{ ...jobOf(0), delay }, jobOf(1)]);
    let endsTold = 0;
    faults.refuses = (write) =>
      write.kind === "transition" && write.head.includes('"passed":1') && ++endsTold === 1;
    await time.pass(delay + 3_000);
    assert.deepEqual([ran, endsTold > 1], [[0, 1], true]);
  }
});
