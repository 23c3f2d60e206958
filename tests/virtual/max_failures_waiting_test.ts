/** `maxFailures` also skips the children that exist, but that their queue has not let start (waits.MF1). */
import assert from "node:assert/strict";
import { counts, fanOutNode } from "../support/fan_out_node.ts";

const RATE = { rate: { limit: 1, per: "second", burst: 1 } };

/** All items get their children at once, in a queue with these settings. */
async function pacedNode(text: string, settings: object, maxFailures: number) {
  const options = { queue: "q", concurrencyKey: "ann", concurrency: 100, maxFailures };
  const node = fanOutNode(text, options);
  const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify(settings)];
  assert.ok((await node.send("http://localhost/queue/q", { method: "PUT", headers, body })).ok);
  await node.start();
  await node.pass("1m");
  return node;
}

for (const settings of [{ concurrency: 1 }, { perKey: { ordered: true } }, RATE]) {
  Deno.test(`children that wait for ${JSON.stringify(settings)} are skipped, and a repair runs them`, async () => {
    const { child, pass, progress, ran, repair, result, terms } = await pacedNode(
      "A".repeat(30),
      settings,
      3,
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
    assert.ok(again >= tried + 3 && again <= tried + 6, `${again}`);
    assert.deepEqual(await result(), counts(0, again, 30 - again));

    terms.isDown = false;
    await repair();
    await pass("1m");
    assert.deepEqual([ran().length, await result()], [30, counts(30, 0, 0)]);
  });
}

Deno.test("the job's log says that a fan-out has stopped, unless nothing was left", async () => {
  const logOf = async ({ job }: ReturnType<typeof fanOutNode>) =>
    JSON.stringify(await job.logs()).match(/has reached its maxFailures[^"]*/g) ?? [];
  const [ordered, ...others] = await logOf(
    await pacedNode("aAbcd", { perKey: { ordered: true } }, 1),
  );
  assert.match(
    ordered!,
    /of 3 that are left.*even the next one in an ordered queue.*--only-failed/,
  );
  assert.deepEqual(others, []);
  for (const [text, lines] of [["aAbcd", 1], ["abA", 0]] as const) {
    const node = fanOutNode(text);
    await node.start();
    await node.pass("1m");
    const log = await logOf(node);
    assert.equal(log.length, lines);
    assert.doesNotMatch(log.join(), /ordered queue/);
  }
});
