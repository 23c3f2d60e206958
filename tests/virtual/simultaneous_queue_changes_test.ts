/** Changes of one queue's settings that arrive together. */
import assert from "node:assert/strict";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";

const CHANGES = [
  { paused: true },
  { concurrency: 3 },
  { rate: { limit: 5, per: "minute" } },
  { weight: 4 },
  { perKey: { concurrency: 2 } },
  { perKey: { ordered: true } },
  { keys: { acme: { concurrency: 7 } } },
] as const;

const QUEUES = {
  "a new queue": {},
  "a stored queue": { stored: { concurrency: 9 } },
  "a queue of cluster.json": { config: { queues: { mail: { concurrency: 9 } } } },
};

for (const [title, queue] of Object.entries(QUEUES)) {
  Deno.test(`changes of different settings of ${title} at once all count`, async () => {
    const { config = {}, stored } = queue as Record<string, Record<string, unknown>>;
    const world = makeWorld({ handlers: [], config, startMs: Date.parse("2027-01-10T12:00:00Z") });
    const time = new TimeKeeper(world, { patienceMs: 20_000 });
    const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
    const { queues } = createClient({ url: "http://localhost", fetch: send });
    await time.pass("1s");
    if (stored) await queues.put("mail", stored);
    await Promise.all(CHANGES.map((change) => queues.put("mail", change)));
    const { paused, concurrency, rate, weight, perKey, keys } = await queues.get("mail");
    assert.deepEqual(
      [paused, concurrency, rate?.limit, weight, perKey.concurrency, perKey.ordered],
      [true, 3, 5, 4, 2, true],
    );
    assert.equal(keys?.["acme"]?.concurrency, 7);
  });
}
