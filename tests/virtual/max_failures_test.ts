/** `maxFailures` of `ctx.callEach`: what counts as a failure, what users see of skipped items, and what it means beside other options. */
import assert from "node:assert/strict";
import { counts, countsOf, fanOutNode, FINAL, REPAIR } from "../support/fan_out_node.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { rerunNode } from "../support/rerun_node.ts";

Deno.test("of 1,000 failing items at most 30 get a child, and the repair runs each item once", async () => {
  const letters = Array.from({ length: 1_000 }, (_, at) => String.fromCharCode(0x400 + at));
  const ran: string[] = [];
  let isDown = true;
  const node = rerunNode({}, () => ({
    main: async (ctx) =>
      countsOf(await ctx.callEach("item", letters, { concurrency: 20, maxFailures: 10 })),
    item(_, letter: string) {
      ran.push(letter);
      if (isDown) throw Object.assign(new Error("down"), FINAL);
    },
  }));
  const job = await node.start(null, { id: "main" });
  const children = ran.splice(0).length;
  assert.ok(children >= 10 && children < 30, `${children}`);
  assert.deepEqual((await job.get()).result, counts(0, children, 1_000 - children));
  isDown = false;
  await node.orrery(REPAIR);
  await node.pass("1m");
  assert.deepEqual([ran.sort(), (await job.get()).result], [letters, counts(1_000, 0, 0)]);
});

Deno.test("the manual's example stops early, and logs the counts", async () => {
  const scope = { countWords: "item", documents: [..."A".repeat(100)] };
  const example = await new ManualExamples("waits.md").run("maxFailures: 10", scope);
  const { terms, start, job } = fanOutNode("");
  terms.before = (ctx) => example(ctx, null as never);
  await start();
  assert.match(JSON.stringify(await job.logs()), /100 items failed; [78]\d of them were skipped/);
});

Deno.test("code that doesn't know of skipped items never takes a stop for a success", async () => {
  const { terms, start, result } = fanOutNode("aB" + "c".repeat(98));
  terms.after = async (_, batch) => ({
    isTolerable: batch.failed / batch.total < 0.05,
    successes: batch.total - batch.failed,
    unlisted: batch.failed -
      (await Array.fromAsync(batch)).filter(({ state }) => state !== "completed").length,
  });
  await start();
  assert.deepEqual(await result(), { isTolerable: false, successes: 1, unlisted: 0 });
});

Deno.test("a skipped item is read as cancelled, with an error, and never has a result", async () => {
  const { terms, start, result } = fanOutNode("aBc");
  terms.after = (_, batch) => Array.fromAsync(batch);
  await start();
  const [first, second, third] = await result() as Record<string, unknown>[];
  assert.deepEqual(Object.keys(first!), ["index", "jobId", "state", "result"]);
  assert.deepEqual(Object.keys(second!), ["index", "jobId", "state", "error"]);
  const message = "item 2 was skipped, because its fan-out had reached maxFailures";
  const error = { name: "ItemSkipped", message };
  assert.deepEqual(third, { index: 2, jobId: "", state: "cancelled", error, skipped: true });
});

Deno.test("only a fan-out with the option has the count of skipped items", async () => {
  const cases = [
    ["aBc", undefined, { total: 3, completed: 2, failed: 1 }],
    ["aBc", 2, counts(2, 1, 0)],
    ["abC", 1, counts(2, 1, 0)],
    ["", 1, counts(0, 0, 0)],
  ] as const;
  for (const [text, maxFailures, expected] of cases) {
    const { start, result, progress } = fanOutNode(text, { maxFailures });
    await start();
    assert.deepEqual(await result(), expected);
    assert.equal("skipped" in await progress(), maxFailures !== undefined && text !== "");
  }
});

Deno.test("a value that isn't a count, or the option on another call, fails the job", async () => {
  for (const maxFailures of [0, -1, 1.5, NaN, Infinity, 1_000_001, null, "3", "10%"]) {
    const { start, job, ran } = fanOutNode("a", { maxFailures: maxFailures as number });
    await start();
    const message = "ctx.callEach: maxFailures must be a whole number from 1 to 1000000";
    assert.deepEqual([(await job.get()).error?.message, ran()], [message, ""]);
  }
  for (const method of ["call", "submit"] as const) {
    const { terms, start, job } = fanOutNode("");
    const options: object = { maxFailures: 1 };
    terms.before = (ctx) =>
      method === "call" ? ctx.call("item", "a", options) : ctx.submit("item", "a", options);
    await start();
    assert.match((await job.get()).error!.message, /maxFailures/);
  }
});

