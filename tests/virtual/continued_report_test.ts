/** What a node does with the report `continued`, and what its store keeps of earlier runs. */
import assert from "node:assert/strict";
import { journalsOf } from "../../actors/features.ts";
import { actorId } from "../../runtime/ids.ts";
import { type Job, type Json, only, protocolNode } from "../support/protocol_node.ts";

const ID = actorId("loop");
const STEP = { kind: "step", name: "a", turn: 1, result: "1" };

/** A job whose first attempt the test holds. */
async function setup() {
  const node = await protocolNode();
  const worker = node.workerOf("one");
  await node.submit({ id: ID, payload: 0 });
  let attempt = only(await worker.poll());
  const report = async (...reports: Json[]) => {
    const verdicts = await worker.report(attempt, ...reports);
    assert.deepEqual(verdicts.map(({ verdict }) => verdict), reports.map(() => "ok"));
    return verdicts;
  };
  return {
    ...node,
    report,
    /** Ends the attempt with `end`, and takes the next one. */
    next: async (end: Json) => {
      await report(end);
      return attempt = only(await worker.poll(1, 3_000));
    },
    signal: async (name: string, body: unknown, key?: string) => {
      const request = new Request(`http://localhost/job/${ID}/signal/${name}`, {
        method: "POST",
        body: JSON.stringify(body),
        headers: { "content-type": "application/json", ...(key && { "idempotency-key": key }) },
      });
      return (await node.until(Promise.resolve(node.world.gateway.fetch(request)))).status;
    },
    stored: async () => (await node.world.store.load([ID]))[0]!,
    /** Those of `streams` that have lines. */
    kept: async (streams: readonly string[]) => {
      const journal = (stream: string) =>
        node.world.store.journal({ id: ID, stream, after: 0, limit: 1 });
      const lines = await Promise.all(streams.map(journal));
      return streams.filter((_, at) => lines[at]!.length > 0);
    },
  };
}

const continued = (payload: unknown, more: Json = {}) => ({
  kind: "continued",
  payload: JSON.stringify(payload),
  ...more,
});

Deno.test("the next run has the new payload, no history, all attempts, and the unread signals first", async () => {
  const { report, next, signal, ask, job } = await setup();
  await report(STEP, { kind: "checkpoint", value: "5", final: true });
  assert.equal((await next({ kind: "failed", error: { name: "E", message: "" } })).attempt, 2);
  await signal("item", "second");
  const submitted = [{ request: '{"name":"noop"}', payload: "null", number: 1 }];
  const unread = [{ name: "item", body: '"first"' }];
  const second = await next(continued({ n: 1 }, { unread, submitted }));

  const { payload, attempt, run, steps = [], checkpoint, checkpointFinal, waits } = second;
  assert.deepEqual(
    [payload, attempt, run, steps, checkpoint, checkpointFinal, waits?.signals],
    ['{"n":1}', 1, 2, [], undefined, undefined, 2],
  );
  const { signals } = await ask<{ signals: { body: string }[] }>(`GET /job/${ID}/timeline`);
  assert.deepEqual(signals.map(({ body }) => body), ["first", "second"]);
  const shown = await job(ID) as Job & { submitted: string[] };
  assert.deepEqual([shown.state, shown.payload, shown.error], ["running", { n: 1 }, null]);
  assert.deepEqual(shown.attempts.map(({ error }) => error?.name), ["Continued"]);
  assert.equal((await job(only(shown.submitted))).id, shown.submitted[0]);
});

Deno.test("nothing of earlier runs stays in the store, and a copy asks for no journal of them", async () => {
  const { report, next, stored, kept, pass, ask } = await setup();
  const each = { name: "many", turn: 1, request: '{"name":"noop"}' };
  const streams = new Set<string>();
  const sizes: number[] = [];
  for (let run = 1; run <= 4; run++) {
    await report(STEP);
    // More journals than one commit deletes.
    for (let page = 0; page < 25; page++) {
      await report({ kind: "items", ...each, page, payloads: ["1"] });
    }
    const begin = [{ kind: "each", ...each, payload: "1", total: 25, concurrency: 25 }];
    await next({ kind: "waiting", known: 0, begin, awaited: ["each:1:many"] });
    const present = await kept(journalsOf(await stored()));
    assert.equal(present.length, 27, "steps, items and outcomes");
    for (const stream of present) streams.add(stream);
    await next(continued(run));
    await pass(100);
    sizes.push((await stored()).head.length);
  }
  assert.deepEqual(await kept([...streams]), []);
  assert.deepEqual(journalsOf(await stored()), ["log", "step-5", "undo-5"]);
  assert.ok(sizes.at(-1)! < sizes[0]! + 20, `the head grows: ${sizes}`);

  await report(STEP, { kind: "completed" });
  assert.deepEqual(await kept(["step-5"]), ["step-5"]);
  await ask(`POST /job/${ID}/retry`, { fromStart: true });
  assert.deepEqual(await kept(["step-5"]), []);
});

