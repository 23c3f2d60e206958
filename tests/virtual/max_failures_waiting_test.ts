/** `maxFailures` also skips the children that exist, but that their queue has not let start (waits.MF1). */
import assert from "node:assert/strict";
import type { CallEachOptions } from "../../mod.ts";
import { counts, fanOutNode } from "../support/fan_out_node.ts";

const RATE = { rate: { limit: 1, per: "second", burst: 1 } };
const ORDERED = { perKey: { ordered: true } };

/** By default, all items get their children at once, in a queue with these settings. */
async function pacedNode(text: string, settings: object, limits: CallEachOptions<string>) {
  const options = { queue: "q", concurrencyKey: "ann", concurrency: 100, ...limits };
  const node = fanOutNode(text, options);
  const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify(settings)];
  assert.ok((await node.send("http://localhost/queue/q", { method: "PUT", headers, body })).ok);
  await node.start();
  await node.pass("1m");
  return node;
}

for (const settings of [{ concurrency: 1 }, { perKey: { concurrency: 1 } }, RATE]) {
  Deno.test(`children that wait for ${JSON.stringify(settings)} are skipped, and a repair runs them`, async () => {
    const { child, pass, progress, ran, repair, result, terms } = await pacedNode(
      "A".repeat(30),
      settings,
      { maxFailures: 3 },
    );
    const tried = ran().length;
    // A child can start while the news of a failure is on its way.
    assert.ok(tried >= 3 && tried <= 6, `${tried}`);
    assert.deepEqual(await result(), counts(0, tried, 30 - tried));
    const { failed, skipped } = await progress();
    assert.deepEqual([failed, skipped], [tried, 30 - tried]);
    const { state, cancelledBy } = await (await child(29)).get();
    assert.deepEqual([state, cancelledBy], ["cancelled", "(maxFailures)"]);

    await repair();
    await pass("1m");
    const again = ran().length;
    assert.ok(again >= tried && again <= tried + 3, `${again}`);
    assert.deepEqual(await result(), counts(0, again, 30 - again));

    terms.isDown = false;
    await repair();
    await pass("1m");
    assert.deepEqual([ran().length, await result()], [30, counts(30, 0, 0)]);
  });
}

Deno.test("a repair runs the children that were skipped in the order of their items", async () => {
  const { pass, ran, repair, terms } = await pacedNode("abCdeghi", RATE, { maxFailures: 1 });
  assert.equal(ran(), "abC");
  terms.isDown = false;
  await repair();
  await pass("1m");
  assert.equal(ran(), "Cdeghi");
});

Deno.test("with an ordered key, maxFailures needs a concurrency of 1, and then keeps the order", async () => {
  for (const concurrency of [2, 100]) {
    const node = await pacedNode("abCdeghi", ORDERED, { concurrency, maxFailures: 1 });
    const { job, pass, ran, repair, terms } = node;
    const { state, error } = await job.get();
    assert.deepEqual([state, error?.name, ran()], ["failed", "WaitRefusedError", ""]);
    assert.match(error!.message, /"item".*ordered key "ann" in the queue q.*concurrency of 1/);
    terms.options = { ...terms.options, concurrency: 1 };
    await job.retry();
    await pass("1m");
    assert.equal(ran(), "abC");
    terms.isDown = false;
    await repair();
    await pass("1m");
    assert.equal(ran(), "Cdeghi");
  }
});

Deno.test("an ordered queue takes any concurrency without maxFailures, or without a key", async () => {
  for (const limits of [{ maxFailures: undefined }, { concurrencyKey: undefined }]) {
    const { ran } = await pacedNode("abc", ORDERED, limits as CallEachOptions<string>);
    assert.equal(ran(), "abc");
  }
});

Deno.test("the job's log says that a fan-out has stopped, unless nothing was left", async () => {
  const logOf = async ({ job }: ReturnType<typeof fanOutNode>) =>
    JSON.stringify(await job.logs()).match(/has reached its maxFailures[^"]*/g) ?? [];
  const [paced, ...others] = await logOf(
    await pacedNode("aAbcd", RATE, { maxFailures: 1 }),
  );
  assert.match(
    paced!,
    /3 of its items unfinished.*no further retry, and any others.*--only-failed/,
  );
  assert.deepEqual(others, []);
  for (const [text, lines] of [["aAbcd", 1], ["abA", 0]] as const) {
    const node = fanOutNode(text);
    await node.start();
    await node.pass("1m");
    const log = await logOf(node);
    assert.equal(log.length, lines);
    assert.doesNotMatch(log.join(), /no further retry/);
  }
});
