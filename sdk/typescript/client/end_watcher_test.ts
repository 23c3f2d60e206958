import assert from "node:assert/strict";
import { teams } from "../../../gateway/auth/testing/teams.ts";
import { EVENT_GAP_MS, EVENT_REREAD_MS, WAIT_HOLD_MS } from "../../../gateway/limits.ts";
import { flushPromises, setup } from "../../../gateway/testing/setup.ts";
import { createClient, JobNotCompletedError } from "../client.ts";

/** A client of a gateway with `count` jobs; `waits` has the number of ids of each `POST /jobs/wait`. */
async function connected(count: number, options: Parameters<typeof setup>[0] = {}) {
  const { gateway, jobs, clock, fetch } = setup(options);
  const waits: number[] = [];
  const open = new Set<Request>();
  const client = createClient({
    url: "http://127.0.0.1",
    fetch: async (input, init) => {
      const request = new Request(input, init);
      if (request.url.endsWith("/wait")) {
        waits.push(JSON.parse(String(init?.body)).ids.length);
        open.add(request);
        request.signal.addEventListener("abort", () => open.delete(request));
      }
      return await gateway.fetch(request);
    },
  });
  const handles = await Promise.all(Array.from({ length: count }, () => client.submit("mail", 1)));
  return {
    ...{ client, gateway, jobs, handles, waits, open, fetch },
    complete: (at: number) => jobs.change(handles[at]!.id, { state: "completed", result: `${at}` }),
    async pass(ms: number) {
      await flushPromises();
      clock.advance(ms);
      await flushPromises();
    },
  };
}

Deno.test("result() of many jobs shares one request, and each resolves when its job ends", async () => {
  const { client, handles, waits, complete, jobs, pass } = await connected(100);
  complete(0);
  const results = handles.map((job) => job.result());
  const [twice, none] = [handles[7]!.result(), client.job("none").result()];
  await assert.rejects(none, { status: 404, message: /there is no job none/ });
  assert.equal(await results[0], 0);
  await pass(WAIT_HOLD_MS);
  complete(7);
  assert.deepEqual([await results[7], await twice], [7, 7]);
  jobs.change(handles[99]!.id, { state: "cancelled" });
  await assert.rejects(results.pop()!, JobNotCompletedError);
  for (const at of results.keys()) complete(at);
  assert.deepEqual(await Promise.all(results), [...results.keys()]);
  assert.deepEqual([waits, jobs.feed.subscribers, jobs.feed.remoteSubscriptions], [[101], 0, 0]);
});

Deno.test("jobs that are awaited one by one share a few requests, and soon one", async () => {
  const { handles, waits, open, complete, pass } = await connected(40);
  const results = [];
  for (const job of handles) {
    results.push(job.result());
    await pass(WAIT_HOLD_MS);
    assert.ok(open.size <= 3, `${open.size} requests are open`);
  }
  assert.ok(waits.reduce((sum, ids) => sum + ids) < 5 * handles.length, waits.join());
  await pass(EVENT_REREAD_MS);
  assert.equal(waits.at(-1), handles.length);
  for (const at of results.keys()) complete(at);
  assert.deepEqual(await Promise.all(results), [...results.keys()]);
});

Deno.test("a later job doesn't join a request that brings large ones", async () => {
  const { handles, jobs, waits, complete, pass } = await connected(4);
  const results = handles.slice(0, 3).map((job) => job.result());
  await pass(WAIT_HOLD_MS);
  jobs.change(handles[0]!.id, { state: "completed", result: `"${"x".repeat(300_000)}"` });
  await results[0];
  await pass(EVENT_REREAD_MS / 2);
  results.push(handles[3]!.result());
  for (let half = 0; half < 2; half++) await pass(EVENT_REREAD_MS / 2);
  assert.deepEqual(waits, [3, 1, 2, 1]);
  for (const at of [1, 2, 3]) complete(at);
  await pass(WAIT_HOLD_MS);
  await Promise.all(results);
});

Deno.test("result() finds the end of a job whose event was lost", async () => {
  const { handles, jobs, pass } = await connected(2);
  const results = handles.map((job) => job.result());
  await pass(WAIT_HOLD_MS);
  const endSilently = (at: number) => {
    const record = jobs.records.get(handles[at]!.id)!;
    jobs.records.set(record.id, { ...record, job: { ...record.job, state: "completed" } });
  };
  endSilently(0);
  jobs.feed.markGap("a node left");
  await pass(EVENT_GAP_MS);
  await results[0];
  endSilently(1);
  await pass(EVENT_REREAD_MS);
  await pass(WAIT_HOLD_MS);
  await results[1];
});

Deno.test("an aborted result() harms no other, and the last one closes the request", async () => {
  const { handles, jobs, complete, pass } = await connected(2);
  const [first, second] = [new AbortController(), new AbortController()];
  const aborted = handles[0]!.result({ signal: first.signal });
  const [kept, last] = [handles[0]!.result(), handles[1]!.result({ signal: second.signal })];
  await pass(WAIT_HOLD_MS);
  first.abort(new Error("enough"));
  await assert.rejects(aborted, /enough/);
  complete(0);
  assert.equal(await kept, 0);
  second.abort(new Error("enough"));
  await assert.rejects(last, /enough/);
  await flushPromises();
  assert.equal(jobs.feed.subscribers, 0);
});

Deno.test("waits count as event streams, go on while the node drains, and end when it stops", async () => {
  const { handles, gateway, fetch, pass } = await connected(1, { limits: { eventStreamsMax: 2 } });
  const wait = (ids: string[]) => fetch("POST /jobs/wait", { body: { ids } });
  assert.equal((await wait(Array.from({ length: 401 }, (_, at) => `j${at}`))).status, 503);
  assert.equal((await wait(["a\nb"])).status, 400);
  gateway.refuseWork();
  const waiting = wait([handles[0]!.id]);
  await pass(WAIT_HOLD_MS);
  assert.equal((await waiting).status, 200);
  await gateway.stop();
  assert.equal((await wait(["late"])).status, 503);
  assert.doesNotMatch(await (await waiting).text(), /event:/);
});

Deno.test("a wait for another team's job is like one for no job", async () => {
  const { jobs, fetch } = await teams();
  jobs.change("red-one", { state: "completed" });
  const wait = async (who: "red" | "blue", id: string) =>
    await (await fetch(who, "POST /jobs/wait", { body: { ids: [id] } })).text();
  assert.match(await wait("red", "red-one"), /red secret/);
  assert.equal(
    await wait("blue", "red-one"),
    (await wait("blue", "none")).replaceAll("none", "red-one"),
  );
});