Deno.test("the next run knows the latest 1,000 idempotency keys of signals", async () => {
  const { next, signal, report } = await setup();
  const wait = { kind: "signal", name: "item", turn: 1, signal: "item" };
  assert.equal(await signal("item", 0, "key-0"), 202);
  await report({ kind: "wait", known: 0, begin: [wait], awaited: ["signal:1:item"] });
  for (let n = 1; n <= 1_000; n++) assert.equal(await signal("item", n, `key-${n}`), 202);
  await next(continued(1));
  assert.deepEqual(
    [await signal("item", 1, "key-1"), await signal("item", 7, "key-1000")],
    [200, 422],
  );
  assert.equal(await signal("item", 0, "key-0"), 409, "it counts as new, and the mailbox is full");
});

Deno.test("a job doesn't continue while it is being cancelled, or with too many unread signals", async () => {
  const cancelled = await setup();
  await cancelled.ask(`DELETE /job/${ID}`);
  const submitted = [{ request: '{"name":"noop"}', payload: "null", number: 1 }];
  await cancelled.report(continued(1, { submitted }));
  const { jobs } = await cancelled.ask<{ jobs: Job[] }>("GET /jobs");
  assert.deepEqual(jobs.map(({ state }) => state), ["cancelled"]);
  assert.equal((await cancelled.job(ID)).payload, 0);

  const flooded = await setup();
  const unread = Array(17).fill({ name: "item", body: JSON.stringify("x".repeat(64_000)) });
  await flooded.report(continued(1, { unread }));
  const { state, error } = await flooded.job(ID);
  assert.equal(state, "failed");
  assert.match(error!.message, /taken 17 signals that the handler never awaited/);
});

Deno.test("a job that ends with unread signals names them in its log", async () => {
  const failed = { kind: "failed", error: { name: "E", message: "" }, retryable: false };
  for (const end of [{ kind: "completed" }, failed, { kind: "postponed", delayMs: 60_000 }]) {
    const { signal, report, ask, world } = await setup();
    for (const name of ["a", "b", "a"]) await signal(name, null);
    await report({ kind: "log", lines: ["last words"] }, end);
    if (end.kind === "postponed") await ask(`DELETE /job/${ID}`);
    const lines = await world.store.journal({ id: ID, stream: "log", after: 0, limit: 10 });
    assert.deepEqual(lines.map(({ text }) => text.replace(/^\S+Z /, "")), [
      "last words",
      'the job has ended with 3 unread signals: "a" (2), "b" (1)',
    ]);
  }
});

Deno.test("a key's signal that a wait took as its handler returned goes to the successor", async () => {
  const { ask, pass, submit, workerOf } = await protocolNode();
  const worker = workerOf("one");
  await submit({ unique: { key: "k" }, signal: { name: "add", body: 1 } });
  const attempt = only(await worker.poll());
  const begin = [{ kind: "signal", name: "add", turn: 1, signal: "add" }];
  await worker.report(attempt, { kind: "wait", known: 0, begin, awaited: ["signal:1:add"] });
  await submit({ unique: { key: "k" }, signal: { name: "add", body: 2 } });
  const unread = [{ name: "add", body: "1", byKey: true }];
  await worker.report(attempt, { kind: "completed", result: "null", unread });
  await pass(3_000);
  const { id } = await ask<Job>("GET /jobs/unique?key=k");
  const { signals } = await ask<{ signals: { body: number }[] }>(`GET /job/${id}/timeline`);
  assert.deepEqual(signals.map(({ body }) => body), [1, 2]);
});
