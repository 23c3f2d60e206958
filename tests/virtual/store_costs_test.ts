/** What ordered keys, flows and workflows ask of the store. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { type StoreCalls, storeCallsOf } from "../support/store_calls.ts";

type Client = ReturnType<typeof commandNode>["client"];

/** Checks the calls of `submit` and of the half second after it, in which `completed` jobs must end. */
async function assertCost(
  submit: (client: Client) => Promise<unknown>,
  { completed, ...most }: StoreCalls & { readonly completed: number },
) {
  const config = { queues: { q: { perKey: { ordered: true } } } };
  const { client, world, pass, count } = commandNode({ work: () => {} }, config);
  await pass("1s");
  const calls = await storeCallsOf(world.store, () => submit(client).then(() => pass("500ms")));
  assert.equal(await count({ state: "completed" }), completed);
  for (const name of ["loads", "reads", "commits", "writes"] as const) {
    assert.ok(calls[name] <= most[name], `too many ${name}: ${JSON.stringify(calls)}`);
  }
}

const ordered = (keys: number, delay = 0) => (client: Client) =>
  client.submitMany(
    Array.from(
      { length: 1_000 },
      (_, at) => ({
        name: "work",
        payload: at,
        queue: "q",
        concurrencyKey: `k${at % keys}`,
        delay,
      }),
    ),
  );

const flows = (length: number) => (client: Client) => {
  const job = { name: "work" };
  const jobs = [{ key: "a", job }, { key: "b", job, dependsOn: ["a"] }];
  return Promise.all(Array.from({ length }, () => client.flows.submit({ jobs })));
};

Deno.test("a list over new ordered keys takes two reads and four writes for each job", () =>
  assertCost(ordered(1_000, 60_000), {
    completed: 0,
    loads: 15,
    reads: 2_050,
    commits: 20,
    writes: 4_050,
  }));

Deno.test("a quick job of an ordered key takes one read and five writes", () =>
  assertCost(ordered(100), {
    completed: 1_000,
    loads: 15,
    reads: 1_150,
    commits: 50,
    writes: 5_250,
  }));

Deno.test("a chain doesn't read the ends of its jobs, and concurrent flows share their reads", async () => {
  await assertCost(flows(1), { completed: 2, loads: 3, reads: 5, commits: 8, writes: 10 });
  await assertCost(flows(50), { completed: 100, loads: 10, reads: 250, commits: 20, writes: 500 });
});

Deno.test("three steps on a worker that waits take five commits, no read and no time", async () => {
  const { world, workerOf, submit, send, pass, until } = await protocolNode();
  const { worker, nextPoll, report } = workerOf("one");
  const polling = send("POST /work", { worker, poll: nextPoll() });
  await pass(100);
  const beganMs = world.clock.monotonicMs();
  const calls = await storeCallsOf(world.store, async () => {
    await submit();
    const attempt = only((await until(polling)).body.attempts);
    for (const name of ["a", "b", "c"]) {
      await report(attempt, { kind: "step", name, turn: 1, result: "1" });
    }
    const end = only(await report(attempt, { kind: "completed", result: "1" }));
    assert.equal(end.state, "completed");
  });
  assert.deepEqual(calls, { loads: 0, reads: 0, commits: 5, writes: 5 });
  assert.equal(world.clock.monotonicMs(), beganMs);
});

for (const [size, chars] of [["short", 100], ["long", 10_000]] as const) {
  Deno.test(`a worker gets a ${size} history after one read of its journal`, async () => {
    const { world: { store }, workerOf, submit, pass } = await protocolNode();
    const { poll, report } = workerOf("one");
    await submit();
    const result = JSON.stringify("x".repeat(chars));
    const step = { kind: "step", name: "load", turn: 1, result };
    await report(only(await poll()), step, { kind: "postponed", delayMs: 500 });
    await pass(500);
    const read = store.journal.bind(store);
    let count = 0;
    store.journal = (query) => (count++, read(query));
    const attempt = only(await poll());
    assert.equal(only(attempt.steps).result, result);
    assert.ok(!("journal" in attempt));
    assert.equal(count, 1);
  });
}

Deno.test("a bulk action reads each job once", async () => {
  const { client, world, pass } = commandNode({});
  const ids = Array.from({ length: 1_200 }, (_, at) => `j${at}`);
  await client.submitMany(ids.map((id) => ({ id, name: "far", delay: "1d" })));
  await pass("1s");
  async function loadedBy(command: "cancel" | "retry" | "purge", filter: object) {
    let answer;
    const { reads } = await storeCallsOf(world.store, async () => {
      answer = await client.matching(filter).apply(command);
    });
    assert.partialDeepStrictEqual(answer, { refused: 0, done: "ids" in filter ? 100 : 1_200 });
    return reads;
  }
  // The search has read them.
  for (const command of ["cancel", "retry"] as const) {
    assert.equal(await loadedBy(command, { name: "far" }), 0, command);
  }
  assert.equal(await loadedBy("cancel", { ids: ids.slice(0, 100) }), 100);
  assert.equal(await loadedBy("retry", { ids: ids.slice(0, 100) }), 100);
  await loadedBy("cancel", { name: "far" });
  assert.equal(await loadedBy("purge", { name: "far" }), 0);
});

Deno.test("a job that changes while a bulk action reads its page is read again (system.L2)", async () => {
  const { client, world } = commandNode({});
  await client.submitMany(["a", "b"].map((id) => ({ id, name: "far", delay: "1d" })));
  const find = world.store.find.bind(world.store);
  const [isRead, isChanged] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  world.store.find = async (query) => {
    const page = await find(query);
    if (page.snapshots.length === 2) isRead.resolve(), await isChanged.promise;
    return page;
  };
  const cancelled = client.matching({ name: "far" }).apply("cancel");
  await isRead.promise;
  await client.job("a").update({ tags: ["late"] });
  const calls = await storeCallsOf(world.store, () => (isChanged.resolve(), cancelled));
  assert.deepEqual([calls.reads, calls.writes], [1, 2]);
  assert.partialDeepStrictEqual(await client.job("a").get(), {
    state: "cancelled",
    tags: ["late"],
  });
});