Deno.test("the children that exist finish, and the timeline shows the skipped items meanwhile", async () => {
  const { start, child, orrery, pass, result, ran, job } = fanOutNode("wBcd", { concurrency: 2 });
  await start();
  const { out } = await orrery("timeline main");
  assert.match(out, /0 of 4 completed, 1 failed, 2 skipped after too many failures/);
  const { value: event } = await job.events()[Symbol.asyncIterator]().next();
  assert.deepEqual(event && event.fanOuts, [{
    name: "item",
    total: 4,
    active: 1,
    completed: 0,
    failed: 1,
    skipped: 2,
  }]);
  await (await child(0)).signal("go");
  await pass("1s");
  assert.deepEqual([ran(), await result()], ["Bw", counts(1, 1, 2)]);
});

Deno.test("an attempt that is retried is no failure, and the last one is", async () => {
  for (const [attempts, expected] of [[2, counts(2, 0, 0)], [1, counts(0, 1, 1)]] as const) {
    const { start, pass, result } = fanOutNode("fa", { retry: { attempts } });
    await start();
    await pass("1h");
    assert.deepEqual(await result(), expected);
  }
});

Deno.test("a child that is cancelled, or expires in a paused queue, is a failure", async () => {
  const cancelled = fanOutNode("wa");
  await cancelled.start();
  await (await cancelled.child(0)).cancel();
  await cancelled.pass("1s");
  assert.deepEqual(await cancelled.result(), counts(0, 1, 1));

  const { start, send, pass, result, job } = fanOutNode("ab", { queue: "q", expires: "1m" });
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify({ paused: true });
  assert.ok((await send("http://localhost/queue/q", { method: "PUT", headers, body })).ok);
  await start();
  assert.equal((await job.get()).state, "scheduled");
  await pass("2m");
  assert.deepEqual(await result(), counts(0, 1, 1));
});

