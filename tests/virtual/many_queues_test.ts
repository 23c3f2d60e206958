/**
 * What requests cost and say when there are many queues.
 * @module
 */
import assert from "node:assert/strict";
import { protocolNode, type Workers } from "../support/protocol_node.ts";

Deno.test("one queue's settings are read without the others', and a list counts jobs once", async () => {
  const { world: { store }, ask } = await protocolNode();
  await ask("POST /queues/pause", { namespace: "a" });
  const [find, tallies] = [store.find.bind(store), store.tallies.bind(store)];
  let [searches, counts] = [0, 0];
  store.find = (query) => (searches += Number(query.kind === "queue"), find(query));
  for (let at = 0; at < 20; at++) {
    const set = await ask<{ pausedBy: string }>(`PUT /queue/a.q${at}`, {
      rate: { limit: 1, per: "1s" },
    });
    assert.equal(set.pausedBy, "a.*");
  }
  store.tallies = (kind) => (counts++, tallies(kind));
  await ask("GET /queues");
  assert.deepEqual({ searches, counts }, { searches: 1, counts: 1 });
});

Deno.test("the list of workers says when it hasn't checked all waiting jobs", async () => {
  const { ask, submit, workerOf } = await protocolNode();
  await workerOf("w", { leaseMs: 600_000 }).poll(1, 0);
  await ask(
    "POST /jobs",
    Array.from({ length: 1_000 }, (_, at) => ({ name: "greet", queue: `q${at}` })),
  );
  assert.equal((await ask<Workers>("GET /workers")).unservedLimit, undefined);
  await submit();
  assert.equal((await ask<Workers>("GET /workers")).unservedLimit, 1_000);
});
