/** A cancellation by key ends the chain of that key's jobs, at whatever moment it comes, on virtual time. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { type Job, type Json, only, protocolNode } from "../support/protocol_node.ts";
import { request } from "../support/signal_shop.ts";

const CANCEL = "DELETE /jobs/unique?key=k";

/** A worker has read the first of its job's three signals. */
async function running(options: Json = {}, sla?: Json) {
  const node = await protocolNode();
  const send = (body: number) => node.submit(request(body, { name: "greet", ...options }));
  if (sla) await node.submit(request(0, { name: "greet", signal: undefined, sla }));
  const { id } = await send(1);
  for (const body of [2, 3]) await send(body);
  const worker = node.workerOf("w", { leaseMs: 60_000 });
  const attempt = only(await worker.poll());
  const begin = [{ kind: "signal", name: "add", signal: "add", turn: 1 }];
  await worker.report(attempt, { kind: "wait", known: 0, begin, awaited: ["signal:1:add"] });
  return {
    ...node,
    id,
    complete: () => worker.report(attempt, { kind: "completed", result: "null" }),
    states: async () =>
      (await node.ask<{ jobs: Job[] }>("GET /jobs?name=greet")).jobs.map(({ state }) => state)
        .sort(),
  };
}

Deno.test("a job that completes after its cancellation was accepted has no successor, and says what it leaves", async () => {
  const { id, ask, complete, pass, states, submit } = await running();
  await ask(CANCEL);
  await complete();
  await pass(5_000);
  assert.deepEqual(await states(), ["completed"]);
  assert.match(
    JSON.stringify(await ask(`GET /job/${id}/logs`)),
    /2 unread signals of its unique key.*It was cancelled/,
  );
  assert.notEqual((await submit(request(4, { name: "greet" }))).id, id);
});

for (const isCancelled of [false, true]) {
  Deno.test(`a job that is stopping for its deadline has ${isCancelled ? "no successor if a person cancels it" : "a successor"}`, async () => {
    const { ask, complete, pass, states } = await running({}, { cancelAfter: "2s" });
    await pass(3_000);
    if (isCancelled) await ask(CANCEL);
    await complete();
    await pass(1_000);
    assert.equal((await states()).length, isCancelled ? 1 : 2);
  });
}

Deno.test("a cancellation by key reaches a successor that has yet to be created", async () => {
  const { ask, complete, pass, states, world: { store } } = await running();
  const load = store.load.bind(store);
  // The hand-over begins by reading the key.
  store.load = (ids, options) =>
    ids.some((one) => one.endsWith("@unique"))
      ? Promise.reject(new Fault("store.load", "unavailable", { message: "it fails as planned" }))
      : load(ids, options);
  await complete();
  await pass(10);
  assert.deepEqual(await states(), ["completed"]);
  store.load = load;
  assert.equal((await ask<Job>(CANCEL)).state, "cancelled");
  await pass(60_000);
  assert.deepEqual(await states(), ["cancelled", "completed"]);
});

for (const completed of ["1h", 0]) {
  for (const read of ["the key", "its job"]) {
    Deno.test(`so it does if the job ends just after it has read ${read}, with a retention of ${completed}`, async () => {
      const { id, ask, complete, pass, states, world: { system } } = await running({
        retention: { completed },
      });
      const original = system.read;
      system.read = async (...call) => {
        const found = await original.apply(system, call);
        if (read === "the key" ? call[0].endsWith("@unique") : call[0] === id) {
          system.read = original;
          await complete();
          await pass(2_000);
        }
        return found;
      };
      assert.equal((await ask<Job>(CANCEL)).state, "cancelled");
      assert.deepEqual((await states()).filter((state) => state !== "completed"), ["cancelled"]);
    });
  }
}