Deno.test("a failure counts although its child is retried by hand, and the repair takes the new result", async () => {
  const node = fanOutNode("wBc", { concurrency: 2 });
  await node.start();
  node.terms.isDown = false;
  const { err } = await node.orrery(`retry ${(await node.child(1)).id} --from-start`);
  assert.match(err, /keeps the failure.*whose skipped items don't run.*run those items/);
  await (await node.child(0)).signal("go");
  await node.pass("1s");
  assert.deepEqual([node.ran(), await node.result()], ["BBw", counts(1, 1, 1)]);
  await node.repair();
  assert.deepEqual([node.ran(), await node.result()], ["c", counts(3, 0, 0)]);
});

Deno.test("children that their parent's cancellation has ended don't count after its retry", async () => {
  const { start, job, pass, child, result } = fanOutNode("wa");
  await start();
  await job.cancel();
  await pass("1s");
  await job.retry();
  await pass("1s");
  await (await child(0)).signal("go");
  await pass("1s");
  assert.deepEqual(await result(), counts(2, 0, 0));
});

Deno.test("a retry and a repair keep the stored value, and a whole rerun takes that of the code", async () => {
  const { terms, start, orrery, pass, ran, repair, progress } = fanOutNode("ABCDEF");
  let seen: unknown;
  terms.after = (_, batch) => {
    seen = countsOf(batch);
    throw Object.assign(new Error("stopped"), FINAL);
  };
  await start();
  terms.options = { concurrency: 1 };
  assert.match((await orrery("retry main")).err, /keep the maxFailures with which they began/);
  await pass("1s");
  assert.deepEqual([ran(), seen], ["AA", counts(0, 1, 5)]);

  terms.options = { concurrency: 1, maxFailures: 4 };
  const dry = await orrery(`${REPAIR} --dry-run`);
  assert.match(dry.out, /5 +item +creates the child job of an item that was skipped/);
  assert.match((await repair()).err, /keep the maxFailures with which they began: "item"/);
  assert.deepEqual([ran(), seen], ["A", counts(0, 1, 5)]);
  for (const line of ["retry main --from-step item", "retry main --from-start"]) {
    await orrery(line);
    await pass("1s");
    assert.deepEqual([ran(), (await progress()).skipped], ["ABCD", 2]);
  }
});

Deno.test("a repair stops again at items that fail again, and says how to go on", async () => {
  for (const [text, maxFailures, failing] of [["aBcd", 1, "B"], ["ABcd", 2, "AB"]] as const) {
    const { terms, start, repair, ran, result, job } = fanOutNode(text, { maxFailures });
    await start();
    const first = (ran(), await result());
    assert.match((await repair()).err, /Items that fail again count too.*higher maxFailures/);
    assert.deepEqual([ran(), await result()], [failing, first]);
    assert.equal(JSON.stringify(await job.logs()).match(/of 2 that are left/g)?.length, 2);
    terms.isDown = false;
    await repair();
    assert.deepEqual([ran(), await result()], [`${failing}cd`, counts(4, 0, 0)]);
  }
});

Deno.test("a repair goes on while fewer than maxFailures items fail again", async () => {
  const { start, repair, ran, result } = fanOutNode("fBcd", {
    maxFailures: 2,
    retry: { attempts: 1 },
  });
  await start();
  await repair();
  assert.deepEqual([ran(), await result()], ["fBfBcd", counts(3, 1, 0)]);
});

Deno.test("in a repair, skipped items keep their delay and a relative expiry, and lose a date", async () => {
  const delayed = fanOutNode("Ab", { delay: "1m" });
  await delayed.start();
  await delayed.pass("1h");
  delayed.terms.isDown = false;
  await delayed.repair();
  assert.equal(delayed.ran(), "AA");
  await delayed.pass("1m");
  assert.equal(delayed.ran(), "b");

  for (const [expires, keeps] of [["1m", true], ["2027-01-10T12:10:00Z", false]] as const) {
    const { terms, start, pass, repair, ran, child } = fanOutNode("Ab", { expires });
    await start();
    await pass("1h");
    terms.isDown = false;
    await repair();
    const { expiresAt } = await (await child(1)).get();
    assert.deepEqual([ran(), Boolean(expiresAt)], ["AAb", keeps]);
  }
});

Deno.test("the children's other options, and the order of work, change nothing", async () => {
  const options = { priority: 1, timeout: "1m", concurrencyKey: "k", retention: { failed: "1d" } };
  const config = { jobs: { finishStartedFirst: true }, namespaces: { team: { storageMiB: 1 } } };
  const { terms, start, repair, ran, result } = fanOutNode("aBcd", options, config);
  await start({ queue: "team" });
  assert.deepEqual([ran(), await result()], ["aB", counts(1, 1, 2)]);
  terms.isDown = false;
  await repair();
  assert.deepEqual([ran(), await result()], ["Bcd", counts(4, 0, 0)]);
});

Deno.test("each run of a job that continues as new counts for itself", async () => {
  const { terms, start, ran, result } = fanOutNode("AbCd", { maxFailures: 2 });
  terms.after = (ctx, batch) => {
    if (terms.text === "Ab") return countsOf(batch);
    terms.text = "Ab";
    return ctx.continueAsNew();
  };
  await start();
  assert.deepEqual([ran(), await result()], ["AbCAb", counts(1, 1, 0)]);
});

Deno.test("a stop runs no undos by itself, and the job is purged with the children that it has", async () => {
  const { terms, start, done, orrery, pass, world, child } = fanOutNode("aBc");
  terms.before = (ctx) => ctx.step("book", () => 1, { undo: "undo" });
  await start();
  const ids = ["main", (await child(0)).id, (await child(1)).id];
  assert.deepEqual(done, []);
  const { code, err } = await orrery("purge main --descendants --yes");
  assert.equal(code, 0, err);
  await pass("1h");
  for (const id of ids) {
    assert.equal(
      (await world.gateway.fetch(new Request(`http://localhost/job/${id}`))).status,
      404,
    );
  }
});

Deno.test("a fan-out that has kept another maxFailures than its code's says so once, if that mattered", async () => {
  const cases = [[undefined, 1, 1], [2, undefined, 1], [1, 3, 1], [2, 2, 0], [3, 4, 0]] as const;
  for (const [maxFailures, later, warnings] of cases) {
    const node = fanOutNode("wAB", { maxFailures });
    node.terms.after = (ctx) => ctx.sleep("1s");
    await node.start();
    await node.pass("1s");
    node.terms.options = { concurrency: 1, maxFailures: later };
    await (await node.child(0)).signal("go");
    await node.pass("5s");
    assert.equal((await node.job.get()).state, "completed");
    const log = JSON.stringify(await node.job.logs());
    assert.equal(log.split("has kept the maxFailures").length - 1, warnings, log);
  }
});
